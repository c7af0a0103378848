// The resource quorate:index:NodeService: one systemd unit or monit process on one node, outside a declared control plane.

import { z } from "zod";
import { controlPlaneSchema } from "../control-plane/declaration";
import { objectAt, stringsAt } from "../core/json";
import { knownFields } from "../core/known-fields";
import { isCoveredBy } from "../core/property-path";
import { accessSchema, isKubelet, serviceSchema } from "../nodes/declaration";
import { objectName, serviceName } from "../nodes/names";
import { isEtcdService } from "../nodes/plan/steps";
import type { OpenNodes } from "../runs/open/nodes";
import { controlPlanePart } from "./control-plane/part";
import type { ResourceType } from "./resource";

export const nodeServiceSchema = z
  .strictObject({
    node: objectName.describe("The node's name."),
    access: accessSchema.describe("How to connect to the node."),
    service: serviceName.describe(
      "The name of the unit or process. The kubelet and etcd are not allowed here; declare them in a ControlPlane.",
    ),
    ...serviceSchema.shape,
    accept: controlPlaneSchema.shape.accept,
    ignoreChanges: controlPlaneSchema.shape.ignoreChanges,
  })
  .superRefine((inputs, context) => {
    if (!isKubelet(inputs.service) && !isEtcdService(inputs.service)) return;
    context.addIssue({
      code: "custom",
      path: ["service"],
      message: `${inputs.service} may start an etcd member, and repairing a member needs the whole cluster; declare it in a ControlPlane`,
    });
  });

export function nodeServiceResource(openNodes: OpenNodes): ResourceType {
  return controlPlanePart(
    {
      name: "NodeService",
      schema: nodeServiceSchema,
      declaredInputs: (inputs) => ({ ...inputs, state: "running" }),
      toControlPlane({ node, access, service, accept, ignoreChanges, ...rest }) {
        const nodes = { [String(node)]: { access: access ?? null, services: { [String(service)]: rest } } };
        const isIgnored = isCoveredBy(stringsAt(ignoreChanges) ?? [], ["state"]);
        return { nodes, ...knownFields({ accept }), ...(isIgnored && { ignoreChanges: ["nodes.*.services"] }) };
      },
      fromControlPlane: (inputs, controlPlane) => ({
        ...inputs,
        ...objectAt(controlPlane, "nodes", String(inputs.node), "services", String(inputs.service)),
      }),
      declares: "services",
      podPath: () => "",
    },
    openNodes,
  );
}
