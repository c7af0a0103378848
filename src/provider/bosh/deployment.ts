// The resource quorate:index:BoshDeployment. Repairs the instances of one deployment, least disruptive remedy first. Problems are read
// from the director, from monit on each instance and from etcd on the masters. Each problem is shown at its own property path.

import { randomUUID } from "node:crypto";
import { completedBoshSteps } from "../../bosh/attempt";
import type { BoshDeploymentDeclaration, BoshObservation, BoshPlan } from "../../bosh/bosh-plan";
import { failingProcesses } from "../../bosh/condition";
import { observeBosh } from "../../bosh/converge/observe";
import { type BoshConvergeOptions, convergeBosh } from "../../bosh/converge/round";
import { instanceName } from "../../bosh/deployment";
import { thisHolder } from "../../bosh/director/pause-holder";
import { planBoshDeployment, revivedInstances } from "../../bosh/plan/deployment";
import { forecastEscalations } from "../../bosh/plan/escalation";
import { renderBoshPlan, renderBoshStepLine, renderDeferred, renderOutlook } from "../../bosh/text/plan-text";
import { type Audience, advice, allWorded, quorate } from "../../core/advice";
import { type RiskOutcome, withAcceptedIds } from "../../core/consent/ids";
import { renderBlocker } from "../../core/finding-text";
import type { JsonObject } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { diffProperties } from "../../core/property-diff";
import type { OpenBosh } from "../../runs/open/bosh";
import { boshEventEntry, boshPlanEntry, boshSeenEntry } from "../../runs/record/bosh";
import { repairOutcome } from "../../runs/record/outcome";
import type { RunRecorder } from "../../runs/record/recorder";
import { boshDeploymentSchema, parseBosh } from "../../runs/state/bosh-declaration";
import { boshProblems, statusOf, troublesOf, withTroubledNames } from "../../runs/state/bosh-troubles";
import { unknownSentinel } from "../../wire/signatures";
import { ConsentLog } from "../consent-log";
import { failureReasons, isNew, type ResourceContext, type ResourceType, resourceType } from "../resource";
import { type Handover, Masters } from "./masters";
import { boshProgress } from "./progress";

interface Observed {
  readonly declaration: BoshDeploymentDeclaration;
  readonly observation: BoshObservation;
  readonly plan: BoshPlan;
  /** One message for each temporary ssh user that a killed run left on an instance. */
  readonly leftUsers: readonly string[];
  readonly record: RunRecorder | undefined;
  /** The outputs in the stack's state. Only these outputs record the steps of the last repair and the name of the last recovered outage. */
  readonly recorded: JsonObject;
}

