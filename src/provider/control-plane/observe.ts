// Observes the nodes of a resource and plans their repair, for a refresh or a preview.

import { withRetiredNodes } from "../../control-plane/change-members";
import type { Plan } from "../../control-plane/control-plane-plan";
import { planWithApiChecks, withApiChecks } from "../../control-plane/converge/api-checks";
import { withDiagnostics } from "../../control-plane/converge/diagnostics";
import { diagnosePlan, observeCauses } from "../../control-plane/converge/plan-causes";
import { observeAll, observeSkippingHashes } from "../../control-plane/converge/round";
import type { LastPlan } from "../../control-plane/converge/unplanned-faults";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { DeclaredPodNames } from "../../control-plane/inputs/live-inputs";
import { withoutChangeRefusals } from "../../control-plane/plan/changes/outdated";
import type { RecordedState } from "../../control-plane/plan/history";
import type { PlannerInput } from "../../control-plane/plan/planner";
import { withoutRetired } from "../../control-plane/plan/propose/retirement";
import { allWorded } from "../../core/advice";
import type { Finding } from "../../core/finding";
import type { JsonObject } from "../../core/json";
import type { NodeObservation } from "../../nodes/observation";
import { type OpenNodes, withNodes } from "../../runs/open/nodes";
import { planEntry, seenEntry } from "../../runs/record/control-plane";
import { planSecrets } from "../../runs/record/plan-secrets";
import type { RunRecorder } from "../../runs/record/recorder";
import { podNamesOf } from "../../runs/state/control-plane-outputs";
import { expireCopies } from "../../runs/state/local-copies";
import { startObservingBackups } from "../../runs/state/newest-backup";
import type { ResourceContext } from "../resource";
import { type ControlPlanePart, declarationOf } from "./declaration";
import { noteLostPods } from "./ignored-pods";
import type { ObservationCache } from "./observation-cache";
import { noteObstacles } from "./recovery-notes";
import { plannerFor } from "./run-planner";
import { checkBeyondPlan } from "./unplanned-faults";
import { noteUndeclaredFiles } from "./unprotected";

/** A resource type, with its way to the nodes. */
export interface OpenPart {
  readonly part: ControlPlanePart;
  readonly openNodes: OpenNodes;
  readonly cache: ObservationCache;
}

export interface Observed {
  readonly controlPlane: ControlPlaneDeclaration;
  /** Includes pods whose manifest was missing in an earlier read. */
  readonly podNames: DeclaredPodNames;
  readonly observations: readonly NodeObservation[];
  /** The state that the last `up` stored in the stack, such as the highest etcd revision observed. */
  readonly floor: RecordedState;
  readonly input: PlannerInput;
  readonly plan: Plan;
  /** The faults that only `doctor`'s checks find. `causes` has them too. */
  readonly faults: readonly Finding[];
  readonly causes: readonly Finding[];
  /** The outputs that record what the owner has been told. */
  readonly told: JsonObject;
  readonly record: RunRecorder | undefined;
}

export async function observe(
  opened: OpenPart,
  inputs: JsonObject,
  context: ResourceContext,
  isToBeShown: boolean,
): Promise<Observed> {
  const { part } = opened;
  const planned = await planRepair(opened, await declarationOf(part, inputs, context), context, isToBeShown);
  const { record } = planned;
  const { faults, plan, told, otherCauses } = await checkBeyondPlan(opened, planned, planned.causes, context);
  const causes = [...faults, ...otherCauses];
  record?.add(planEntry(plan, planSecrets(part.podPath, context.isSecret), record.order, causes));
  return { ...planned, plan, faults, causes, told };
}

function planRepair(
  { part, openNodes, cache }: OpenPart,
  controlPlane: ControlPlaneDeclaration,
  context: ResourceContext,
  isToBeShown: boolean,
): Promise<Omit<Observed, "faults" | "told"> & LastPlan> {
  const isWhole = part.declares === undefined;
  return withNodes(openNodes, controlPlane, context, async ({ nodes, clock }) => {
    const record = context.openRecord(clock);
    // Read every section. Passing `sections` lets the diagnosis, the repair and the check before an all-clear reuse the ones that have
    // not changed by then. It costs a fingerprint, which a drift check of healthy nodes uses only if etcd is declared.
    const wish = record?.order.isPreviewOnly === true && controlPlane.etcd === undefined ? {} : { sections: {} };
    const observeNodes = record?.order.skipsHashes === true ? observeSkippingHashes : observeAll;
    const observeNow = () => observeNodes(withRetiredNodes(controlPlane), nodes, wish);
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
    expireCopies(controlPlane, fullPlan, observations, floor);
    const podNames = podNamesOf(controlPlane, context.recorded);
    const checked = noteObstacles(fullPlan, planner, podNames, controlPlane, context);
    const noted = noteLostPods(checked, controlPlane, context.recorded, observations);
    const shown = isWhole && !context.audience?.isHandWritten ? noteUndeclaredFiles(noted, controlPlane) : noted;
    const plan = isToBeShown ? shown : withoutChangeRefusals(shown);
    const { notes, ...backup } = await observeBackups(observations, clock.nowMs());
    record?.add({ ...seenEntry(controlPlane, observations, plan), ...backup });
    const causes = allWorded([...diagnosePlan(controlPlane, diagnosed, plan), ...notes], context.audience);
    const { history } = planner.inputFor(observed);
    return { controlPlane, podNames, observations, floor, input, history, plan, causes, record };
  });
}
