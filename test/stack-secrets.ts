// The passphrase of the tests' stacks, and a salt for it. Stacks with the same salt share one slow key derivation.

export const testPassphrase = "correct-horse";
export const testSalt = "v1:SBn8034WIEg=:v1:I32Lp5IHjag4k3VN:Bc4chwaB1JKCl0XUH47LnwR/yQgMjg==";
