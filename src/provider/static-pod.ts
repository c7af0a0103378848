// The resource quorate:index:StaticPod: one manifest on one node, outside a declared control plane (kube-vip, haproxy).

import { z } from "zod";
import { controlPlaneSchema } from "../control-plane/declaration";
import { alignInputs } from "../control-plane/inputs/live-inputs";
import { type CheckedInputs, checkInputs } from "../core/check-inputs";
import { type JsonObject, type JsonValue, objectAt, stringsAt } from "../core/json";
import { knownFields } from "../core/known-fields";
import { isCoveredBy, isValidPath } from "../core/property-path";
import { accessSchema, nodeSchema, podSchema } from "../nodes/declaration";
import { isEtcdPod } from "../nodes/etcd/pod";
import { objectName } from "../nodes/names";
import { diffPods } from "../nodes/plan/pod-diff";
import type { OpenNodes } from "../runs/open/nodes";
import { podControlPlane } from "../runs/state/pod-control-plane";
import { controlPlanePart } from "./control-plane/part";
import type { ResourceType } from "./resource";

export const staticPodSchema = z
  .strictObject({
    node: objectName.describe("The node name that the kubelet uses."),
    access: accessSchema.describe("How to connect to the node."),
    pod: podSchema.describe(
      "The Pod. Its name is used as the manifest's file name. A Pod that runs etcd is not allowed.",
    ),
    accept: controlPlaneSchema.shape.accept,
    revertWorkingChanges: controlPlaneSchema.shape.revertWorkingChanges,
    ignoreChanges: controlPlaneSchema.shape.ignoreChanges,
    manifestOwner: nodeSchema.shape.manifestOwner,
    manifestDirectory: controlPlaneSchema.shape.manifestDirectory,
    archiveDirectory: controlPlaneSchema.shape.archiveDirectory,
    containerStartTimeoutSeconds: controlPlaneSchema.shape.containerStartTimeoutSeconds,
  })
  .superRefine((inputs, context) => {
    if (!isEtcdPod(inputs.pod)) return;
    context.addIssue({
      code: "custom",
      path: ["pod"],
      message: "runs etcd, and repairing an etcd member needs the whole cluster; declare it in a ControlPlane",
    });
  });

export function staticPodResource(openNodes: OpenNodes): ResourceType {
  const type = controlPlanePart(
    {
      name: "StaticPod",
      schema: staticPodSchema,
      diff(recorded, news) {
        const { observed, desired } = alignInputs(podControlPlane(recorded), podControlPlane(news));
        const aligned = (inputs: JsonObject, controlPlane: JsonObject): JsonObject => ({
          ...inputs,
          pod: podOf(nodeOf(inputs, controlPlane)) ?? inputs.pod ?? null,
        });
        return diffPods(aligned(recorded, observed), aligned(news, desired));
      },
      toControlPlane: podControlPlane,
      fromControlPlane(inputs, controlPlane) {
        const node = nodeOf(inputs, controlPlane);
        const { pod: _recorded, ...rest } = inputs;
        return { ...rest, ...knownFields({ pod: podOf(node), manifestOwner: node.manifestOwner }) };
      },
      declares: "pod",
      podPath: () => "pod",
    },
    openNodes,
  );
  return { ...type, check: (inputs) => (hasIgnoredGap(inputs) ? checkWithoutPod(inputs) : type.check(inputs)) };
}

/** The engine passes the live value of an ignored `pod`. If the manifest is missing or unusable, that is not a Pod. */
function hasIgnoredGap(inputs: JsonObject): boolean {
  const paths = (stringsAt(inputs, "ignoreChanges") ?? []).filter(isValidPath);
  return isCoveredBy(paths, ["pod", "*"]) && !podSchema.safeParse(inputs.pod).success;
}

function checkWithoutPod(inputs: JsonObject): CheckedInputs {
  return checkInputs(z.strictObject({ ...staticPodSchema.shape, pod: z.unknown().optional() }), inputs);
}

function nodeOf(inputs: JsonObject, controlPlane: JsonObject): JsonObject {
  return objectAt(controlPlane, "nodes", String(inputs.node));
}

function podOf(node: JsonObject): JsonValue | undefined {
  return Object.values(objectAt(node, "staticPods"))[0];
}
