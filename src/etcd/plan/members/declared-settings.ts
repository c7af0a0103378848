// Judges the settings of a member's declared Pod before its manifest is written. etcd starts well with these mistakes, so its restart
// would not show them.

import { type Advice, advice, quorate } from "../../../core/advice";
import { defaultQuotaBytes, quotaShortfall } from "../../database-size";
import { dataDirectoryOf, walDirectoryOfPod } from "../../declared-pod";
import { findNewDisagreement } from "../../disagreements";
import type { EtcdBlocker } from "../../etcd-plan";
import { etcdOf, type Planning, settingsOf } from "../../planning";
import { podSettings } from "../../pod-launch";
import { isRetired } from "../../retired";
import { blocker } from "../plan-part";

/** Returns the quota of the declared Pod, if the member has yet to start with that Pod. */
export function comingPodQuota({ input }: Planning, node: string): number | undefined {
  const pod = input.pods[node];
  const isDue = input.definitionDrifts[node] !== undefined || input.pendingRestarts?.includes(node) === true;
  if (pod === undefined || !isDue) return undefined;
  const { effective } = podSettings(pod);
  if (effective.unresolved?.includes("quota-backend-bytes")) return undefined;
  return effective.quotaBytes ?? defaultQuotaBytes;
}

/** Returns a blocker if the declared Pod has too small a quota, or changes a directory, the name or a URL of a running member. */
// guard: write-harmful-etcd-manifest
export function declaredPodBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const { etcd, pods, definitionDrifts } = planning.input;
  const pod = pods[node];
  if (pod === undefined || definitionDrifts[node] === undefined || isRetired(etcd, node)) return undefined;
  const refuse = (detail: string, nextStep: Advice): EtcdBlocker => ({
    ...blocker("etcd-node-unready", node, `not writing etcd's manifest on ${node}: ${detail}`, nextStep),
    nextActions: [{ kind: "update-declaration" }],
  });
  const own = etcdOf(planning, node);
  const running = own?.settings?.running;
  const directories = { dataDirectory: dataDirectoryOf(pod), walDirectory: walDirectoryOfPod(pod) };
  const declared = { ...podSettings(pod).effective, ...directories };
  const changed = running && findNewDisagreement(settingsOf(planning, node), running, declared, "the declared Pod");
  if (changed !== undefined)
    return refuse(changed.detail, advice`correct the declared Pod; if the change is intended, ${changed.nextStep}`);
  const quota = comingPodQuota(planning, node);
  const members = planning.settings.map((member) => etcdOf(planning, member.node));
  const present = own?.settings?.configured ?? running;
  const isKnown = present !== undefined && !present.unresolved?.includes("quota-backend-bytes");
  const presentBytes = isKnown ? (present.quotaBytes ?? defaultQuotaBytes) : undefined;
  const shortfall = quota === undefined ? undefined : quotaShortfall(quota, own, members, presentBytes);
  return (
    shortfall &&
    refuse(
      shortfall.detail,
      advice`set --quota-backend-bytes to at least ${shortfall.leastBytes} in the declared Pod, then run ${quorate("up")}`,
    )
  );
}
