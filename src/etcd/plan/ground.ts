// What has to hold on a node for a member to come up there as the one that is meant. It is asked before anything is taken out:
// a removal cannot be taken back, and a member whose start then fails leaves the cluster with one fewer.

import type { JsonObject } from "../../core/json";
import { isMemberUrl } from "../declared-fields";
import { dataElsewhere, joinObstacle } from "../declared-pod";
import type { EtcdBlocker } from "../etcd-plan";
import type { EtcdObstacle } from "../observation";
import { etcdOf, type Planning, settingsOf } from "../planning";
import { isRetired } from "../retired";
import { podNameOf } from "../runners";
import { expiredOn } from "./certificates";
import { missingLists } from "./listing";
import { certificateAdvice } from "./member-blockers";
import { blocker } from "./plan-part";

/** Why no member is replaced or rebuilt on this node; undefined when nothing that was seen stands in the way. */
export function groundBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  const [name, pod] = declaredPod(planning, node);
  const obstacle = etcd?.definition.obstacle ?? etcd?.data.obstacle ?? (pod && joinObstacle(pod, name));
  return startBlocker(planning, node) ?? (obstacle === undefined ? undefined : unready(node, obstacle));
}

/** Why a member that has its data is not started on this node: that needs less, since etcd then reads no membership. */
export function startBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const definition = etcdOf(planning, node)?.definition;
  const [, pod] = declaredPod(planning, node);
  const elsewhere = pod && dataElsewhere(pod, settingsOf(planning, node).dataDirectory);
  const isForced = definition?.isForcingNewCluster === true && definition.obstacle !== undefined;
  return (
    heldStart(planning, node) ??
    lapsedBlocker(planning, node) ??
    undeclaredPod(planning, node) ??
    strangeAddress(planning, node) ??
    (elsewhere && unready(node, elsewhere)) ??
    (isForced && definition.obstacle !== undefined ? unready(node, definition.obstacle) : undefined)
  );
}

/** Why the member on this node is not restarted; undefined while its certificates would let it in again. */
export function lapsedBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const faults = expiredOn(planning, node);
  if (faults.length === 0) return undefined;
  const what = `nothing restarts or replaces the member on ${node}, because its peers would not let it in again: ${faults.join("; ")}`;
  return blocker("etcd-certificates", node, what, certificateAdvice(planning));
}

/** Why nobody new could follow the leader; undefined when they could. Its old followers do so over links that were made before. */
export function leaderBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const leader = planning.assessment.members.find((other) => other.isLeader && other.node !== node);
  const lapsed = leader === undefined ? undefined : lapsedBlocker(planning, leader.node);
  return (
    lapsed && {
      ...lapsed,
      message: `${lapsed.message}; it leads, so that no new member on ${node} could follow`,
    }
  );
}

/** Why a stopped member is not started where nobody could say whether its data is the copy that a moved one left behind. */
export function listBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const silent = missingLists(settingsOf(planning, node), planning.input.views, planning.assessment.quorum).join(", ");
  if (silent === "") return undefined;
  return blocker(
    "etcd-member-unknown",
    node,
    `the member on ${node} is not started, because it may have moved and run elsewhere: where the members are listed could not be seen on ${silent}`,
    `find out what keeps ${silent} from answering in time (load, a hanging disk), then look again`,
  );
}

/** A retired member may be started with a peer's Pod, so whatever holds a peer holds it too. */
function heldStart({ input: { etcd, heldStarts = {} } }: Planning, node: string): EtcdBlocker | undefined {
  return isRetired(etcd, node) ? Object.values(heldStarts)[0] : heldStarts[node];
}

function unready(node: string, { detail, nextStep }: EtcdObstacle): EtcdBlocker {
  const what = `the member on ${node} is left as it is, because a new one could not take its place: ${detail}`;
  return blocker("etcd-node-unready", node, what, nextStep);
}

/** What is started where etcd is a static pod, whatever lies on the node now: its name, and it. */
function declaredPod({ input }: Planning, node: string): readonly [name: string, pod: JsonObject | undefined] {
  const name = podNameOf(input.etcd.runner);
  return [name ?? "", name === undefined ? undefined : input.pods[node]];
}

/** A static pod that is not declared cannot be started again. */
function undeclaredPod(planning: Planning, node: string): EtcdBlocker | undefined {
  const pod = podNameOf(planning.input.etcd.runner);
  if (pod === undefined || planning.input.pods[node] !== undefined) return undefined;
  return blocker(
    "etcd-pod-undeclared",
    node,
    `etcd on ${node} is a static pod and its Pod is not declared, so that it could not be started again`,
    `declare staticPods["${pod}"] for ${node}; \`quorate capture\` writes it from a healthy node`,
  );
}

/** Whoever runs a member says its address, and every member that joins is given it: only what a declaration may hold is passed on. */
function strangeAddress(planning: Planning, node: string): EtcdBlocker | undefined {
  const members = planning.assessment.quorum?.members ?? [];
  const strange = members.find(({ peerUrls }) => peerUrls.some((url) => !isMemberUrl(url)));
  if (strange === undefined) return undefined;
  const url = strange.peerUrls.find((one) => !isMemberUrl(one)) ?? "";
  return blocker(
    "etcd-peer-url-strange",
    node,
    `no member is started on ${node}: member ${strange.id} is listed at ${JSON.stringify(url).slice(0, 100)}, which is no http(s)://host:port`,
    `find out who runs member ${strange.id}; correct its address (etcdctl member update) or remove it`,
  );
}
