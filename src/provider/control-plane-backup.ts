// The resource quorate:index:ControlPlaneBackup. Stores verified backups of a control plane on the machine that quorate runs on.

import { type BackupDeclaration, backupSchema } from "../backup/backup";
import type { BackupStore } from "../backup/backup-store";
import { listBackups, rotateBackups } from "../backup/converge/rotate-backups";
import { type Admission, knownPast } from "../backup/plan/admission";
import {
  assessMembersForBackup,
  checkBackupDue,
  collectStackFiles,
  describeNewest,
  gapsOf,
  isFromFuture,
  nodesIn,
  type Overdue,
  type VerifiedBackup,
} from "../backup/plan/backup";
import { planSnapshot, type SnapshotPlan } from "../backup/plan/backup-source";
import { etcdCaFingerprints, mayHaveCasOf, sharedCaFingerprints } from "../backup/plan/ca-fingerprints";
import { areOtherCas, type Cluster, compareCas, ownBackups } from "../backup/plan/ownership";
import { renderOpenCommand } from "../backup/text/guide";
import { observeAll } from "../control-plane/converge/round";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../control-plane/declaration";
import type { NodeAccess } from "../control-plane/node-access";
import type { Advice } from "../core/advice";
import type { Clock } from "../core/clock";
import { blockedError, convergenceError, isRecoveryError } from "../core/errors";
import type { Finding } from "../core/finding";
import { withNextStep } from "../core/finding-text";
import type { JsonObject } from "../core/json";
import { viewOf } from "../etcd/plan/assess/views";
import type { NodeObservation } from "../nodes/observation";
import { type OpenNodes, withNodes } from "../runs/open/nodes";
import { isNew, type ResourceContext, type ResourceType, resourceType } from "./resource";

export type OpenStore = (directory: string) => BackupStore;

interface Observed {
  readonly declared: BackupDeclaration;
  readonly store: BackupStore;
  readonly controlPlane: ControlPlaneDeclaration;
  readonly admission: Admission;
  readonly plan: SnapshotPlan;
  readonly observations: readonly NodeObservation[];
  readonly newest: VerifiedBackup | undefined;
  readonly overdue: Overdue | undefined;
  /** Problems with stored backups other than `newest`. */
  readonly notes: readonly Finding[];
}

export function controlPlaneBackupResource(openNodes: OpenNodes, openStore: OpenStore): ResourceType {
  const withObserved = <T>(
    inputs: JsonObject,
    context: ResourceContext,
    use: (observed: Observed, nodes: NodeAccess, clock: Clock) => Promise<T>,
  ): Promise<T> => {
    const declared = backupSchema.parse({ ...inputs, overdue: {} });
    // Declare only etcd and the certificates, so that observing a node only queries etcd and reads the CAs.
    const controlPlane = controlPlaneSchema.parse({ nodes: declared.nodes, etcd: declared.etcd, certificates: {} });
    return withNodes(openNodes, controlPlane, context, async ({ nodes, clock }) => {
      const store = openStore(declared.directory);
      const observations = await observeAll(controlPlane, nodes);
      const answering = observations.filter(({ kind }) => kind === "observed").map(({ node }) => node);
      const isCurrent = (backup: VerifiedBackup) => !isFromFuture(backup, clock.nowMs());
      // In a shared directory, another cluster's newer backup must not stand in for this cluster's.
      const mayBeOwn = (backup: VerifiedBackup) => isCurrent(backup) && mayHaveCasOf(backup.record, observations);
      const { verified, notes } = await listBackups(store, (found) => found.some(mayBeOwn));
      const newest = verified.find(mayBeOwn) ?? verified.find(isCurrent) ?? verified[0];
      const views = observations.map(viewOf);
      const admission = await admissionOf(declared, store);
      const plan = planSnapshot(declared.etcd, views, knownPast(admission, clock.nowMs()));
      const clusterId = assessMembersForBackup(declared.etcd, views).assessment.quorum?.clusterId;
      const need = { clusterId, answering, maxAgeHours: declared.maxAgeHours, nowMs: clock.nowMs() };
      return use(
        {
          declared,
          store,
          controlPlane,
          admission,
          plan,
          observations,
          newest,
          overdue: checkBackupDue(newest, need),
          notes,
        },
        nodes,
        clock,
      );
    });
  };
  return resourceType<Observed>({
    name: "ControlPlaneBackup",
    schema: backupSchema,
    observe: (inputs, context) => withObserved(inputs, context, async (observed) => observed),
    logNotes,
    async logPlan(observed, context) {
      if (isNew(context)) await logNotes(observed, context);
      if (observed.overdue !== undefined) await logDue(observed, observed.overdue, context);
    },
    liveInputs: (inputs, { overdue }) => ({ ...inputs, overdue: { ...overdue } }),
    outputs: (inputs, { newest }) => outputsOf(inputs, newest),

    converge: (inputs, context) =>
      withObserved(inputs, context, async (observed, nodes, clock) => {
        const { declared, store, newest } = observed;
        const rotate = async (cluster: Cluster) => {
          const removed = await rotateBackups(store, cluster, declared.keep, clock.nowMs());
          await context.log(
            "info",
            ...removed.map((path) => `removed old backup ${path} (newer backups are verified)`),
          );
        };
        const etcdCas = etcdCaFingerprints(observed.observations);
        const authorities = sharedCaFingerprints(observed.observations);
        if (observed.overdue === undefined) {
          // Without a new snapshot, only the quorum's cluster ID and the CA show that these backups are this cluster's.
          if (areOtherCas(newest?.record.identity?.etcdCas ?? [], etcdCas))
            await context.log(
              "warning",
              withNextStep(
                "the newest backup has a different etcd CA",
                `check that no other control plane uses ${declared.directory}`,
              ),
            );
          else if (newest !== undefined && observed.plan.kind === "ready" && hasSameCas(newest, etcdCas, authorities))
            await rotate(newest.record);
          return { inputs, outputs: outputsOf(inputs, newest), reasons: [] };
        }
        const taken = await takeBackup(observed, nodes, clock, context);
        await context.log("info", takenText(taken));
        await replaceIncomplete(observed, taken, clock);
        await rotate(taken.record);
        return { inputs, outputs: outputsOf(inputs, taken), reasons: taken.failures };
      }),
  });
}

