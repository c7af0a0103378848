// Narrows a plan for the resources that declare one pod or one service outside a control plane.

import { type NodeObservation, valueIn } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";

/** What such a resource declares. */
export type DeclaredPart = "pod" | "services";

/** Leaves out of the plan what the resource does not declare. Undefined: it declares the whole control plane. */
export function narrowPlan(plan: Plan, part: DeclaredPart | undefined, observations: readonly NodeObservation[]): Plan {
  if (part === undefined) return plan;
  return part === "pod" ? singlePodPlan(plan, observations) : servicesPlan(plan);
}

// Other files in the directory are left to the control plane that is declared there, except a second copy of this pod.
function singlePodPlan(plan: Plan, observations: readonly NodeObservation[]): Plan {
  const files = observations.flatMap((one) => (one.kind === "observed" ? (valueIn(one.manifests) ?? []) : []));
  const copies = new Set(files.filter(({ content }) => content.kind === "pod").map(({ fileName }) => fileName));
  return {
    ...plan,
    drifts: plan.drifts.filter((drift) => drift.kind !== "manifest-stray" || copies.has(drift.fileName)),
    steps: plan.steps.filter((step) => step.kind !== "archiveStrayManifest" || copies.has(step.fileName)),
    notes: [],
  };
}

// A node without static pods may have no container runtime: only what is unknown of its services is a blocker here.
function servicesPlan(plan: Plan): Plan {
  return {
    ...plan,
    drifts: plan.drifts.filter((drift) => drift.kind === "service-not-running"),
    steps: plan.steps.filter((step) => "service" in step),
    blockers: plan.blockers.filter(({ section }) => section === undefined || ["host", "services"].includes(section)),
    notes: [],
  };
}
