// The shared implementation of the resources ControlPlane, StaticPod and NodeService. Each converts its inputs to a control plane
// declaration. This file then observes the nodes, plans the repair and applies it.

import { withRetiredNodes } from "../../control-plane/change-members";
import { isSettled, type Plan } from "../../control-plane/control-plane-plan";
import { planWithApiChecks, withApiChecks } from "../../control-plane/converge/api-checks";
import { withDiagnostics } from "../../control-plane/converge/diagnostics";
import { isReportedBy } from "../../control-plane/converge/fail-fast";
import { diagnoseFailure, diagnosePlan, observeCauses } from "../../control-plane/converge/plan-causes";
import { converge, observeAll, observeSkippingHashes } from "../../control-plane/converge/round";
import { withEachWaitOnce } from "../../control-plane/converge/wait-events";
import { checkWorkers } from "../../control-plane/converge/workers";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { liveEtcd } from "../../control-plane/inputs/live-etcd";
import { type DeclaredPodNames, liveInputs } from "../../control-plane/inputs/live-inputs";
import { liveCertificates } from "../../control-plane/plan/certificates";
import { withoutChangeRefusals } from "../../control-plane/plan/changes/outdated";
import type { RecordedState } from "../../control-plane/plan/history";
import type { PlannerInput } from "../../control-plane/plan/planner";
import { withoutRetired } from "../../control-plane/plan/propose/retirement";
import { plannedSteps } from "../../control-plane/plan/report/planned-steps";
import { IgnoredParts } from "../../control-plane/plan/scope/ignored-parts";
import { withSetAsideNodes } from "../../control-plane/plan/scope/set-aside";
import { findingsOf } from "../../control-plane/text/findings";
import { allWorded } from "../../core/advice";
import type { Finding } from "../../core/finding";
import { findingSentence, renderBlocker } from "../../core/finding-text";
import { isJsonObject, type JsonObject } from "../../core/json";
import { isEtcdStep } from "../../etcd/steps";
import { renderEndpoints } from "../../etcd/text/etcd-text";
import { manifestFileName } from "../../nodes/declaration";
import type { NodeObservation } from "../../nodes/observation";
import { renderFindings, renderPlanned } from "../../reports/text/result-text";
import { type OpenNodes, withNodes } from "../../runs/open/nodes";
import { eventEntry, planEntry, runbookEntry, seenEntry } from "../../runs/record/control-plane";
import { repairOutcome } from "../../runs/record/outcome";
import { planSecrets, shownSecrets } from "../../runs/record/plan-secrets";
import type { RunRecorder } from "../../runs/record/recorder";
import {
  controlPlaneOutputs,
  podNamesOf,
  problemsOf,
  reasonsOf,
  unresolvedOf,
} from "../../runs/state/control-plane-outputs";
import { retireSnapshotsAfterRestore } from "../../runs/state/etcd-history";
import { startObservingBackups } from "../../runs/state/newest-backup";
import { ConsentLog } from "../consent-log";
import { isNew, type ResourceKind, type ResourceType, resourceType } from "../resource";
import { declarationOf } from "./declaration";
import { withFileDrift } from "./file-drift";
import { noteUndeclaredFiles } from "./files-note";
import { keptPodNames, noteLostPods } from "./ignored-pods";
import { logNotes, logProgress } from "./log";
import { ObservationCache } from "./observation-cache";
import { LoggedNotes, noteObstacles } from "./recovery-notes";
import { Rehearsal } from "./rehearsal";
import { plannerFor } from "./run-planner";
import { driftedParts } from "./views";

export interface ControlPlanePart extends Pick<ResourceKind<never>, "name" | "schema" | "diff" | "declaredInputs"> {
  /** Converts the inputs to a control plane declaration, in the form that `controlPlaneSchema` accepts. */
  toControlPlane(inputs: JsonObject): JsonObject;
  /** The inverse of `toControlPlane`: returns the inputs, updated with the values of the declaration. */
  fromControlPlane(inputs: JsonObject, controlPlane: JsonObject): JsonObject;
  /** What the resource declares. Default: a complete control plane. */
  readonly declares?: PlannerInput["declares"];
  /** Returns the property path of a node's pod in the inputs. The path is used to check whether the pod contains secrets. */
  podPath(node: string, pod: string): string;
}

