// Builds a member's definition (how etcd is configured to start) from its flags, environment variables or configuration file.

import { knownFields } from "../../../core/known-fields";
import { oneLine } from "../../../core/printable";
import { isHarmfulMembership } from "../../../nodes/etcd/membership";
import { isTrue } from "../../launch";
import type { EtcdDefinition } from "../../observation";

/** Returns an etcd setting by its flag name (without leading dashes), or undefined if it is not set. */
type ReadSetting = (flag: string) => string | undefined;

/** Builds a definition with this state and these settings. Each string is reduced to one line. */
export function definitionOf(
  state: EtcdDefinition["state"],
  read: ReadSetting = () => undefined,
  { obstacle, ...place }: Pick<EtcdDefinition, "obstacle" | "configurationFile" | "inlineMembership"> = {},
): EtcdDefinition {
  const textOf = (flag: string) => oneLine(read(flag) ?? "") || undefined;
  const isRejected = (flag: string): boolean =>
    isHarmfulMembership(flag, textOf(flag) ?? "") && !(flag === "force-new-cluster" && isTrue(textOf(flag)));
  return {
    state,
    isForcingNewCluster: isTrue(textOf("force-new-cluster")),
    ...knownFields({
      name: textOf("name"),
      initialCluster: textOf("initial-cluster")?.split(",").flatMap(readMember),
      initialClusterState: (["new", "existing"] as const).find((known) => known === textOf("initial-cluster-state")),
      token: textOf("initial-cluster-token"),
      rejectedSetting: (["initial-cluster-state", "force-new-cluster"] as const).find(isRejected),
      ...place,
      obstacle: obstacle && { detail: oneLine(obstacle.detail), nextStep: oneLine(obstacle.nextStep) },
    }),
  };
}

function readMember(entry: string): { name: string; peerUrl: string }[] {
  const [, name, peerUrl] = /^([^=]+)=(\S+)$/.exec(entry.trim()) ?? [];
  return name === undefined || peerUrl === undefined ? [] : [{ name, peerUrl }];
}
