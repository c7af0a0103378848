// The risk that a restore discards data that is newer, foreign or not comparable. `quorate restore`, a declared restore and the gate
// all take it from here.

import type { Consents } from "../../../core/consent";
import type { Risk } from "../../../core/consent/risk";
import { confirmedBackups, observedViews } from "../../assessment";
import type { EtcdRestore } from "../../declaration";
import { openedRestore } from "../../declaration";
import { clusterHeldBy, revisionHeldBy } from "../../observation";
import { type EtcdPlanInput, versionOn } from "../../planning";
import { isRetired } from "../../retired";
import type { DataRelation } from "../../source-comparison";
import { hasLearners } from "../../version";
import { heldClusters, identifyCluster, isRestoreLeftOver, replacedClusters } from "../assess/cluster-identity";
import { describeSource, findHeldData, type HeldData } from "./held-data";
import { backupStore, storedAfter } from "./newest-stored";
import { snapshotsOnNodes } from "./sources";

/** One cluster's data that a restore replaces. */
export interface Discard {
  /** The copy with the most to lose. */
  readonly worst: HeldData;
  readonly message: string;
  readonly risk: Risk<"discard-data">;
}

const unknownCluster = "unknown";
const storedSnapshot = "a stored snapshot";
const worstFirst: readonly DataRelation[] = ["foreign", "newer", "unknown", "contained"];

/** Returns the plan's consents, with what this restore requests. */
export function restoreConsents({ etcd, views, history, consents }: EtcdPlanInput): Consents {
  const observed = observedViews(views);
  const source = etcd.restore?.source.kind === "snapshot" ? etcd.restore.source : undefined;
  const isRollBack = source?.replacesClusters !== undefined && !isRestoreLeftOver(etcd, history);
  return consents.withRestore({
    replacesClusters: isRollBack ? [...replacedClusters(etcd, observed, history), unknownCluster] : undefined,
    files: source?.files?.mode,
    settings: source?.files?.settings,
  });
}

/** Returns the clusters whose data needs consent, or has it by ID. */
export function findDiscards(input: EtcdPlanInput, restore: EtcdRestore): readonly Discard[] {
  return replacedData(input, restore).filter(
    ({ worst, risk }) => worst.relation !== "contained" || input.consents.names(risk),
  );
}

/** Returns every cluster that has data on the nodes, also if the source contains that data. */
export function replacedData(input: EtcdPlanInput, restore: EtcdRestore): readonly Discard[] {
  const held = [...findHeldData(input, restore), ...newerSnapshots(input, restore)].sort(
    (a, b) => worstFirst.indexOf(a.relation) - worstFirst.indexOf(b.relation) || (b.revision ?? 0) - (a.revision ?? 0),
  );
  return held.flatMap((worst) => {
    const copies = held.filter(({ clusterId }) => clusterId === worst.clusterId);
    return copies[0] === worst ? discardOf(input, restore, worst, copies) : [];
  });
}

/** Turns a restore whose risks are accepted by ID into a rollback, so that the replaced members are not counted or started again. */
export function withAcceptedRollBack(input: EtcdPlanInput): EtcdPlanInput {
  const { etcd, consents } = input;
  const restore = openedRestore(etcd);
  if (restore?.source.kind !== "snapshot") return input;
  const atRisk = replacedData(input, restore).filter(
    ({ worst, risk }) => worst.relation !== "contained" || risk.facts.hasQuorum || consents.names(risk),
  );
  // guard: roll-back-without-every-consent
  if (atRisk.length === 0 || !atRisk.every(({ risk }) => consents.names(risk))) return input;
  const source = { ...restore.source, replacesClusters: heldClusters(observedViews(input.views)).toSorted() };
  return { ...input, etcd: { ...etcd, restore: { ...restore, source } } };
}

/** A restore from a survivor also gives up the later writes in a stored snapshot or backup. Naming a snapshot is a choice among them. */
function newerSnapshots(input: EtcdPlanInput, restore: EtcdRestore): readonly HeldData[] {
  const { etcd, views, history } = input;
  const { survivor, clusterId, revision = Infinity } = describeSource(input, restore);
  const { id = clusterId } = identifyCluster({ ...etcd, restore: undefined }, observedViews(views), history);
  if (survivor === undefined || id !== clusterId) return [];
  const copy = { node: storedSnapshot, clusterId, relation: "newer", hasQuorum: false, isRefilled: false } as const;
  const snapshots = [...confirmedBackups(history), ...snapshotsOnNodes({ input }).map(({ backup }) => backup)]
    .filter((backup) => backup.revision > revision)
    .map((backup) => ({ ...copy, revision: backup.revision }));
  const inStore = { ...copy, node: backupStore, isInStore: true };
  const stored = storedAfter(input, { clusterId, revision });
  // guard: restore-survivor-behind-store
  if (stored !== undefined) return [...snapshots, { ...inStore, revision: stored.revision }];
  const { storeProblem } = history;
  // guard: restore-survivor-past-unread-store
  if (storeProblem !== undefined)
    return [...snapshots, { ...inStore, relation: "unknown", revision: undefined, storeProblem }];
  return snapshots;
}

