// Repairs the nodes of a resource, for a create or an update.

import { isReportedBy } from "../../control-plane/converge/fail-fast";
import { diagnoseFailure } from "../../control-plane/converge/plan-causes";
import { converge } from "../../control-plane/converge/round";
import { withEachWaitOnce } from "../../control-plane/converge/wait-events";
import { checkWorkers } from "../../control-plane/converge/workers";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { allWorded } from "../../core/advice";
import { findingSentence } from "../../core/finding-text";
import type { JsonObject } from "../../core/json";
import { isEtcdStep } from "../../etcd/steps";
import { renderEndpoints } from "../../etcd/text/etcd-text";
import { withNodes } from "../../runs/open/nodes";
import { eventEntry, planEntry } from "../../runs/record/control-plane";
import { repairOutcome } from "../../runs/record/outcome";
import { planSecrets } from "../../runs/record/plan-secrets";
import { controlPlaneOutputs, podNamesOf, reasonsOf, unresolvedOf } from "../../runs/state/control-plane-outputs";
import { expireCopies } from "../../runs/state/local-copies";
import { ConsentLog } from "../consent-log";
import type { ResourceContext, ResourceState } from "../resource";
import { declarationOf } from "./declaration";
import { keptPodNames, noteLostPods } from "./ignored-pods";
import { logNotes, logProgress } from "./log";
import type { OpenPart } from "./observe";
import { Rehearsal } from "./rehearsal";
import { plannerFor } from "./run-planner";
import { checkBeyondPlan } from "./unplanned-faults";

export async function repair(opened: OpenPart, inputs: JsonObject, context: ResourceContext): Promise<ResourceState> {
  const { part } = opened;
  const controlPlane = await declarationOf(part, inputs, context);
  const { result, planner, record, firstNotes, ...ended } = await runLoop(opened, controlPlane, context);
  const { observations } = result;
  const podNames = keptPodNames(controlPlane, podNamesOf(controlPlane, context.recorded));
  const floor = planner.memory.settle(ended.plan);
  expireCopies(controlPlane, ended.plan, observations, floor);
  const history = { ...planner.inputFor(observations).history, ...floor };
  const last = { controlPlane, podNames, observations, history, plan: ended.plan };
  const { faults, plan, told, otherCauses } = await checkBeyondPlan(opened, last, ended.causes, context);
  // A `quorate` command prints the record. The Pulumi CLI prints only the log, and the reasons last.
  const isPrinted = record !== undefined && record.order.isHistoryOnly !== true;
  // The refresh or the preview before this repair has logged the first plan's notes.
  const newNotes = plan.notes.filter((note) => !firstNotes.includes(findingSentence(note)));
  if (!isPrinted) await logNotes(newNotes, context);
  const outcome = repairOutcome(result, {
    reasons: [...faults.map(findingSentence), ...reasonsOf(plan)],
    unresolved: [...faults, ...unresolvedOf(plan)],
  });
  const secrets = planSecrets(part.podPath, context.isSecret);
  record?.add({ ...planEntry(plan, secrets, record.order, [...faults, ...otherCauses]), ...outcome });
  const untold = otherCauses.filter((cause) => !isReportedBy(result.failureFindings, cause));
  const explained = !isPrinted && outcome.reasons.length > 0 ? untold.map(findingSentence) : [];
  const outputs = controlPlaneOutputs(inputs, { controlPlane, podNames, observations, plan, floor });
  return { inputs, outputs: { ...outputs, ...told }, reasons: [...outcome.reasons, ...explained] };
}

function runLoop(
  { part, openNodes, cache }: OpenPart,
  controlPlane: ControlPlaneDeclaration,
  context: ResourceContext,
) {
  const isWhole = part.declares === undefined;
  return withNodes(openNodes, controlPlane, context, async ({ nodes, clock }) => {
    const record = context.openRecord(clock);
    const secrets = planSecrets(part.podPath, context.isSecret);
    const rehearsal = new Rehearsal();
    const consentLog = new ConsentLog(context, record);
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
      if (event.kind === "planned") {
        firstNotes ??= event.plan.notes.map(findingSentence);
        void consentLog.logAccepted(event.plan);
      }
      logProgress(event, context);
    });
    const { isCancelled } = context;
    const result = await converge({
      controlPlane,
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
      isCancelled,
      onEvent,
    });
    const workers = isWhole ? await checkWorkers(result, { nodes, clock, onEvent, isCancelled }) : [];
    const plan = { ...result.plan, notes: [...result.plan.notes, ...workers] };
    await consentLog.logLastPlan(controlPlane.accept, plan);
    if (plan.etcd !== undefined && result.applied.some(isEtcdStep))
      await context.log("info", renderEndpoints(plan.etcd.assessment, result.observations));
    const causes = allWorded(await diagnoseFailure(controlPlane, nodes, result), context.audience);
    return { result, plan, causes, planner, record, firstNotes: firstNotes ?? [] };
  });
}
