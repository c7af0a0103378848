// Feature checks by director version. Source: the tags of cloudfoundry/bosh.

import { compareVersions, minorText, parseVersion, type Version } from "../core/version";

/** The director version in Ops Manager 2.4. */
export const oldestDirector: Version = [268, 0, 0];

/** Parses "268.2.1 (00000000)". Returns undefined for a development build, which is assumed to be current. */
export function parseDirectorVersion(text: string): Version | undefined {
  const version = parseVersion(text);
  return version?.[0] === 0 ? undefined : version;
}

export function isDirectorSupported(version: Version | undefined): boolean {
  return isAtLeast(version, oldestDirector);
}

const oneInstanceVersion: Version = [270, 5, 0];

/** The first version for which {@link canChangeOneInstance} is true, formatted for messages. */
export const oneInstanceSince = minorText(oneInstanceVersion);

/**
 * Checks whether `--no-converge` can be used. Without that flag, a start or recreate deploys the last successful manifest to every
 * instance. Version 270.4 has the flag too, but its task events do not name the instance in their stage names. After an interruption,
 * Quorate could not find its task again on that version, so it requires 270.5.
 */
export function canChangeOneInstance(version: Version | undefined): boolean {
  return isAtLeast(version, oneInstanceVersion);
}

/** Checks whether a cloud check resolves several problems at once, up to `max_in_flight`. */
export function resolvesInParallel(version: Version | undefined): boolean {
  return isAtLeast(version, [269, 0, 0]);
}

function isAtLeast(version: Version | undefined, least: Version): boolean {
  return version === undefined || compareVersions(version, least) >= 0;
}
