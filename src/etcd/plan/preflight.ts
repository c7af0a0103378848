// Checks in advance that a member can start correctly on a node. These checks run before any member is removed: a removal cannot be
// undone, and if the replacement fails to start, the cluster is left one member short.

import { advice, commandFor, isSameAdvice, quorate } from "../../core/advice";
import { type JsonObject, objectsAt, textAt } from "../../core/json";
import { memoized } from "../../core/memoized";
import { isMemberUrl } from "../declared-fields";
import { dataDirectoryMismatch, dataDirectoryOf, joinObstacle } from "../declared-pod";
import { directoryObstacle } from "../disagreements";
import { diskObstacle } from "../disks";
import type { EtcdBlocker } from "../etcd-plan";
import type { EtcdObstacle } from "../observation";
import { etcdOf, type Planning, runnerOf, settingsOf } from "../planning";
import { isRetired } from "../retired";
import { podNameOf } from "../runners";
import { isListedAt } from "../settings";
import { expiredOn } from "./assess/certificates";
import { runsAnotherMember } from "./assess/emptied";
import { missingLists } from "./assess/listing";
import { findMovedData } from "./assess/moved-data";
import { findMembership } from "./assess/voters";
import { certificateAdvice } from "./members/blockers";
import { declaredPodBlocker } from "./members/declared-settings";
import { wantedPeerUrls } from "./members/peer-urls";
import { blocker } from "./plan-part";

/** Returns the first reason why a member cannot be replaced or restored on this node. */
export function preflightBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  return preflightBlockers(planning, node)[0];
}

/** Cached, because a recoverability check plans a restore from every member. */
const checkedNodes = memoized((_planning: Planning) => new Map<string, readonly EtcdBlocker[]>());

/** Returns every reason why a member cannot be replaced or restored on this node, one for each fix. */
export function preflightBlockers(planning: Planning, node: string): readonly EtcdBlocker[] {
  const blockers = checkedNodes(planning).get(node) ?? checkNode(planning, node);
  checkedNodes(planning).set(node, blockers);
  return blockers;
}

function checkNode(planning: Planning, node: string): readonly EtcdBlocker[] {
  const etcd = etcdOf(planning, node);
  const [name, pod] = declaredPod(planning, node);
  const obstacles = [
    etcd?.definition.obstacle,
    etcd?.data.obstacle ?? diskObstacle(etcd),
    pod && joinObstacle(pod, name),
    // The member directory is given to the declared owner.
    runnerOf(planning).joinsByMemberDirectory ? ownerObstacle(planning, node) : undefined,
  ];
  const found = [
    startBlocker(planning, node),
    undeclaredUrlsBlocker(planning, node),
    ...obstacles.map((obstacle) => obstacle && unready(node, obstacle)),
  ].filter((refusal) => refusal !== undefined);
  return found.filter(
    ({ nextStep }, index) => found.findIndex((other) => isSameAdvice(other.nextStep, nextStep)) === index,
  );
}

/** Returns an obstacle if etcd could not use files that belong to the declared owner. */
export function ownerObstacle(planning: Planning, node: string): EtcdObstacle | undefined {
  const detail = etcdOf(planning, node)?.data.ownerObstacle;
  return detail === undefined ? undefined : { detail, nextStep: "set etcd.owner to the user:group that etcd runs as" };
}

/** Returns a blocker if a member cannot start on its existing data. etcd then ignores membership flags, so fewer checks are needed. */
export function startBlocker(
  planning: Planning,
  node: string,
  { leavesDirectory = false } = {},
): EtcdBlocker | undefined {
  const definition = etcdOf(planning, node)?.definition;
  const elsewhere = otherDirectory(planning, node, leavesDirectory);
  const isForced = definition?.isForcingNewCluster === true && definition.obstacle !== undefined;
  return (
    heldStart(planning, node) ??
    brokenProgramBlocker(planning, node) ??
    expiredCertificateBlocker(planning, node) ??
    undeclaredPod(planning, node) ??
    invalidPeerUrlBlocker(planning, node) ??
    declaredPodBlocker(planning, node) ??
    (elsewhere && directoryBlocker(planning, node, elsewhere)) ??
    (isForced && definition.obstacle !== undefined ? unready(node, definition.obstacle) : undefined)
  );
}

