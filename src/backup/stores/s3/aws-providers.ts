// The parts of the AWS SDK that find credentials. The build compiles them into a separate file, which an access key does not need.

export { fromHttp } from "@aws-sdk/credential-provider-http";
export { fromIni } from "@aws-sdk/credential-provider-ini";
export { fromTokenFile } from "@aws-sdk/credential-provider-web-identity";
export { doesIdentityRequireRefresh, isIdentityExpired, memoizeIdentityProvider } from "@smithy/core";
export { parseKnownFiles } from "@smithy/core/config";
export { fromInstanceMetadata } from "@smithy/credential-provider-imds";
