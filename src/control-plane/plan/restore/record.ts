// Decides which record of a restore the nodes must have, and adds it to each plan. The repair loop writes it before the plan's first step.

import { isDeepStrictEqual } from "node:util";
import { advice, bareKey, inProject, quorate } from "../../../core/advice";
import { knownFields } from "../../../core/known-fields";
import { type ObservedView, observedViews } from "../../../etcd/assessment";
import { restoredClusterIds } from "../../../etcd/cluster-id";
import type { EtcdDeclaration, EtcdRestore } from "../../../etcd/declaration";
import { openedRestore } from "../../../etcd/declaration";
import { answered, clusterHeldBy, revisionHeldBy } from "../../../etcd/observation";
import { viewOf } from "../../../etcd/plan/assess/views";
import { hasUsableData } from "../../../etcd/plan/restore/held-data";
import { editRestore } from "../../../etcd/plan/restore/recovery-advice";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import { openedAt, type RestoreRecord, recordText } from "../../../nodes/restore-record";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { PassFacts } from "../facts";
import { type Hold, noHold } from "../hold";
import { IgnoredParts } from "../scope/ignored-parts";
import type { RestoreFacts } from "./propose";
import { hasRestoredData, plansRestore, type RestoreInput } from "./request";
import { restoreFindings } from "./resume";
import { findOpenRecord, findRestoreRecord, isCurrent, isOfOtherEtcd, isWhole, standingOf, timeOn } from "./unfinished";

export function withRestoreRecord(plan: Plan, facts: PassFacts, operator = "an operator"): Plan {
  const { controlPlane, observations, onlyNodes = [], restore: input } = facts;
  const { etcd } = controlPlane;
  const observed = observations.filter((node) => node.kind === "observed");
  if (etcd === undefined || (input === undefined && observed.every(({ restore }) => restore === undefined)))
    return plan;
  const newest = findRestoreRecord(observations);
  const isForeign = newest !== undefined && isOfOtherEtcd(newest, controlPlane);
  const last = isForeign ? undefined : newest;
  const isOver = isWhole(observations, Object.keys(etcd.members).length);
  const hasEnded = last !== undefined && findOpenRecord(observations) === undefined;
  // A plan also has no steps if a node is unreachable, and the restore may go on once it is back.
  const allVote = plan.etcd?.assessment.members.every(({ state }) => state === "voting") === true;
  const isDone = isOver && allVote && plan.steps.length === 0;
  const nowSeconds = timeOn(observations);
  const ignored = new IgnoredParts(controlPlane);
  const write = (wanted: RestoreRecord | undefined): Plan => {
    const isNew = !isDeepStrictEqual(wanted, last);
    const writtenAtSeconds = Math.max(nowSeconds, (newest?.writtenAtSeconds ?? 0) + 1);
    const record = isNew ? wanted && { ...wanted, writtenAtSeconds } : last;
    const has = ({ restore }: ObservedNode): boolean =>
      record === undefined ? restore === undefined : isDeepStrictEqual(valueIn(restore), record);
    const nodes = observed
      .filter((own) => !has(own) && !ignored.hasNode(own.node))
      .map(({ node }) => node)
      .filter((node) => onlyNodes.length === 0 || onlyNodes.includes(node));
    const isRecorded = observed.some(has);
    return nodes.length === 0 ? plan : { ...plan, restoreRecord: { record, nodes, isRecorded } };
  };
  const restore = openedRestore(etcd);
  if (input !== undefined && restore !== undefined && isRestoring(plan, input, last)) {
    const own = last?.name === restore.name ? last : undefined;
    const earlier = last !== undefined && !hasEnded && { openedAtSeconds: openedAt(last) };
    const begun = own ?? {
      operator: recordText(operator),
      startedAtSeconds: nowSeconds,
      writtenAtSeconds: 0,
      scope: facts.consents.firstScope,
      ...earlier,
    };
    const record = { ...begun, ...describeRestore(etcd, restore, input, last) };
    return write(isDone && record.phase === "joining" ? { ...record, phase: "ended" } : record);
  }
  if (isForeign) return plan;
  if (isDone) return write(last && { ...last, phase: "ended" });
  // The next outage could destroy the evidence. A restore that is still declared is judged by `holdEndedRestore`.
  if (hasEnded && last.name !== etcd.restore?.name) return write({ ...last, phase: "ended" });
  const found = input?.request === undefined && !isOver ? restoreFindings(observations) : [];
  return { ...plan, notes: [...found, ...plan.notes] };
}

/**
 * Stops a restore that has ended without this run. The locks cannot show that if every node has rebooted since, or after a repair by hand.
 * A run's own rollback begins on a whole cluster, so after its first step only the written phase counts.
 */