/** If the member last used the declared directory, only the declared Pod is outdated. */
function directoryBlocker(planning: Planning, node: string, obstacle: EtcdObstacle): EtcdBlocker {
  const refusal = unready(node, obstacle);
  const [etcd, member, [name, pod = {}]] = [
    etcdOf(planning, node),
    settingsOf(planning, node),
    declaredPod(planning, node),
  ];
  if (etcd?.data.state !== "present") return refusal;
  const { settings, data } = etcd;
  if (settings?.configured?.dataDirectory !== undefined) {
    if (directoryObstacle(member, settings) !== undefined) return refusal;
    const update = commandFor({ kind: "update-declaration" });
    return { ...refusal, nextStep: advice`to keep ${data.directory}, run ${update}, or correct the declared Pod` };
  }
  const volume = objectsAt(pod, "spec", "volumes").findIndex(
    (own) => textAt(own, "hostPath", "path") === dataDirectoryOf(pod),
  );
  if (volume < 0 || dataDirectoryOf(pod) === data.directory || findMovedData(etcd, member.name) !== undefined)
    return refusal;
  const path = ["nodes", node, "staticPods", name, "spec", "volumes", String(volume), "hostPath", "path"];
  return {
    ...refusal,
    nextStep: advice`to keep ${data.directory}, set it as the hostPath in etcd's declared manifest, then run ${quorate("up")}`,
    nextActions: [{ kind: "edit-declaration", edits: [{ path, value: data.directory }] }],
  };
}

// guard: start-broken-etcd-program
function brokenProgramBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const path = etcdOf(planning, node)?.tools.brokenServer;
  if (path === undefined) return undefined;
  const what = `cannot start, replace or restore the member on ${node}: ${path} crashes or cannot be loaded`;
  return {
    ...blocker("etcd-node-unready", node, what, `reinstall ${path} on ${node}, then run the same command again`),
    nextActions: [{ kind: "fix-node", node, problem: "tools" }],
  };
}

/** Returns an obstacle if a start would use other directories than the observed ones. The declared Pod replaces the node's manifest. */
// guard: start-in-other-directory
function otherDirectory(planning: Planning, node: string, leavesDirectory: boolean): EtcdObstacle | undefined {
  const member = settingsOf(planning, node);
  const [name, pod] = declaredPod(planning, node);
  if (name !== "") return pod && dataDirectoryMismatch(pod, member);
  const etcd = etcdOf(planning, node);
  const isRepaired = planning.input.definitionDrifts[node] !== undefined && etcd?.data.state === "present";
  const ignoresProcess = leavesDirectory || (isRepaired && runsAnotherMember(etcd, member.name));
  return directoryObstacle(member, ignoresProcess ? { ...etcd?.settings, running: undefined } : etcd?.settings);
}

/** Returns a blocker if the member's certificates have expired, because it could not reconnect after a restart. */
export function expiredCertificateBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const faults = expiredOn(planning, node);
  if (faults.length === 0) return undefined;
  const what = `cannot restart or replace the member on ${node}, because its peers would reject its certificate: ${faults.join("; ")}`;
  return blocker("etcd-certificates", node, what, certificateAdvice(planning));
}

/**
 * Returns a blocker if the leader's certificates have expired, because a new member could not connect to it. Existing followers keep
 * working over their open connections.
 */
export function leaderBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const leader = planning.assessment.members.find((other) => other.isLeader && other.node !== node);
  const expired = leader === undefined ? undefined : expiredCertificateBlocker(planning, leader.node);
  return (
    expired && {
      ...expired,
      message: `${expired.message}; that member is the leader, so a new member on ${node} could not connect to it`,
    }
  );
}