export function boshDeploymentResource(openBosh: OpenBosh, masters = new Masters()): ResourceType {
  const type = resourceType<Observed>({
    name: "BoshDeployment",
    schema: boshDeploymentSchema,
    diff: (recorded, news) => diffProperties(recorded, withTroubledNames(news, recorded)),

    async observe(inputs, context) {
      const { recorded } = context;
      const { declaration, access } = declaredFor(inputs, context);
      const opened = await openBosh(access);
      const record = context.openRecord(opened.clock);
      const observation = await observeBosh(declaration, opened.reach);
      const plan = wordedPlan(planBoshDeployment(declaration, observation), context.audience);
      record?.add(boshSeenEntry(plan));
      record?.add(boshPlanEntry(declaration.deployment, plan));
      return { declaration, observation, plan, leftUsers: opened.leftUsers(), record, recorded };
    },

    async logNotes({ declaration, leftUsers, plan, record }, context) {
      // Without drift, no plan follows.
      if (plan.drifts.length === 0) await new ConsentLog(context, record).logUnused(declaration.accept, risksOf(plan));
      await context.log("warning", ...leftUsers);
      // In an outage, the notes follow the plan.
      if (record === undefined && boshProblems(plan).length === 0)
        await context.log("info", ...plan.notes.map(({ cause }) => cause));
    },

    async logPlan({ declaration, observation, plan, leftUsers, record }, context) {
      if (isNew(context)) await context.log("warning", ...leftUsers);
      for (const name of revivedInstances(plan)) masters.revived.add(name);
      const shown = isNew(context) || boshProblems(plan).length > 0 ? plan : { ...plan, notes: [] };
      const prospects = forecastEscalations(declaration, observation, plan);
      if (record !== undefined) {
        const outlook = renderOutlook(prospects, plan);
        if (outlook.length > 0) await context.log("info", outlook.join("\n"));
        return;
      }
      const text = renderBoshPlan(shown, prospects);
      if (text !== "") await context.log("info", text);
      await new ConsentLog(context, record).logLastPlan(declaration.accept, risksOf(plan));
      await context.log("error", ...plan.blockers.map((blocker) => renderBlocker(blocker)));
      await context.log("warning", ...plan.putOff.map((blocker) => renderDeferred(blocker)));
    },

    steps: ({ declaration, plan }) =>
      boshPlanEntry(declaration.deployment, plan).plan.filter((step) => step.command !== undefined),
    liveInputs: withTroubles,
    outputs: outputsOf,
    expectedOutputs: (inputs, observed) => ({
      ...outputsOf(inputs, observed),
      ...(observed.plan.steps.length + observed.plan.putOff.length > 0 ? { repairs: unknownSentinel } : {}),
    }),
    reasons: ({ plan }) => boshProblems(plan),

    converge: (inputs, context) => repair(inputs, context),
  });

  /** `earlier` is the part of this run that came before the repair of etcd. Nothing can be put off after that. */
  async function repair(inputs: JsonObject, context: ResourceContext, earlier?: BoshConvergeOptions["earlier"]) {
    const { recorded } = context;
    const { declaration, access, outage } = declaredFor(inputs, context);
    const opened = await openBosh(access, (note) => void context.log("info", note));
    await context.log("info", ...(await opened.removeLeftUsers()));
    const record = context.openRecord(opened.clock);
    const { onEvent, ...progress } = boshProgress(context);
    const consentLog = new ConsentLog(context, record);
    let hasChanged = false;
    try {
      const result = await convergeBosh({
        ...opened.reach,
        ...progress,
        ...knownFields({ earlier }),
        clock: opened.clock,
        declaration,
        planner: planBoshDeployment,
        holder: thisHolder,
        isCancelled: context.isCancelled,
        onEvent: (event) => {
          hasChanged ||= event.kind === "step-started";
          record?.add(boshEventEntry(event));
          if (event.kind === "planned") void consentLog.logAccepted(event.plan);
          onEvent(event);
        },
      });
      const { observation } = result;
      const plan = wordedPlan(earlier === undefined ? result.plan : afterEtcd(result.plan), context.audience);
      await consentLog.logLastPlan(declaration.accept, risksOf(plan));
      if (isNew(context) && earlier === undefined) await context.log("info", ...plan.notes.map(({ cause }) => cause));
      const entry = boshPlanEntry(declaration.deployment, plan);
      const outcome = repairOutcome({ ...result, plan }, entry);
      record?.add({ ...entry, ...outcome });
      const { reasons } = outcome;
      const handover = plan.putOff.length > 0 && reasons.length === 0 ? randomUUID() : undefined;
      if (handover !== undefined) {
        const finish = () =>
          repair(inputs, context, result).catch((error) => ({ reasons: failureReasons(error), hasChanged: false }));
        masters.handOver(declaration.deployment, { id: handover, brokenJobs: brokenJobsOf(plan), finish });
      }
      const later = handover === undefined ? [] : [`finish the repair once etcd is repaired (${handover})`];
      const repairs = [...completedBoshSteps(result.attempts).map(renderBoshStepLine), ...later];
      const done = {
        ...recorded,
        ...(repairs.length > 0 ? { repairs } : {}),
        ...(result.isOutageOver && outage !== undefined ? { recoveredOutage: outage } : {}),
      };
      const live = withTroubles(inputs, { declaration, observation, plan });
      const outputs = { ...outputsOf(live, { plan, recorded: done }), ...knownFields({ handover }) };
      return { inputs: live, outputs, reasons, hasChanged };
    } catch (error) {
      // The Pulumi engine treats a thrown error as "nothing was changed", so throw only if no step has started.
      if (!hasChanged) throw error;
      return { inputs, outputs: { ...recorded, ...inputs }, reasons: failureReasons(error), hasChanged };
    }
  }

  return {
    ...type,
    preview: (inputs, context) => type.preview(inputs, masters.withNodeNames(context)),
    read: (inputs, context) => type.read(inputs, masters.withNodeNames(context)),
    converge: (inputs, context) => type.converge(inputs, masters.withNodeNames(context)),
  };
}

/** What still waits for etcd is refused. The ControlPlane has said why it could not repair etcd. */
function afterEtcd(plan: BoshPlan): BoshPlan {
  const nextStep = advice`follow the next step for etcd, then run ${quorate("up")} again`;
  const refused = plan.putOff.map((blocker) =>
    blocker.reason === "etcd-not-running" ? { ...blocker, nextStep } : blocker,
  );
  return { ...plan, blockers: [...plan.blockers, ...refused], putOff: [] };
}

function brokenJobsOf({ drifts }: BoshPlan): Handover["brokenJobs"] {
  return new Map(
    drifts.map(({ instance, condition }) => [
      instanceName(instance),
      failingProcesses(condition).flatMap(({ name, obstacle }) => (obstacle === undefined ? [] : [name])),
    ]),
  );
}

function declaredFor(inputs: JsonObject, { recorded, accept }: ResourceContext): ReturnType<typeof parseBosh> {
  const declared = parseBosh(inputs, recoveredOutage(recorded));
  return { ...declared, declaration: withAcceptedIds(declared.declaration, accept) };
}

function risksOf({ blockers, putOff, accepted }: BoshPlan): RiskOutcome {
  return { blockers: [...blockers, ...putOff], accepted };
}

function withTroubles(
  inputs: JsonObject,
  { declaration, observation, plan }: Pick<Observed, "declaration" | "observation" | "plan">,
): JsonObject {
  return { ...inputs, troubles: troublesOf(declaration, observation, plan) };
}

function outputsOf(inputs: JsonObject, { plan, recorded }: Pick<Observed, "plan" | "recorded">): JsonObject {
  const outage = recoveredOutage(recorded);
  return {
    ...inputs,
    status: statusOf(plan),
    putOff: plan.putOff.map((blocker) => renderDeferred(blocker)),
    repairs: recorded.repairs ?? [],
    ...(outage === undefined ? {} : { recoveredOutage: outage }),
  };
}

function recoveredOutage({ recoveredOutage: outage }: JsonObject): string | undefined {
  return typeof outage === "string" ? outage : undefined;
}

function wordedPlan(plan: BoshPlan, audience: Audience | undefined): BoshPlan {
  return { ...plan, blockers: allWorded(plan.blockers, audience), putOff: allWorded(plan.putOff, audience) };
}
