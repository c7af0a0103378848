// Compares etcd's effective settings on a node with the declaration.

import type { EffectiveSettings } from "./effective-settings";
import type { EtcdObservation, EtcdObstacle } from "./observation";
import type { EtcdMemberSettings } from "./settings";

export interface Disagreement extends EtcdObstacle {
  /** The field of the declaration. */
  readonly field: "name" | "dataDirectory";
}

/** Lists where the running etcd, or the etcd that would start next, differs from the declaration. Unknown settings are not listed. */
export function findDisagreements(
  member: EtcdMemberSettings,
  { settings }: Pick<EtcdObservation, "settings">,
): readonly Disagreement[] {
  const own: EffectiveSettings | undefined = settings?.running ?? settings?.configured;
  if (own?.dataDirectory === undefined || own.dataDirectory === member.dataDirectory) return [];
  const detail = `etcd stores its data in ${own.dataDirectory}, but the declared data directory is ${member.dataDirectory}`;
  return [{ field: "dataDirectory", detail, nextStep: `set etcd.dataDirectory: ${own.dataDirectory}` }];
}
