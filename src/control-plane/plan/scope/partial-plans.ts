// Narrows a plan for the Pulumi resources that declare only one pod or one service, rather than an entire control plane.

import { advice, quorate } from "../../../core/advice";
import { type NodeObservation, seen, valueIn } from "../../../nodes/observation";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { ScopeFacts } from "../facts";
import { manifestPathOf } from "../files/manifests";
import { type Hold, noHold } from "../hold";

/** Holds back the steps that are outside the resource's scope. */
// guard: hold-undeclared
export function holdUndeclared({ steps }: Plan, { declares, observations }: ScopeFacts): Hold {
  if (declares === undefined) return noHold;
  if (declares === "services")
    return { steps: steps.filter((step) => !("service" in step) && step.kind !== "archiveFile") };
  const copies = podFiles(observations);
  return { steps: steps.filter((step) => step.kind === "archiveStrayManifest" && !copies.has(step.fileName)) };
}

/** Hides the records of the changes that other resources have made. */
export function withOwnRecords(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): readonly NodeObservation[] {
  return observations.map((node) => {
    if (node.kind !== "observed" || node.files?.kind !== "seen") return node;
    const pods = Object.keys(controlPlane.nodes[node.node]?.staticPods ?? {});
    const own = pods.map((pod) => manifestPathOf({ controlPlane }, pod));
    const records = node.files.value.records?.filter(({ path }) => own.includes(path)) ?? [];
    return { ...node, files: seen({ ...node.files.value, records }) };
  });
}

/** Drops the drifts, blockers and notes outside the resource's scope. */
export function narrowReports(plan: Plan, { declares: part, observations }: ScopeFacts): Plan {
  if (part === undefined) return plan;
  if (part === "services") return narrowToServices(plan);
  const copies = podFiles(observations);
  const drifts = plan.drifts.filter((drift) => drift.kind !== "manifest-stray" || copies.has(drift.fileName));
  return { ...plan, drifts, blockers: plan.blockers.map(withoutCaConsent), notes: [] };
}

/** A resource for one pod has no input that could accept a new CA. */
function withoutCaConsent(blocker: Blocker): Blocker {
  const { reason, where, message } = blocker;
  if (reason !== "certificates-ca-replaced") return blocker;
  const nextStep = advice`put the old CA back, as ${quorate("explain", "certificates-ca-replaced")} shows; if it was replaced on purpose, renew or remove the certificates that the old CA signed`;
  return {
    reason,
    where,
    message,
    nextStep,
    nextActions: [{ kind: "fix-node", node: where, problem: "certificates" }],
  };
}

// Returns the files that define a Pod. A resource that declares a single pod handles a stray file only if the file defines a Pod, as a
// second copy of its manifest does. Other files in the manifest directory are left to the control plane resource that manages it.
function podFiles(observations: readonly NodeObservation[]): ReadonlySet<string> {
  const files = observations.flatMap((node) => (node.kind === "observed" ? (valueIn(node.manifests) ?? []) : []));
  return new Set(files.filter(({ content }) => content.kind === "pod").map(({ fileName }) => fileName));
}

// A node without static pods may have no container runtime. So an incomplete observation is a blocker only if the host information or
// the services could not be read.
function narrowToServices(plan: Plan): Plan {
  return {
    ...plan,
    drifts: plan.drifts.filter((drift) => "service" in drift),
    blockers: plan.blockers.filter(({ section }) => section === undefined || ["host", "services"].includes(section)),
    notes: [],
  };
}