interface Observed {
  readonly controlPlane: ControlPlaneDeclaration;
  /** Includes pods whose manifest was missing in an earlier read. */
  readonly podNames: DeclaredPodNames;
  readonly observations: readonly NodeObservation[];
  /** The state that the last `up` stored in the stack, such as the highest etcd revision observed. */
  readonly floor: RecordedState;
  readonly input: PlannerInput;
  readonly plan: Plan;
  readonly causes: readonly Finding[];
  readonly record: RunRecorder | undefined;
}

export function controlPlanePart(part: ControlPlanePart, openNodes: OpenNodes): ResourceType {
  const isWhole = part.declares === undefined;
  const loggedNotes = new LoggedNotes();
  const cache = new ObservationCache();
  return resourceType<Observed>({
    ...part,
    hasNodes: true,
    hasLongInputs: true,

    async observe(inputs, context, isToBeShown) {
      const controlPlane = await declarationOf(part, inputs, context);
      return withNodes(openNodes, controlPlane, context, async ({ nodes, clock }) => {
        const record = context.openRecord(clock);
        // Read every section. Passing `sections` lets the diagnosis and the repair reuse the ones that have not changed by then.
        // It costs a fingerprint of every section, which a drift check of healthy nodes would never use.
        const wish = record?.order.isPreviewOnly === true ? {} : { sections: {} };
        const observe = record?.order.skipsHashes === true ? observeSkippingHashes : observeAll;
        const observeNow = () => observe(withRetiredNodes(controlPlane), nodes, wish);
        // Only a preview waits for the policy's store. A repair must not depend on it.
        const backupPolicy = record?.order.isPreviewOnly === true ? controlPlane.backupPolicy : undefined;
        const observeBackups = startObservingBackups({ backups: controlPlane.backups, backupPolicy }, process.env);
        const observed = (isToBeShown && cache.take(controlPlane, clock)) || (await observeNow());
        const observations = withoutRetired(controlPlane, observed);
        if (!isToBeShown) cache.keep(controlPlane, clock, observed);
        const scope = { declares: part.declares, onlyNodes: record?.order.nodes };
        const { planner, readBackups } = plannerFor(controlPlane, context, scope);
        await readBackups(observed, nodes);
        const { recorded } = planner.memory;
        const checkApi = isWhole ? (seen: readonly NodeObservation[]) => withApiChecks(seen, nodes) : undefined;
        const input = planner.inputFor(observed);
        const planFor = (all: typeof observed) => planWithApiChecks(all, (seen) => planner.plan(seen), checkApi);
        const plain = await planFor(observed);
        const diagnosed = isToBeShown ? await observeCauses(controlPlane, nodes, plain, observations) : [];
        const explained = withDiagnostics(controlPlane, observed, diagnosed);
        const fullPlan = explained === observed ? plain : await planFor(explained);
        cache.notePlan(controlPlane, fullPlan, observed);
        const floor = { ...recorded, ...planner.memory.adoptCas(fullPlan), ...planner.memory.adoptIdentity(fullPlan) };
        const podNames = podNamesOf(controlPlane, context.recorded);
        const checked = noteObstacles(fullPlan, planner, podNames, controlPlane, context);
        const noted = noteLostPods(checked, controlPlane, context.recorded, observations);
        const shown = isWhole && !context.audience?.isHandWritten ? noteUndeclaredFiles(noted, controlPlane) : noted;
        const plan = isToBeShown ? shown : withoutChangeRefusals(shown);
        const { notes, ...backup } = await observeBackups(observations, clock.nowMs());
        record?.add({ ...seenEntry(controlPlane, observations, plan), ...backup });
        const causes = allWorded([...diagnosePlan(controlPlane, diagnosed, plan), ...notes], context.audience);
        record?.add(planEntry(plan, planSecrets(part.podPath, context.isSecret), record.order, causes));
        return { controlPlane, podNames, observations, floor, input, plan, causes, record };
      });
    },

    async logNotes({ input, plan, podNames, record }, context) {
      // If the run is being recorded, the CLI prints the notes from the record, so do not log them as well.
      if (record !== undefined) {
        // A rehearsal (a simulation of the plan) normally runs in `logPlan`. If there is no drift, `logPlan` is never called, so
        // rehearse here.
        if (record.order.rehearse === true && plan.drifts.length === 0) {
          const { summary } = await new Rehearsal(true).guard(input, plan);
          if (summary !== undefined) record.add({ kind: "rehearsal", summary });
        }
        return;
      }
      // A read drops a pod from the inputs if its manifest is missing. If the manifest comes back, do not report it as undeclared.
      const isDeclared = (node: string, file: string | undefined) =>
        podNames[node]?.some((pod) => manifestFileName(pod) === file) === true;
      const notes = plan.notes.filter(
        ({ kind, where, path }) => kind !== "manifest-undeclared" || !isDeclared(where, path),
      );
      loggedNotes.add(notes);
      await logNotes(notes, context);
      // Without drift, no plan follows.
      if (isSettled(plan)) await new ConsentLog(context, record).logUnused(input.controlPlane.accept, plan);
    },

    driftedParts: ({ plan }, { isSecret }) =>
      isWhole ? driftedParts(planSecrets(part.podPath, isSecret).mask(plan)) : [],

    async logPlan({ controlPlane, input, plan: unguarded, causes, record }, context) {
      const rehearsal = new Rehearsal(record?.order.rehearse);
      const { plan, summary, words } = await rehearsal.guard(input, unguarded);
      if (summary !== undefined) record?.add({ kind: "rehearsal", summary });
      if (words !== undefined) await context.log("info", words);
      const secrets = planSecrets(part.podPath, context.isSecret);
      const shown = record?.order.showSecrets === true ? shownSecrets : secrets;
      if (record !== undefined) {
        record.add(runbookEntry(part.name, controlPlane, plan, shown, input.observations));
        record.add(planEntry(plan, secrets, record.order, causes));
        return;
      }
      const notes = isNew(context) ? plan.notes : loggedNotes.missingFromLog(plan.notes);
      const findings = findingsOf(secrets.mask({ ...plan, notes }), causes);
      const lines = [...renderFindings(findings), ...renderPlanned(plannedSteps(plan))];
      if (lines.length > 0) await context.log("info", lines.join("\n"));
      await new ConsentLog(context, record).logLastPlan(controlPlane.accept, plan);
      for (const blocker of plan.blockers) {
        // An error would keep `pulumi up` from running the rest of the plan.
        const isAside = blocker.reason === "revert-needs-consent" && plannedSteps(plan).length > 0;
        await context.log(
          isAside || blocker.reason === "node-unreachable" ? "warning" : "error",
          renderBlocker(blocker),
        );
      }
    },

    liveInputs(inputs, { controlPlane, podNames, observations, plan }) {
      const ignored = new IgnoredParts(withSetAsideNodes(controlPlane, observations));
      const managed = observations.filter(({ node }) => !ignored.hasNode(node));
      const live = withFileDrift(liveInputs(part.toControlPlane(inputs), controlPlane, podNames, managed), plan);
      const etcd = plan.etcd !== undefined && isJsonObject(live.etcd) ? { etcd: liveEtcd(live.etcd, plan) } : {};
      const certificates = isJsonObject(live.certificates)
        ? { certificates: liveCertificates(live.certificates, plan.drifts) }
        : {};
      return part.fromControlPlane(inputs, { ...live, ...etcd, ...certificates });
    },

    outputs: controlPlaneOutputs,
    expectedOutputs: (inputs, observed) =>
      controlPlaneOutputs(inputs, { ...observed, podNames: keptPodNames(observed.controlPlane, observed.podNames) }),
    reasons: ({ controlPlane, plan }) => problemsOf(controlPlane, plan),

    async converge(inputs, context) {
      cache.clear();
      const controlPlane = await declarationOf(part, inputs, context);
      return withNodes(openNodes, controlPlane, context, async ({ nodes, clock }) => {
        const record = context.openRecord(clock);
        const secrets = planSecrets(part.podPath, context.isSecret);
        const rehearsal = new Rehearsal();
        const consentLog = new ConsentLog(context, record);
        // The Pulumi refresh before this repair has already logged the first plan's notes. Log only the notes that are new afterwards.
        let firstNotes: readonly string[] | undefined;
        const { planner, readBackups, files } = plannerFor(controlPlane, context, {
          declares: part.declares,
          onlyNodes: record?.order.nodes,
          agreement: record && { ...record.order, mask: record.mask },
          onUnshownSteps: (steps) =>
            void context.log("info", `the nodes changed after the preview; additional steps: ${steps.join("; ")}`),
        });
        const onEvent = withEachWaitOnce((event) => {
          files.noteEvent(event);
          record?.add(eventEntry(event, controlPlane, secrets));
          if (event.kind === "planned" && firstNotes === undefined) {
            firstNotes = event.plan.notes.map(findingSentence);
          }
          if (event.kind === "planned") void consentLog.logAccepted(event.plan);
          logProgress(event, context);
        });
        const result = await converge({
          controlPlane: controlPlane,
          nodes,
          clock,
          planner: async (_declared, seen, progress) => {
            await readBackups(seen, nodes);
            const unguarded = noteLostPods(planner.plan(seen, progress), controlPlane, context.recorded, seen);
            const guarded = await rehearsal.guard(planner.inputFor(seen), unguarded);
            if (guarded.words !== undefined) {
              void context.log("info", guarded.words);
              record?.add({ kind: "said", text: guarded.words });
            }
            return guarded.plan;
          },
          ...cache.takeExpectations(controlPlane),
          skipsApiChecks: !isWhole,
          isCancelled: context.isCancelled,
          onEvent,
        });
        const { observations } = result;
        const workers = isWhole
          ? await checkWorkers(result, { nodes, clock, onEvent, isCancelled: context.isCancelled })
          : [];
        const plan = { ...result.plan, notes: [...result.plan.notes, ...workers] };
        await consentLog.logLastPlan(controlPlane.accept, plan);
        const newNotes = plan.notes.filter((note) => firstNotes?.includes(findingSentence(note)) !== true);
        if (record === undefined) await logNotes(newNotes, context);
        if (plan.etcd !== undefined && result.applied.some(isEtcdStep))
          await context.log("info", renderEndpoints(plan.etcd.assessment, observations));
        const causes = allWorded(await diagnoseFailure(controlPlane, nodes, result), context.audience);
        const untold = causes.filter((cause) => !isReportedBy(result.failureFindings, cause));
        const outcome = repairOutcome(result, { reasons: reasonsOf(plan), unresolved: unresolvedOf(plan) });
        record?.add({ ...planEntry(plan, secrets, record.order, causes), ...outcome });
        // Without a record, the Pulumi CLI prints the reasons last.
        const told = record === undefined && outcome.reasons.length > 0 ? untold.map(findingSentence) : [];
        const podNames = keptPodNames(controlPlane, podNamesOf(controlPlane, context.recorded));
        retireSnapshotsAfterRestore(controlPlane, plan, planner.memory.recorded);
        const settled = planner.memory.settle(plan);
        const outputs = controlPlaneOutputs(inputs, { controlPlane, podNames, observations, plan, floor: settled });
        return { inputs, outputs, reasons: [...outcome.reasons, ...told] };
      });
    },
  });
}
