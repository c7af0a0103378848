// The one rule for whether the machine of an etcd member may count as gone. A restore, `doctor` and a change of address all use it.

import { type Advice, advice, quorate } from "../../../core/advice";
import { canonicalUrl, hostOfUrl, includesHost, isLoopbackHost } from "../../../core/url";
import type { EtcdDeclaration } from "../../../etcd/declaration";
import { isListedAt } from "../../../etcd/settings";
import type { NodeObservation } from "../../../nodes/observation";
import { type Presence, presenceOverSsh, strongestPresence } from "../../../nodes/presence";
import { keptMembers } from "../../checked-addresses";
import type { Blocker } from "../../control-plane-plan";

/** Returns the strongest sign of life that any node has found. Undefined if none has looked. */
export function presenceAt(
  peerUrls: readonly string[],
  observations: readonly NodeObservation[],
): Presence | undefined {
  const nodes = observations.filter((node) => node.kind === "observed");
  return strongestPresence(nodes.flatMap(({ presence }) => peerUrls.map((url) => presence?.[canonicalUrl(url)])));
}

/** Refuses a restore that leaves out these members, if one of their machines is alive. No consent lifts that. */
// guard: restore-beside-live-member
export function liveMemberBlocker(
  members: readonly (readonly string[])[],
  etcd: EtcdDeclaration | undefined,
  observations: readonly NodeObservation[],
): Blocker | undefined {
  const signs = members.flatMap((peerUrls) => findSignOfLife(peerUrls, etcd, observations) ?? []);
  if (signs.length === 0) return undefined;
  const reused: Advice = signs.some(({ isEtcd }) => !isEtcd)
    ? advice`; if another machine has taken over its address, run ${quorate("retire", "--gone", "NODE")} in a project`
    : "";
  return {
    reason: "restore-other-cluster",
    where: "",
    message: `a restore would leave out members that are not gone, and could start a second cluster: ${signs.map(({ text }) => text).join("; ")}`,
    nextStep: advice`make each of these machines reachable over ssh and include its node, or power it off${reused}`,
    nextActions: signs.map(({ node }) => (node === undefined ? { kind: "investigate" } : { kind: "bring-back", node })),
  };
}

function findSignOfLife(
  peerUrls: readonly string[],
  etcd: EtcdDeclaration | undefined,
  observations: readonly NodeObservation[],
) {
  // These addresses lead to the nodes that are being restored.
  const ownHosts = etcd === undefined ? [] : keptMembers(etcd).map(({ peerUrl }) => hostOfUrl(peerUrl));
  const urls = peerUrls.filter((url) => {
    const host = hostOfUrl(url);
    return host !== undefined && !isLoopbackHost(host) && !includesHost(ownHosts, host);
  });
  const [node, retired] = Object.entries(etcd?.retired ?? {}).find(([, own]) => isListedAt(peerUrls, own)) ?? [];
  const presence = presenceAt(urls, observations);
  if (presence === "etcd") return { node, isEtcd: true, text: `etcd at ${urls.join(", ")} accepts connections` };
  // `retire --gone` states that another machine may have the address.
  if (retired !== undefined && retired.access === undefined) return undefined;
  if (presence === "up") return { node, isEtcd: false, text: `the machine at ${urls.join(", ")} answers` };
  const login = observations.find((own) => own.node === node);
  if (login?.kind !== "unreachable" || presenceOverSsh(login) !== "up") return undefined;
  return { node, isEtcd: false, text: `retired node ${node} answers, but ssh fails: ${login.message}` };
}
