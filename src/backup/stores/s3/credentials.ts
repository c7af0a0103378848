// Chooses the source of an S3 store's credentials, and its region. A source that is configured but fails is an error: the next one could
// be another account. A metadata service is contacted only if the declaration, a profile or the environment names it.

import type { Agent } from "node:http";
import type { S3Declaration } from "../../../control-plane/backup-policy";
import { inputError } from "../../../core/errors";
import { knownFields } from "../../../core/known-fields";
import { credentialsError } from "./failure";
import { configuredEndpoint, profileFiles, readProfile } from "./profile";

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
}

export interface S3Account {
  readonly region: string;
  /** Renews temporary credentials before they expire. */
  credentials(): Promise<Credentials>;
}

type Sdk = typeof import("./aws-providers");
type Source = readonly [name: string, provider: () => Promise<Credentials>];

const usualRegion = "us-east-1";
const stsTimeouts = { connectionTimeout: 3000, requestTimeout: 10_000, throwOnRequestTimeout: true };
const ignore = (): void => undefined;
/** The SDK would print its warnings in the middle of a command's output. */
const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };

function accessKeyOf(declaration: S3Declaration, env: NodeJS.ProcessEnv): Credentials | undefined {
  const { accessKeyId = env.AWS_ACCESS_KEY_ID, secretAccessKey = env.AWS_SECRET_ACCESS_KEY } = declaration;
  if (declaration.profile !== undefined || declaration.instanceRole === true) return undefined;
  if (!accessKeyId && !secretAccessKey) return undefined;
  if (!accessKeyId || !secretAccessKey)
    throw inputError(`the access key for the S3 bucket ${declaration.bucket} has no ${accessKeyId ? "secret" : "ID"}`, {
      hint: "set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or both `accessKeyId` and `secretAccessKey`",
    });
  // A session token belongs to the access key of the environment.
  const sessionToken = accessKeyId === env.AWS_ACCESS_KEY_ID ? env.AWS_SESSION_TOKEN : undefined;
  return { accessKeyId, secretAccessKey, sessionToken };
}

function instanceRole(sdk: Sdk, env: NodeJS.ProcessEnv): Source {
  // The SDK reads the service's address from the environment of the process.
  const isDisabled = [env, process.env].some((own) => own.AWS_EC2_METADATA_DISABLED?.toLowerCase() === "true");
  if (isDisabled)
    throw inputError("the backup policy has `instanceRole`, but AWS_EC2_METADATA_DISABLED is true", {
      hint: "unset that variable, or remove `instanceRole` and provide other credentials",
    });
  const provider = sdk.fromInstanceMetadata({ logger });
  const renewing = sdk.memoizeIdentityProvider(provider, sdk.isIdentityExpired, sdk.doesIdentityRequireRefresh);
  return ["the instance role", renewing ?? provider];
}

function containerRole(sdk: Sdk, env: NodeJS.ProcessEnv): Source | undefined {
  if (!env.AWS_CONTAINER_CREDENTIALS_FULL_URI && !env.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI) return undefined;
  const options = {
    awsContainerCredentialsFullUri: env.AWS_CONTAINER_CREDENTIALS_FULL_URI ?? "",
    awsContainerCredentialsRelativeUri: env.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI ?? "",
    awsContainerAuthorizationToken: env.AWS_CONTAINER_AUTHORIZATION_TOKEN ?? "",
    awsContainerAuthorizationTokenFile: env.AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE ?? "",
  };
  let provider: Source[1] | undefined;
  const credentials = async (): Promise<Credentials> => {
    // fromHttp itself throws for an invalid URL.
    provider ??= sdk.fromHttp({ ...options, logger, maxRetries: 1 });
    return provider();
  };
  return ["the container's role", credentials];
}

/** `server` may issue credentials itself, as MinIO and Ceph do. Its agent is then used, so that `caFile` applies. */
export async function findAccount(
  declaration: S3Declaration,
  env: NodeJS.ProcessEnv,
  server: { readonly url: URL; readonly agent: Agent } | undefined,
): Promise<S3Account> {
  const givenRegion = declaration.region ?? (env.AWS_REGION || env.AWS_DEFAULT_REGION || undefined);
  const accessKey = accessKeyOf(declaration, env);
  if (accessKey !== undefined) return { region: givenRegion ?? usualRegion, credentials: async () => accessKey };

  const sdk = require("./aws-providers") as Sdk;
  const profile = await readProfile(declaration, env);
  const { settings } = profile;
  const region = givenRegion ?? settings.region ?? usualRegion;
  const endpoint = configuredEndpoint("sts", profile, env);
  const isOwnSts = server !== undefined && server.url.href === `${endpoint?.replace(/\/$/, "")}/`;
  const requestHandler = { ...stsTimeouts, ...(isOwnSts && { httpsAgent: server.agent }) };
  const options = { logger, clientConfig: { region, maxAttempts: 2, requestHandler, ...knownFields({ endpoint }) } };
  const fromProfile = (): Source => [
    `the AWS profile ${profile.name}`,
    sdk.fromIni({ ...options, ...profileFiles(env), profile: profile.name }),
  ];

  const choose = (): Source | undefined => {
    if (declaration.instanceRole === true) return instanceRole(sdk, env);
    if (profile.isNamed) return fromProfile();
    const { AWS_WEB_IDENTITY_TOKEN_FILE: webIdentityTokenFile, AWS_ROLE_ARN: roleArn = "" } = env;
    if (webIdentityTokenFile)
      return ["the web identity", sdk.fromTokenFile({ ...options, webIdentityTokenFile, roleArn })];
    // A default profile often has only a region.
    const hasCredentials = Object.keys(settings).some((key) => /^(aws_|role_|sso_|login_|credential_)/.test(key));
    return hasCredentials ? fromProfile() : containerRole(sdk, env);
  };
  const [name, provider] = choose() ?? [];
  if (name === undefined || provider === undefined)
    throw inputError(`no credentials for the S3 bucket ${declaration.bucket}`, {
      hint: "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE; or set `accessKeyId` and `secretAccessKey`, `profile` or `instanceRole` in the backup policy",
    });
  const failure = (cause: unknown) => Promise.reject(credentialsError(declaration.bucket, name, cause));
  return { region, credentials: () => provider().catch(failure) };
}