/** Returns a blocker if a stopped member may have moved to another machine. Its data on this node would then be a stale copy. */
export function memberListBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const silent = missingLists(settingsOf(planning, node), planning.input.views, planning.assessment.quorum).join(", ");
  if (silent === "") return undefined;
  return blocker(
    "etcd-member-unknown",
    node,
    `cannot start the member on ${node}, because it may have moved to another machine: could not read the member list on ${silent}`,
    advice`check ${silent} for high load or a hung disk, then run ${quorate("preview")}`,
  );
}

/**
 * Returns the blocker that forbids starting this member as declared, for example because the declared version is older than the data.
 * A retired member may be started with a peer's Pod manifest, so the blocker of any peer applies to it.
 */
function heldStart({ input: { etcd, heldStarts = {} } }: Planning, node: string): EtcdBlocker | undefined {
  return isRetired(etcd, node) ? Object.values(heldStarts)[0] : heldStarts[node];
}

function unready(node: string, { detail, nextStep }: EtcdObstacle): EtcdBlocker {
  const what = `the member on ${node} is left unchanged, because a replacement could not start: ${detail}`;
  return blocker("etcd-node-unready", node, what, nextStep);
}

/** Returns the name and declared manifest of etcd's static pod, regardless of the manifest that is on the node now. */
function declaredPod({ input }: Planning, node: string): readonly [name: string, pod: JsonObject | undefined] {
  const name = podNameOf(input.etcd.runner);
  return [name ?? "", name === undefined ? undefined : input.pods[node]];
}

/** Returns a blocker if etcd's static pod is not declared, because it could not be started again. */
function undeclaredPod(planning: Planning, node: string): EtcdBlocker | undefined {
  const pod = podNameOf(planning.input.etcd.runner);
  if (pod === undefined || planning.input.pods[node] !== undefined) return undefined;
  return blocker(
    "etcd-pod-undeclared",
    node,
    `etcd on ${node} is a static pod, but its Pod is not declared, so it could not be started again`,
    advice`declare staticPods["${pod}"] for ${node}; ${quorate("capture")} generates it from a healthy node`,
  );
}

/** Returns a blocker if etcd's member list has an invalid peer URL. These URLs are untrusted, and every joining member receives them. */
function invalidPeerUrlBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const members = planning.assessment.quorum?.members ?? [];
  const invalid = members.find(({ peerUrls }) => peerUrls.some((url) => !isMemberUrl(url)));
  if (invalid === undefined) return undefined;
  const url = invalid.peerUrls.find((peerUrl) => !isMemberUrl(peerUrl)) ?? "";
  return blocker(
    "etcd-peer-url-strange",
    node,
    `cannot start a member on ${node}: member ${invalid.id} has the invalid peer URL ${JSON.stringify(url).slice(0, 100)} (must be http(s)://host:port)`,
    `find out who runs member ${invalid.id}, then correct its peer URL (etcdctl member update) or remove it`,
  );
}

/** Returns a blocker if the member is listed with peer URLs that are not declared. Its peers may depend on one of them. */
// guard: replace-member-with-undeclared-urls
function undeclaredUrlsBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const { etcd, views, history } = planning.input;
  const own = settingsOf(planning, node);
  if (own.otherPeerUrls !== undefined || isRetired(etcd, node)) return undefined;
  const members = planning.assessment.quorum?.members ?? findMembership(etcd, views, history).members;
  const listed = members?.find(({ peerUrls }) => isListedAt(peerUrls, own))?.peerUrls ?? [];
  const [, ...undeclared] = wantedPeerUrls(own, listed);
  if (undeclared.length === 0) return undefined;
  return blocker(
    "etcd-node-unready",
    node,
    `cannot replace or restore the member on ${node}: it would lose the peer URLs that are not declared: ${undeclared.join(", ")}`,
    `set etcd.members.${node}.otherPeerUrls: ${JSON.stringify(undeclared)}`,
  );
}
