// Blockers for adding a member. etcd rejects `member add` while a listed voter is disconnected ("unhealthy cluster") or while another
// learner exists. Both conditions are checked before the old member is removed.
// Source: etcd server/etcdserver/server.go mayAddMember, isConnectedFullySince.

import { advice, commandFor, quorate } from "../../../core/advice";
import type { NextAction } from "../../../core/next-action";
import { quoteWord } from "../../../core/quote";
import type { AssessedMember } from "../../assessment";
import { isMemberName, isMemberUrl } from "../../declared-fields";
import type { EtcdBlocker } from "../../etcd-plan";
import type { EtcdMember } from "../../observation";
import { etcdOf, hasNeverJoined, type Planning, runnerOf } from "../../planning";
import { blocker } from "../plan-part";

/** Checks whether a declared node still needs to join: it is not in the member list, and no member data was observed on it. */
export function hasYetToJoin(planning: Planning, { node, entry }: AssessedMember): boolean {
  const etcd = etcdOf(planning, node);
  return entry === undefined && (etcd === undefined || hasNeverJoined(etcd));
}

/** Returns a blocker for a new machine on which etcd is not installed. quorate can set up etcd itself only as a static pod. */
export function installationBlocker(planning: Planning, member: AssessedMember): EtcdBlocker | undefined {
  const { node } = member;
  const etcd = etcdOf(planning, node);
  const { isPod, installing } = runnerOf(planning);
  if (etcd === undefined || isPod || !hasYetToJoin(planning, member)) return undefined;
  const missing = etcd.certificates.find(({ state }) => state === "missing")?.path;
  if (etcd.definition.state !== "absent" && missing === undefined) return undefined;
  const why = etcd.definition.state === "absent" ? "etcd is not installed on the node" : `${missing} is missing`;
  return {
    ...blocker("etcd-node-unready", node, `cannot add ${node} to etcd: ${why}`, `prepare ${node}: ${installing}`),
    nextActions: [{ kind: "fix-node", node, problem: "tools" }],
  };
}

/** Returns a blocker if `member add` would fail because of `silent`: listed members that do not respond and cannot be repaired. */
export function unresponsiveVoterBlocker(
  member: AssessedMember,
  silent: readonly AssessedMember[],
): EtcdBlocker | undefined {
  if (silent.length === 0) return undefined;
  const nodes = silent.map(({ node }) => node);
  const states = silent.map(({ node, state }) => `${node} (${state})`).join(", ");
  const away = silent.filter(({ state }) => state === "unreachable").map(({ node }) => node);
  const nextActions: readonly NextAction[] = [
    ...away.map((node) => ({ kind: "bring-back" as const, node })),
    ...away.map((node) => ({ kind: "retire-node" as const, node })),
  ];
  const message = `${cannotJoinYet(member)}: etcd rejects new members while an existing member is not responding: ${states}`;
  const mayBeGone = silent.some(({ state }) => state !== "timed-out" && state !== "start-failed");
  const nextStep = mayBeGone
    ? advice`bring ${nodes.join(", ")} back first; if permanently lost, run ${quorate("retire", ...nodes)}`
    : `follow the next step for ${nodes.join(", ")} first`;
  // A reachable member has its own blocker, which says what to fix.
  return {
    ...blocker("etcd-voter-silent", member.node, message, nextStep),
    nextActions: away.length > 0 ? nextActions : [{ kind: "retry" }],
  };
}

/** Returns a blocker if the cluster lists an undeclared member. quorate cannot check whether such a member is connected. */
export function undeclaredBlocker(planning: Planning, member: AssessedMember): EtcdBlocker | undefined {
  const [stray] = planning.assessment.strays;
  if (stray === undefined) return undefined;
  const why = stray.name === "" ? "has not started yet" : "may be down";
  const message = `${cannotJoinYet(member)}: etcd rejects new members while an existing member is not responding, and the undeclared member ${describe(stray)} ${why}`;
  return { reason: "etcd-member-undeclared", where: member.node, message, ...strayAdvice(planning, stray) };
}

/** Returns the next step for a member that is neither declared nor retired. */
export function strayAdvice(planning: Planning, stray: EtcdMember): Pick<EtcdBlocker, "nextStep" | "nextActions"> {
  const keep =
    stray.name === "" ? "if the member is joining right now, wait and declare its node" : "declare the member's node";
  const name = stray.name || `member-${stray.id}`;
  const peerUrl = stray.peerUrls.find(isMemberUrl);
  const isTaken = planning.settings.some((member) => member.node === name || member.name === name);
  // etcd accepts names and URLs that are invalid in a declaration.
  if (peerUrl === undefined || isTaken || !isMemberName(name))
    return {
      nextStep: `${keep}; to remove the member instead, run \`etcdctl member remove ${quoteWord(stray.id)}\``,
      nextActions: [{ kind: "investigate" }],
    };
  const retire = commandFor({ kind: "retire-node", node: name, member: { name, peerUrl } });
  return { nextStep: advice`${keep}; to remove the member instead, run ${retire}` };
}

function cannotJoinYet({ node, entry }: AssessedMember): string {
  return `cannot ${entry === undefined ? "add" : "replace"} ${node} yet`;
}

function describe({ id, name, peerUrls }: EtcdMember): string {
  return `${name || id} (${peerUrls.join(", ")})`;
}
