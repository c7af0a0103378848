// What to do when no quorum stands: start what is whole, rebuild when asked to, and otherwise nothing but say why.

import type { AssessedMember, EtcdBackup, EtcdUnknownReason } from "../assessment";
import type { EtcdBlocker } from "../etcd-plan";
import { declaredCluster } from "../membership";
import { answered, isStartable } from "../observation";
import { etcdOf, hasNeverJoined, type Planning } from "../planning";
import { startMember } from "../steps/start-member";
import { stopMember } from "../steps/stop-member";
import { waitForMember } from "../steps/wait-for-member";
import { isEmptyStore } from "./adopt";
import { listBlocker, startBlocker } from "./ground";
import { memberBlockers } from "./member-blockers";
import { blocker, firstNode, type PlanPart, refuse } from "./plan-part";
import { mostAdvanced } from "./restore-blockers";
import { restoreQuorum } from "./restore-quorum";
import { roomBlocker } from "./room";
import { undeclaredVoters } from "./undeclared-voters";

/** Plans a cluster without a quorum. */
export function planWithoutQuorum(planning: Planning): PlanPart {
  const { clusterState } = planning.assessment;
  const { restore } = planning.input.etcd;
  if (clusterState.kind === "quorum-lost" && clusterState.canBeStarted) return startWhole(planning);
  // An explicit restore is the only way out when nobody can say which side is the cluster, too.
  const isRestorable = clusterState.kind === "quorum-lost" || clusterState.kind === "forked";
  if (isRestorable && restore !== undefined) return restoreQuorum(planning, restore);
  switch (clusterState.kind) {
    case "quorum-lost":
      return refuse(lostBlocker(planning), ...memberBlockers(planning, ["unreachable", "moved"]));
    case "forked":
      return refuse(forkBlocker(planning));
    case "unknown":
      return refuse(...unknownBlockers(planning, clusterState.reason));
    default:
      return refuse(...memberBlockers(planning));
  }
}

/** States that keep a member from being counted, each with its own blocker. */
const uncounted = ["unreachable", "moved", "certificates", "tool-failure"] as const;

/** Enough members have their data: they only have to run and to see each other. */
function startWhole(planning: Planning): PlanPart {
  const members = declaredCluster(planning.settings);
  const { token } = planning.input.etcd;
  const { members: declared } = planning.assessment;
  const barred = declared.flatMap((member) => {
    const { node, state } = member;
    const full = roomBlocker(planning, member);
    if (full !== undefined || state !== "stopped") return full ?? [];
    return startBlocker(planning, node) ?? listBlocker(planning, node) ?? [];
  });
  const free = declared.filter(({ node }) => !barred.some(({ where }) => where === node));
  const held = (node: string) => etcdOf(planning, node)?.data.offline?.revision ?? 0;
  // The most advanced first: two that agree without it would go on without what it alone has.
  const stopped = free
    .filter(({ state }) => state === "stopped")
    .sort((a, b) => held(b.node) - held(a.node) || (a.node < b.node ? -1 : 1));
  // A listed member without its data joins as soon as a whole one answers, and votes without knowing what it acknowledged.
  const forgetful = stopped.length === 0 ? [] : declared.filter((member) => isForgetful(planning, member));
  const awaited = free.find(({ state }) => ["stopped", "starting", "isolated"].includes(state));
  const steps = [
    ...forgetful.map(({ node }) =>
      stopMember(planning, node, `${node} has lost its data: its vote could lose acknowledged writes`),
    ),
    ...stopped.map(({ node }) => {
      const reason = `${node} has its data and does not run; enough such members make a quorum again`;
      return startMember(planning, node, members, token, reason);
    }),
    ...(awaited === undefined
      ? []
      : [waitForMember(planning, awaited.node, true, "the members that run have to find each other")]),
  ];
  return { steps, blockers: [...barred, ...memberBlockers(planning, uncounted)] };
}

/** Would it come up with nothing under its old id, or does it try to already? */
function isForgetful(planning: Planning, { node }: AssessedMember): boolean {
  const etcd = etcdOf(planning, node);
  // One that answers has what it serves, wherever that lies.
  if (etcd === undefined || etcd.status.kind === "seen" || !hasNeverJoined(etcd)) return false;
  return !etcd.service.isPaused && isStartable(etcd.definition);
}

