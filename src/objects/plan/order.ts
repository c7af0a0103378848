// The order in which objects are created. Everything that a workload or an operator would create again with other content comes first.

import type { ObjectIdentity } from "../identify";
import { idOf } from "../undelete/object-index";
import { type Stage, stages, type UndeleteStep } from "./undelete-plan";

const kindsByStage: Readonly<Record<Exclude<Stage, "custom">, string>> = {
  definitions: "Namespace CustomResourceDefinition",
  data: `PriorityClass RuntimeClass StorageClass VolumeAttributesClass CSIDriver IngressClass ServiceAccount ClusterRole
    ClusterRoleBinding Role RoleBinding NetworkPolicy Secret ConfigMap PersistentVolume PersistentVolumeClaim`,
  // A LimitRange may be newer than a claim or a pod that it would reject. The pods that controllers create need its defaults.
  workloads: `Service Endpoints EndpointSlice ResourceClaimTemplate ResourceClaim Pod LimitRange ControllerRevision ReplicaSet
    Deployment StatefulSet DaemonSet ReplicationController CronJob Job HorizontalPodAutoscaler PodDisruptionBudget Ingress`,
  // These can reject other objects: a webhook until its pods run, and a quota until its usage is counted.
  admission: `ResourceQuota APIService MutatingWebhookConfiguration ValidatingWebhookConfiguration MutatingAdmissionPolicy
    MutatingAdmissionPolicyBinding ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding`,
};

const places = new Map(
  Object.entries(kindsByStage).flatMap(([stage, kinds]) =>
    kinds.split(/\s+/).map((kind, rank) => [kind, { stage: stage as Stage, rank }] as const),
  ),
);

function placeOf({ group, kind }: ObjectIdentity): { readonly stage: Stage; readonly rank: number } {
  // A custom resource can have the kind of a built-in one, as Knative's Service does.
  const isBuiltIn = !group.includes(".") || /^[a-z.]+\.k8s\.io$/.test(group);
  return (isBuiltIn ? places.get(kind) : undefined) ?? { stage: "custom", rank: 0 };
}

export function stageOf(object: ObjectIdentity): Stage {
  return placeOf(object).stage;
}

/** Returns the stage in which the last of some objects is created. */
export function lastStageOf(objects: readonly ObjectIdentity[]): Stage {
  return stages.findLast((stage) => objects.some((object) => stageOf(object) === stage)) ?? "definitions";
}

export function inOrder(steps: readonly UndeleteStep[]): readonly UndeleteStep[] {
  const rankOf = (step: UndeleteStep): number =>
    step.kind === "link" && step.awaitsOwner ? places.size : placeOf(step.object).rank;
  return steps.toSorted(
    (a, b) =>
      stages.indexOf(a.stage) - stages.indexOf(b.stage) ||
      rankOf(a) - rankOf(b) ||
      Number(idOf(a.object) > idOf(b.object)) - Number(idOf(a.object) < idOf(b.object)),
  );
}
