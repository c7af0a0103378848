// The passphrase of the tests' stacks, and a salt for it. Stacks with the same salt share one slow key derivation.

export const testPassphrase = "correct-horse";
export const testSalt = "v1:SBn8034WIEg=:v1:I32Lp5IHjag4k3VN:Bc4chwaB1JKCl0XUH47LnwR/yQgMjg==";
/** A `v2` salt for the same passphrase. Pulumi 3.281 accepts it. */
export const testArgon2Salt = "v2:Vv/jXVf205GZPT/n+AiOuw==:v1:NvOY07lTuuLIHE5K:FDgZTYX9Ukep0VbDsDBhWbvf9/k56w==";