// guard: go-on-with-ended-restore
export function holdEndedRestore(plan: Plan, { controlPlane, observations, restores, hasBegun }: RestoreFacts): Hold {
  const record = findRestoreRecord(observations);
  if (!restores || !plansRestore(plan) || record === undefined || record.name !== controlPlane.etcd?.restore?.name)
    return noHold;
  // A restore that has stopped nothing, and has no consent to discard whatever it finds, is checked against the data like a new one.
  const isJudged = !hasBegun && record.phase !== "preparing" && (record.wasDown === true || record.isRollBack);
  if (isJudged ? standingOf(record, observations) === "open" : record.phase !== "ended") return noHold;
  const declared = inProject(
    advice`; remove a declared ${bareKey("etcd.restore")}, because a new restore needs a new name`,
  );
  const blocker: Blocker = {
    reason: "run-overtaken",
    where: "etcd",
    message: `stopped, because the restore ${record.name} has ended: the cluster has served since it began`,
    nextStep: advice`ask the other operators, and run ${quorate("doctor")}${declared}`,
    nextActions: [{ kind: "investigate" }, editRestore(undefined)],
  };
  return { steps: plan.steps, blockers: [blocker] };
}

function isRestoring(plan: Plan, { controlPlane, observations, request }: RestoreInput, last?: RestoreRecord): boolean {
  const { etcd } = controlPlane;
  if (etcd === undefined || request === "files") return false;
  if (!hasRestoredData(etcd, observations.map(viewOf)))
    return plan.steps.length > 0 && (request === "data" || plansRestore(plan));
  // Releases without this record have begun restores too.
  return last?.name === etcd.restore?.name ? last?.phase !== "ended" : request === "data";
}

function describeRestore(
  etcd: EtcdDeclaration,
  { name, source }: EtcdRestore,
  { observations, history }: RestoreInput,
  last: RestoreRecord | undefined,
): Omit<RestoreRecord, "operator" | "startedAtSeconds" | "writtenAtSeconds"> {
  const views = observedViews(observations.map(viewOf));
  const own = last?.name === name ? last : undefined;
  const isOpen = last !== undefined && isCurrent(last, observations) && standingOf(last, observations) === "open";
  const open = own ?? (isOpen ? last : undefined);
  const isDelivered =
    source.kind === "survivor" ||
    views.some((view) => answered(view.etcd.snapshots)?.files.some(({ sha256 }) => sha256 === source.sha256));
  // A restore that takes over from an unfinished one starts with stopped members.
  const hasBegun = isDelivered || (open !== undefined && open.phase !== "preparing");
  const isJoining = own?.phase === "joining" || hasRestoredData(etcd, views);
  const above = source.kind === "snapshot" ? source.aboveRevision : undefined;
  const revisions = [last?.revision, above, history.lastRevision, ...views.map((view) => revisionHeldBy(view.etcd))];
  const old = views.filter((view) => !restoredClusterIds(etcd).some((id) => id === clusterHeldBy(view.etcd)));
  return {
    version: 1,
    name,
    phase: isJoining ? "joining" : hasBegun ? "replacing" : "preparing",
    source:
      own?.source ??
      (source.kind === "survivor"
        ? { kind: "survivor", node: source.node }
        : { kind: "snapshot", sha256: source.sha256, description: recordText(source.description ?? source.file) }),
    members: Object.entries(etcd.members).map(([node, member]) => ({
      node,
      name: member.name,
      peerUrl: member.peerUrl,
    })),
    revision: Math.max(...revisions.map((revision) => revision ?? 0)),
    ...knownFields({ replaced: replacedData(old, open?.replaced, open !== undefined && own === undefined) }),
    isRollBack: own?.isRollBack === true || (source.kind === "snapshot" && source.replacesClusters !== undefined),
    wasDown: own?.wasDown === true || views.every((view) => view.etcd.read.kind !== "seen"),
  };
}

/** An unfinished restore may have archived the old data, so what its record says stays. */
function replacedData(
  views: readonly ObservedView[],
  known: RestoreRecord["replaced"],
  isTakenOver: boolean,
): RestoreRecord["replaced"] {
  const held = views.flatMap(({ etcd }) => {
    const clusterId = hasUsableData(etcd) ? clusterHeldBy(etcd) : undefined;
    const isOld = known === undefined ? !isTakenOver : clusterId === known.clusterId;
    return clusterId !== undefined && isOld ? [{ clusterId, revision: revisionHeldBy(etcd) ?? 0 }] : [];
  });
  return [...held, ...(known === undefined ? [] : [known])].sort((a, b) => b.revision - a.revision)[0];
}
