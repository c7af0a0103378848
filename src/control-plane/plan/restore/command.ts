// The decisions of `quorate restore` before its run: the restore's name, its declaration, and whether its preview refuses it.

import { toMinute } from "../../../certificates/fault-text";
import { acceptRisks, advice, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import { kindOfId } from "../../../core/consent/ids";
import type { Risk } from "../../../core/consent/risk";
import { type EtcdHistory, observedViews } from "../../../etcd/assessment";
import type { EtcdDeclaration, EtcdRestore } from "../../../etcd/declaration";
import { revisionHeldBy } from "../../../etcd/observation";
import { heldClusters } from "../../../etcd/plan/assess/cluster-identity";
import { whyEmptied, withDeclaredIdentity } from "../../../etcd/plan/assess/emptied";
import { viewOf } from "../../../etcd/plan/assess/views";
import { servingClusters } from "../../../etcd/plan/assess/votes";
import { hasUsableData } from "../../../etcd/plan/restore/held-data";
import { revisionBump } from "../../../etcd/steps/restore-snapshot";
import type { NodeObservation } from "../../../nodes/observation";
import type { RestoreRecord } from "../../../nodes/restore-record";
import type { Blocker } from "../../control-plane-plan";
import { hasClusterOf } from "./recorded-data";
import { findRestoreRecord, standingOf } from "./unfinished";

type Source = EtcdRestore["source"];
type Survivor = Extract<Source, { readonly kind: "survivor" }>;
type Snapshot = Extract<Source, { readonly kind: "snapshot" }>;
type SourceKey = Survivor | Pick<Snapshot, "kind" | "sha256">;

interface CommandOptions {
  readonly finish?: boolean | undefined;
  readonly rollBack?: boolean | undefined;
  readonly filesOnly?: boolean | undefined;
  readonly accept?: readonly string[] | undefined;
}

export type Naming =
  /** The nodes record no restore of this source. */
  | { readonly kind: "unrecorded" }
  | { readonly kind: "resumed"; readonly name: string }
  /** `alreadyDone` says that a restore of this source has ended. */
  | { readonly kind: "new"; readonly alreadyDone?: string }
  | ({ readonly kind: "refused"; readonly reason: "restore-not-needed" } & Pick<
      Blocker,
      "message" | "nextStep" | "nextActions" | "risks"
    >);

/** The name determines the new cluster's ID, so an interrupted restore resumes only under its own, and a new one must never reuse one. */
export function nameFromRecord(
  {
    etcd,
    options,
    history,
  }: { readonly etcd: EtcdDeclaration; readonly options: CommandOptions; readonly history: EtcdHistory },
  source: SourceKey,
  observations: readonly NodeObservation[],
  consents: Consents,
): Naming {
  const record = findRestoreRecord(observations);
  if (record === undefined || options.filesOnly === true || !(options.finish === true || hasSource(record, source)))
    return { kind: "unrecorded" };
  const { name } = record;
  const views = observedViews(observations.map(viewOf));
  if (standingOf(record, observations) === "open") return { kind: "resumed", name };
  // A survivor's data has changed since, and a restore that stopped while it prepared has changed nothing.
  if (source.kind === "survivor" || record.phase === "preparing") return { kind: "new" };
  const at = `at ${toMinute(record.startedAtSeconds)} UTC`;
  const isRestored = hasClusterOf(record, etcd, views);
  // The last restarts of a restore that was killed at its very end are still due.
  if (isRestored && record.phase !== "ended") return { kind: "resumed", name };
  const alreadyDone = isRestored
    ? `${record.operator} has already restored this source, ${at}`
    : `${record.operator} began to restore this source ${at}, but the cluster has served without it since`;
  const summary = "restore the same source again, and discard the writes since its last restore";
  const risk: Risk = { kind: "repeat-restore", where: "", facts: { name }, summary };
  // The command or its ID may be from before the repair.
  const discards = options.rollBack === true || options.accept?.some((id) => kindOfId(id) === "discard-data");
  // guard: repeat-restore
  if (discards && views.some((view) => hasUsableData(view.etcd)) && !consents.accepts(risk)) {
    const named = consents.name(risk);
    const facts = { etcd, views, history: withDeclaredIdentity(etcd, history) };
    const refusal = { kind: "refused", reason: "restore-not-needed", message: alreadyDone, risks: [named] } as const;
    const accept = acceptRisks([named.id]);
    // For an emptied cluster, doctor would advise this same restore.
    if (servingClusters(etcd, views).some((quorum) => whyEmptied(facts, quorum) !== undefined)) {
      const nextStep = advice`the running cluster started empty; to discard what it has stored since, ${accept}`;
      return { ...refusal, nextStep, nextActions: [{ kind: "accept", ids: [named.id] }] };
    }
    const nextStep = advice`run ${quorate("doctor")} to see what the cluster needs; only to discard the writes since then, ${accept}`;
    return { ...refusal, nextStep };
  }
  return { kind: "new", alreadyDone };
}

function hasSource({ source }: RestoreRecord, given: SourceKey): boolean {
  return source.kind === "survivor"
    ? given.kind === "survivor" && given.node === source.node
    : given.kind === "snapshot" && given.sha256 === source.sha256;
}

/** Returns the restore to declare for one run. The nodes' revisions are added to the source's `aboveRevision`. */
export function declareRestore(
  options: CommandOptions,
  observations: readonly NodeObservation[],
  name: string,
  source: Survivor | Snapshot,
): EtcdRestore {
  if (source.kind === "survivor") return { name, source: { kind: "survivor", node: source.node } };
  const observed = observedViews(observations.map(viewOf));
  const known = Math.max(source.aboveRevision ?? 0, ...observed.map(({ etcd }) => revisionHeldBy(etcd) ?? 0));
  const record = findRestoreRecord(observations);
  // Someone may have started the data of an earlier attempt by hand, and have lost it since. Its revisions must not be used again.
  const mayHaveServed =
    record?.name === name &&
    record.phase !== "preparing" &&
    observed.every(({ etcd }) => !hasUsableData(etcd) && !etcd.service.isPaused);
  const aboveRevision = mayHaveServed ? Math.max(known, record.revision, source.revision) + revisionBump : known;
  const rollBack = options.rollBack === true && { replacesClusters: heldClusters(observed).toSorted() };
  return { name, source: { ...source, aboveRevision, ...rollBack } };
}

/** Unlike `up`, the command repairs nothing else if the restore itself is refused. Without `restoresData`, any step is part of its job. */
export function isRefusedByPreview(
  steps: readonly { readonly kind?: string | undefined }[],
  blockers: readonly unknown[],
  restoresData: boolean,
): boolean {
  const restores = steps.some(({ kind }) => !restoresData || kind?.startsWith("etcd") || kind === "deliverPki");
  return blockers.length > 0 && !restores;
}