function discardOf(input: EtcdPlanInput, restore: EtcdRestore, worst: HeldData, copies: readonly HeldData[]): Discard {
  const { etcd, history, consents } = input;
  const { source } = restore;
  const { revision, clusterId } = describeSource(input, restore);
  const cluster = worst.clusterId ?? unknownCluster;
  const lost = copies.filter(({ relation }) => relation !== "contained");
  const nodes = [...new Set((lost.length > 0 ? lost : copies).map(({ node }) => node))].sort().join(", ");
  const isServing = copies.some(({ hasQuorum }) => hasQuorum);
  const riskWith = (hasQuorum: boolean): Risk<"discard-data"> => ({
    kind: "discard-data",
    where: "",
    facts: {
      cluster,
      source: source.kind === "snapshot" ? source.sha256 : `${source.node} ${clusterId}`,
      hasQuorum,
      revision: hasQuorum ? undefined : lastingRevision(input, restore, worst),
      isLeftOver: isRestoreLeftOver(etcd, history),
    },
    details: {
      isRefilled:
        source.kind === "snapshot" && source.aboveRevision === undefined && lost.every((copy) => copy.isRefilled),
    },
    summary: `discard the data of etcd cluster ${cluster} on ${nodes}${differences[worst.relation] ?? ""}; it is archived there`,
  });
  // A rollback ends the quorum itself, so its consent outlasts the quorum. The consent for a cluster without one ends when it returns.
  const isRollBack = source.kind === "snapshot" && source.replacesClusters !== undefined;
  const hadQuorum = consents.names(riskWith(true)) || (isRollBack && !consents.names(riskWith(false)));
  const name = source.kind === "survivor" ? source.node : "the snapshot";
  return { worst, message: describeLoss(worst, nodes, name, revision), risk: riskWith(isServing || hadQuorum) };
}

/** Returns the revision of the cluster's member that is archived last. It stays the same until the restore has moved all of that data. */
function lastingRevision(input: EtcdPlanInput, { source }: EtcdRestore, { clusterId }: HeldData): number | undefined {
  const [byName = ""] = Object.keys(input.etcd.members)
    .filter((node) => !isRetired(input.etcd, node))
    .sort();
  const first = source.node ?? byName;
  const isLast = (node: string): number =>
    Number(hasLearners(versionOn({ input }, first)) ? node === first : !isRetired(input.etcd, node));
  return observedViews(input.views)
    .filter(({ etcd }) => clusterHeldBy(etcd) === clusterId)
    .sort((a, b) => isLast(a.node) - isLast(b.node) || (a.node < b.node ? -1 : 1))
    .map(({ node, etcd }) => revisionHeldBy(etcd) ?? input.history.sourceComparison?.members[node]?.revision)
    .findLast((revision) => revision !== undefined);
}

const differences: Partial<Record<HeldData["relation"], string>> = {
  newer: ", which is newer than the source",
  foreign: ", which has another history than the source",
  unknown: ", which may be newer than the source",
};

function describeLoss(worst: HeldData, nodes: string, source: string, sourceRevision: number | undefined): string {
  const { node, relation, revision = "unknown", clusterId = unknownCluster } = worst;
  if (node === source && relation === "unknown")
    return `the write-ahead log on ${node} could not be read, and may have writes that a restore of the database would lose`;
  if (worst.storeProblem !== undefined) return `${node} may have newer data than ${source}: ${worst.storeProblem}`;
  if (node === source)
    return `the database on ${node} is at revision ${sourceRevision}, but its write-ahead log goes on to revision ${revision}: a restore of the database would lose those writes`;
  if (relation === "newer")
    return `${source} is at revision ${sourceRevision}, but ${node} is at revision ${revision}: restoring from ${source} would lose the newer writes`;
  if (worst.isDamaged && relation === "unknown")
    return `the damaged files on ${nodes} may have writes that ${source} lacks`;
  const data = `the restore would discard the data on ${nodes} (cluster ${clusterId}, revision ${revision})`;
  if (relation !== "foreign") return `${data}, which could not be compared with ${source} and may be newer`;
  return `${data}, which has another history than ${source}: it is another cluster, or was restored or emptied since`;
}
