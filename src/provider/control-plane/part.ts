// The shared implementation of the resources ControlPlane, StaticPod and NodeService. Each converts its inputs to a control plane
// declaration. observe.ts then plans the repair, this file shows it, and repair.ts applies it.

import { isSettled } from "../../control-plane/control-plane-plan";
import { liveEtcd } from "../../control-plane/inputs/live-etcd";
import { liveInputs } from "../../control-plane/inputs/live-inputs";
import { liveCertificates } from "../../control-plane/plan/certificates";
import { plannedSteps } from "../../control-plane/plan/report/planned-steps";
import { IgnoredParts } from "../../control-plane/plan/scope/ignored-parts";
import { withSetAsideNodes } from "../../control-plane/plan/scope/set-aside";
import { isWait } from "../../control-plane/step";
import { findingsOf } from "../../control-plane/text/findings";
import { serviceOf } from "../../control-plane/text/service";
import { findingParts, renderBlocker } from "../../core/finding-text";
import { isJsonObject, type JsonObject } from "../../core/json";
import { manifestFileName } from "../../nodes/declaration";
import { briefFindings, isOutage } from "../../reports/text/brief";
import { renderFindings } from "../../reports/text/finding-list";
import { renderPlanned } from "../../reports/text/result-text";
import type { OpenNodes } from "../../runs/open/nodes";
import { planEntry, runbookEntry } from "../../runs/record/control-plane";
import { planSecrets, shownSecrets } from "../../runs/record/plan-secrets";
import { controlPlaneOutputs, problemsOf } from "../../runs/state/control-plane-outputs";
import { ConsentLog } from "../consent-log";
import { type ResourceType, resourceType } from "../resource";
import type { ControlPlanePart } from "./declaration";
import { withFileDrift } from "./file-drift";
import { keptPodNames } from "./ignored-pods";
import { logNotes } from "./log";
import { ObservationCache } from "./observation-cache";
import { type Observed, observe } from "./observe";
import { LoggedNotes } from "./recovery-notes";
import { Rehearsal } from "./rehearsal";
import { repair } from "./repair";

export function controlPlanePart(part: ControlPlanePart, openNodes: OpenNodes): ResourceType {
  const isWhole = part.declares === undefined;
  const loggedNotes = new LoggedNotes();
  const cache = new ObservationCache();
  return resourceType<Observed>({
    ...part,
    hasNodes: true,
    hasLongInputs: true,

    observe: (inputs, context, isToBeShown) => observe({ part, openNodes, cache }, inputs, context, isToBeShown),

    async logNotes(observed, context) {
      const { input, plan, podNames, record } = observed;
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
      // In an outage, the notes follow the diagnosis and the plan.
      if (reasons(observed).length === 0) {
        loggedNotes.add(notes);
        await logNotes(notes, context);
      }
      // Without drift, no plan follows.
      if (isSettled(plan)) await new ConsentLog(context, record).logUnused(input.controlPlane.accept, plan);
    },

    steps: ({ plan }) =>
      plannedSteps({
        drifts: plan.drifts,
        steps: [...plan.steps, ...(plan.laterSteps ?? [])].filter((step) => !isWait(step)),
      }),

    async logPlan({ controlPlane, observations, input, plan: unguarded, causes, record }, context) {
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
      const findings = findingsOf(secrets.mask({ ...plan, notes: loggedNotes.missingFromLog(plan.notes) }), causes);
      const isBrief = isOutage({ findings, blockers: [] });
      const listed = isBrief ? briefFindings(findings) : findings;
      const faults = listed.filter(({ severity }) => severity === "fault");
      const isAsked = isWhole && (isBrief || plan.blockers.length > 0);
      const service = isAsked ? serviceOf(controlPlane, observations, plan) : undefined;
      const lines = [
        ...(service === undefined ? [] : [service.summary]),
        ...renderFindings(faults),
        ...renderPlanned(plannedSteps(plan)),
      ];
      if (lines.length > 0) await context.log("info", lines.join("\n"));
      await new ConsentLog(context, record).logLastPlan(controlPlane.accept, plan);
      if (context.awaitsMachines === true) return;
      await logNotes(
        listed.filter((finding) => !faults.includes(finding)),
        context,
      );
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

    outputs,
    expectedOutputs: (inputs, observed) =>
      outputs(inputs, { ...observed, podNames: keptPodNames(observed.controlPlane, observed.podNames) }),
    reasons,

    converge(inputs, context) {
      cache.clear();
      return repair({ part, openNodes, cache }, inputs, context);
    },
  });
}

function outputs(inputs: JsonObject, observed: Observed): JsonObject {
  return { ...controlPlaneOutputs(inputs, observed), ...observed.told };
}

function reasons({ controlPlane, plan, faults }: Observed): readonly string[] {
  return [...faults.map((fault) => findingParts(fault).summary), ...problemsOf(controlPlane, plan)];
}