function lostBlocker(planning: Planning): EtcdBlocker {
  const { clusterState, members } = planning.assessment;
  const hasStrangers = undeclaredVoters(planning.input.etcd, planning.input.views).length > 0;
  // Their data may be whole: with it a quorum comes back by itself, and nothing is given up.
  const away = members.filter(({ state }) => state === "unreachable" || state === "unknown").map(({ node }) => node);
  const first = away.length === 0 ? "" : `bring ${away.join(" and ")} back first; only if that cannot be: `;
  const joining = hasStrangers
    ? "start the listed voters that are not declared where they belong; only if there are none: "
    : "";
  return blocker(
    "etcd-quorum-lost",
    survivor(planning)?.node ?? firstNode(planning),
    `${clusterState.summary}; what is left may be older than what was acknowledged, so that rebuilding needs your word`,
    `${first}${joining}${declareRestore(planning)}`,
  );
}

/** Who holds most; never one that serves by itself or holds an empty store, as a first master does that has lost its data. */
function survivor(planning: Planning): ReturnType<typeof mostAdvanced> {
  const best = mostAdvanced(planning);
  const etcd = best && etcdOf(planning, best.node);
  if (best === undefined || etcd?.read.kind === "seen") return undefined;
  return isEmptyStore(best.revision, answered(etcd?.keyCount)) ? undefined : best;
}

/** What to declare, with the lines for each source that is known. */
function declareRestore(planning: Planning): string {
  const best = survivor(planning);
  const [newest] = [...planning.input.history.backups].sort((a, b) => b.revision - a.revision);
  const sources = [
    ...(best === undefined
      ? []
      : [{ what: `${best.node}, revision ${best.revision}`, source: { kind: "survivor", node: best.node } }]),
    ...(newest === undefined ? [] : [snapshotSource(newest)]),
  ].map(({ what, source }, index) => `# ${index === 0 ? "" : "or "}from ${what}:\n${restoreYaml(source)}`);
  return sources.length === 0
    ? "declare etcd.restore with a snapshot: HOW-TO-OPEN.txt beside a backup has the lines"
    : `declare etcd.restore by these lines below quorate:etcd in the stack's file; the name is your choice\n${sources.join("\n")}`;
}

function snapshotSource({ file, sha256, revision }: EtcdBackup) {
  return { what: `a kept snapshot, revision ${revision}`, source: { kind: "snapshot", file, sha256, revision } };
}

/** Lines of YAML, to be pasted as they stand. */
function restoreYaml(source: Readonly<Record<string, string | number>>): string {
  const fields = Object.entries(source).map(([key, value]) => `    ${key}: ${JSON.stringify(value)}`);
  return ["restore:", "  name: restore-1", "  source:", ...fields].join("\n");
}

function forkBlocker(planning: Planning): EtcdBlocker {
  return blocker(
    "etcd-forked",
    survivor(planning)?.node ?? firstNode(planning),
    planning.assessment.clusterState.summary,
    `find out which data is the cluster's; if it was restored by hand on purpose, declare etcd.acceptRevision, and otherwise ${declareRestore(planning)}`,
  );
}

function emptyStore(planning: Planning): readonly EtcdBlocker[] {
  const node = firstNode(planning);
  const etcd = etcdOf(planning, node);
  const status = answered(etcd?.status);
  if (status === undefined || !isEmptyStore(status.revision, answered(etcd?.keyCount))) return [];
  const what = `etcd on ${node} serves an empty store, and nothing is recorded that would say whether it ever held anything`;
  const next = "if it was never used, declare etcd.acceptRevision: 1; otherwise declare etcd.restore with a snapshot";
  return [blocker("etcd-unknown", node, what, next)];
}

function unknownBlockers(planning: Planning, why: EtcdUnknownReason): readonly EtcdBlocker[] {
  // Nothing is wrong with a single member of which nothing is recorded yet: it is adopted, with a note.
  if (why === "no-recorded-revision") return emptyStore(planning);
  const [reason, next] =
    why === "revision-went-back"
      ? ([
          "etcd-revision-went-back",
          "find out who restored it; if that was meant, declare etcd.restore with what was restored",
        ] as const)
      : ([
          "etcd-unknown",
          "mend what keeps the members from being counted (reach the nodes, see `quorate doctor`), then look again",
        ] as const);
  const what = `nothing of etcd is changed: ${planning.assessment.clusterState.summary}`;
  return [blocker(reason, firstNode(planning), what, next), ...memberBlockers(planning, uncounted)];
}
