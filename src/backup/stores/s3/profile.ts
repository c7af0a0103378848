// Reads the AWS profile, and the server that the environment or that profile names for a service.
// Source: AWS SDKs and Tools Reference Guide, "Service-specific endpoints".

import { devNull } from "node:os";
import { join } from "node:path";
import type { S3Declaration } from "../../../control-plane/backup-policy";
import { inputError } from "../../../core/errors";

type Settings = Readonly<Record<string, string | undefined>>;

export interface Profile {
  readonly name: string;
  /** False for the default profile, if nothing selects it. */
  readonly isNamed: boolean;
  readonly settings: Settings;
  /** The section that the profile's `services` refers to. Undefined if that section is missing. */
  readonly services: Settings | undefined;
}

export function profileFiles(env: NodeJS.ProcessEnv) {
  const inHome = (name: string): string => (env.HOME ? join(env.HOME, ".aws", name) : devNull);
  return {
    filepath: env.AWS_SHARED_CREDENTIALS_FILE || inHome("credentials"),
    configFilepath: env.AWS_CONFIG_FILE || inHome("config"),
    // Another program may renew the credentials in these files while the stream runs.
    ignoreCache: true,
  };
}

export async function readProfile(declaration: S3Declaration, env: NodeJS.ProcessEnv): Promise<Profile> {
  const { parseKnownFiles } = require("./aws-providers") as typeof import("./aws-providers");
  const sections = await parseKnownFiles(profileFiles(env));
  const named = declaration.profile ?? (env.AWS_PROFILE || undefined);
  const name = named ?? "default";
  const settings = sections[name] ?? {};
  const services = settings.services === undefined ? {} : sections[`services.${settings.services}`];
  return { name, isNamed: named !== undefined, settings, services };
}

/** Returns undefined if the service is AWS's own. */
export function configuredEndpoint(
  service: "s3" | "sts",
  profile: Profile,
  env: NodeJS.ProcessEnv,
): string | undefined {
  const { name, settings, services } = profile;
  const ignoring = env.AWS_IGNORE_CONFIGURED_ENDPOINT_URLS || settings.ignore_configured_endpoint_urls;
  if (ignoring?.toLowerCase() === "true") return undefined;
  const fromEnvironment = env[`AWS_ENDPOINT_URL_${service.toUpperCase()}`] || env.AWS_ENDPOINT_URL;
  if (fromEnvironment) return fromEnvironment;
  // The requests would otherwise go to AWS, although the profile is meant for another server.
  if (services === undefined)
    throw inputError(
      `the AWS profile ${name} refers to the section [services ${settings.services}], which is missing`,
      {
        hint: "add that section to the AWS config file, or set `endpoint` in the backup policy",
      },
    );
  // The CLI's endpoint plugin, which is older than `services`, has the URL below the service's name in the profile.
  const key = `${service}.endpoint_url`;
  return services[key] || settings[key] || settings.endpoint_url || undefined;
}