/** A CA that was not read is no match. */
function hasSameCas({ record }: VerifiedBackup, etcdCas: readonly string[], authorities: Cluster["authorities"]) {
  const sharesEtcdCa = etcdCas.some((ca) => record.identity?.etcdCas.includes(ca));
  return sharesEtcdCa || compareCas(record.authorities, authorities) === "same";
}

async function admissionOf({ directory }: BackupDeclaration, store: BackupStore): Promise<Admission> {
  const records = (await store.list()).filter((backup) => backup.kind === "recorded").map(({ record }) => record);
  const advice = "set `directory` to a new directory";
  return { location: directory, records, ownStoreAdvice: advice };
}

async function takeBackup(observed: Observed, nodes: NodeAccess, clock: Clock, context: ResourceContext) {
  const { declared, plan, observations } = observed;
  const refuse = (message: string, nextStep?: Advice) => blockedError(message, [`${message}; ${nextStep}`]);
  if (plan.kind === "blocked") throw refuse(plan.message, plan.nextStep);
  // Loaded lazily: most runs only list the backups.
  const { createStackBackup } =
    require("../backup/create/stack-backup") as typeof import("../backup/create/stack-backup");
  const cancellation = new AbortController();
  const onProgress = (text: string): void => {
    if (context.isCancelled()) cancellation.abort();
    void context.log("info", text);
  };
  const authorities = sharedCaFingerprints(observations);
  try {
    return await createStackBackup({ ...observed, nodes, clock, authorities, onProgress, signal: cancellation.signal });
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    if (error.code === "blocked") throw refuse(error.message, error.hint);
    // Earlier backups are unchanged.
    const why = [error.message, ...error.problems, ...(error.hint === undefined ? [] : [error.hint])].join("; ");
    const message = `could not save a backup in ${declared.directory}: ${why}`;
    throw convergenceError(message, [message]);
  }
}

// Deletes the previous backup if it is still recent and the new backup includes all of its nodes. Quorate takes an extra backup whenever
// the previous backup lacks a node, which can happen in every run. Without this deletion, the extra backups would soon push all older
// backups out of the rotation.
async function replaceIncomplete({ declared, store, newest }: Observed, taken: VerifiedBackup, clock: Clock) {
  if (newest === undefined || ownBackups(taken.record, [newest.record]).length === 0) return;
  const need = { clusterId: taken.record.clusterId, answering: [], maxAgeHours: declared.maxAgeHours };
  const isRecent = checkBackupDue(newest, { ...need, nowMs: clock.nowMs() }) === undefined;
  const included = nodesIn(taken.record);
  // guard: replace-backup-with-keyless-one
  if (gapsOf(taken.record).length > 0 && gapsOf(newest.record).length === 0) return;
  if (isRecent && nodesIn(newest.record).every((node) => included.includes(node))) await store.remove(newest.folder);
}

function outputsOf(inputs: JsonObject, newest: VerifiedBackup | undefined): JsonObject {
  const described = describeNewest(newest);
  return { ...inputs, ...(described === undefined ? {} : { newest: { ...described } }) };
}

async function logNotes({ notes, newest }: Observed, context: ResourceContext): Promise<void> {
  const gaps = newest === undefined ? [] : gapsOf(newest.record);
  await context.log("warning", ...gaps.map((gap) => `the newest backup is incomplete: ${gap}`));
  await context.log("warning", ...notes.map(({ cause }) => `${cause}; it is ignored and left in place`));
}

async function logDue({ declared, plan }: Observed, overdue: Overdue, context: ResourceContext): Promise<void> {
  if (plan.kind === "blocked") {
    await context.log("error", withNextStep(plan.message, plan.nextStep));
    return;
  }
  const [source] = plan.sources;
  const steps = Object.keys(declared.nodes)
    .sort()
    .map((node) => collectStackFiles(declared, node, []));
  const lines = [
    `a backup is due: ${overdue.because} (newest verified backup: ${overdue.newest})`,
    `  1. take a snapshot from ${source?.node}, ${source?.isLeader === true ? "the leader, because no follower is healthy" : "a healthy follower"}`,
    `  2. download it to ${declared.directory}${declared.passphrase === undefined ? "" : " (encrypted)"} and check its hash`,
    ...steps.map(
      ({ node, paths, references }, index) =>
        `  ${index + 3}. ${node}: archive ${paths.join(" ")}${references === undefined ? "" : ", and the files that its manifests and units refer to"}`,
    ),
    `  ${steps.length + 3}. remove old backups, keeping the newest ${declared.keep} verified`,
  ];
  await context.log("info", lines.join("\n"));
}

function takenText({ folder, record }: VerifiedBackup): string {
  const opening = record.files
    .map((file) => renderOpenCommand(record, file, folder))
    .filter((command) => command !== undefined)
    .map((command) => `  ${command}`);
  return [
    `saved and verified backup ${folder} (cluster ${record.clusterId}, revision ${record.revision})`,
    `to open it${record.isEncrypted ? " (openssl prompts for the passphrase)" : ""}:`,
    ...opening,
  ].join("\n");
}
