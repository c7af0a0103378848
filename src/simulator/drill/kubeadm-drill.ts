// Drills for a kubeadm control plane: broken manifests, stopped services and powered-off nodes.

import { z } from "zod";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../control-plane/declaration";
import { worldNodes } from "../../etcd/world/etcd-world";
import { votersWithIntactData } from "../checkers/truth";
import { createWorld, type KubeadmNode, kubeadmTopology } from "../create-world";
import { kubeadmNodes } from "../pod-directory";
import type { Subject } from "../rehearsal/subject";
import { kubeadmTopologySchema } from "../scenario";
import type { World } from "../world";
import { ControlPlaneEnvironment } from "./control-plane-environment";
import { Drill } from "./drill";
import { drillsOf } from "./kinds";
import { checkNames, drillSchemaOf, modelParameter, type ParameterTable } from "./parts";

const node = z.string().min(1);
const onFile = { node, fileName: z.string().min(1).describe("A file name in the manifest directory.") };
const onService = { node, service: z.string().min(1) };

export const kubeadmFaultSchema = z.discriminatedUnion("kind", [
  z.strictObject({
    kind: z.literal("manifest-set"),
    ...onFile,
    path: z.array(z.union([z.string(), z.number().int().min(0)])).min(1),
    value: z.union([z.string(), z.number(), z.boolean()]),
  }),
  z.strictObject({ kind: z.literal("manifest-edited"), ...onFile, from: z.string().min(1), to: z.string() }),
  z.strictObject({ kind: z.literal("manifest-removed"), ...onFile }),
  z.strictObject({ kind: z.literal("service-stopped"), ...onService }),
  z.strictObject({
    kind: z.literal("kubelet-ignores"),
    node,
    what: z.enum(["changes", "starts"]).describe("What the kubelet ignores until it is restarted."),
  }),
  z.strictObject({ kind: z.literal("certificates-expired"), node }),
  z.strictObject({ kind: z.literal("node-made-anew"), node }),
  z.strictObject({
    kind: z.literal("address-changed"),
    node,
    address: z.string().min(1).describe("The new address. The stack declares it from then on."),
  }),
  z.strictObject({ kind: z.literal("power-lost"), node }),
  z.strictObject({ kind: z.literal("power-back"), node }),
]);

const actionSchema = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("quorate-up") }),
  z.strictObject({ kind: z.literal("restart-service"), ...onService }),
]);

/** A kubeadm drill. An action with `after` but no `plus` is delayed by the `reaction` parameter. */
export const kubeadmDrillSchema = drillSchemaOf(kubeadmTopologySchema, kubeadmFaultSchema, actionSchema, [
  "api",
  "scheduling",
  "controllers",
  "redundancy",
]);
type KubeadmDrill = Readonly<z.infer<typeof kubeadmDrillSchema>>;

/** The model parameters that a user can change. The kubelet's intervals are fixed, because they come from the kubelet's source code. */
const table = {
  reaction: modelParameter(180, "time from an event until the operator acts on it", "assumed"),
  containerStart: modelParameter(
    90,
    "timeout for a pod to start (containerStartTimeoutSeconds in the declaration)",
    "quorate's default",
  ),
  poll: modelParameter(2, "polling interval while quorate waits", "quorate's default"),
} satisfies ParameterTable;

export const kubeadmDrills = drillsOf({
  what: "kubeadm",
  schema: kubeadmDrillSchema,
  table,
  wholeServices: ["redundancy"],
  designs: {
    masters: (topology) =>
      [1, 3].map((nodes) => [`${nodes} ${nodes === 1 ? "master" : "masters"}`, { ...topology, nodes }]),
  },
  open: (scenario, parameters, setting) => {
    const { subject, world } = healthyKubeadmNodes(scenario, parameters.containerStart, setting.seed);
    const scene = new ControlPlaneEnvironment(subject, world, {
      pollSeconds: parameters.poll,
      parameters: ["containerStart", "poll"],
      behind: Object.keys(table),
      lostWrites: ({ etcd }, { writes }) => {
        const [intact, members] =
          etcd === undefined ? [0, 0] : [votersWithIntactData(etcd).length, worldNodes(etcd).length];
        const dataState = `${intact} of ${members} members have intact data`;
        const detail = `the API server acknowledged ${writes} writes, one per second; ${dataState}`;
        return { lost: intact > members / 2 ? 0 : writes, detail };
      },
      renderStep: setting.renderStep,
    });
    // The operator needs time to react to an event, unless the scenario sets its own delay.
    const operator = scenario.operator.map((act) =>
      act.after === undefined || act.plus !== undefined ? act : { ...act, plus: `${Math.round(parameters.reaction)}s` },
    );
    return new Drill({ ...scenario, operator }, scene, setting);
  },
});

/** Returns a drill's healthy nodes and their declaration. @throws RecoveryError "input" if the drill names an unknown node. */
export function healthyKubeadmNodes(
  scenario: KubeadmDrill,
  containerStart: number = table.containerStart.value,
  seed = scenario.seed,
): { readonly subject: Subject; readonly world: World } {
  const nodes = kubeadmNodes(scenario.topology.nodes);
  const names = nodes.map(({ name }) => name);
  checkNames(
    scenario,
    (act) =>
      act.node === undefined || names.some((name) => name === act.node) ? [] : [["node", `node ${act.node} not found`]],
    `use one of these nodes: ${names.join(", ")}`,
  );
  return {
    subject: {
      controlPlane: declarationOf(nodes, { containerStart, declaresEtcd: scenario.topology.declaresEtcd }),
      lastRevision: undefined,
    },
    world: createWorld(kubeadmTopology(nodes), seed),
  };
}

/** Returns the declaration that a Pulumi program would make for these nodes. `containerStart` is in seconds. */
export function declarationOf(
  wanted: readonly KubeadmNode[],
  { containerStart = table.containerStart.value, declaresEtcd = false } = {},
): ControlPlaneDeclaration {
  const members = wanted.map(({ name, address }) => [
    name,
    { name, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` },
  ]);
  const nodes = wanted.map(({ name, pods }) => [
    name,
    {
      access: { kind: "simulated", world: "drill" },
      staticPods: Object.fromEntries(pods.map((pod) => [(pod.metadata as { name: string }).name, pod])),
      services: { kubelet: {}, containerd: {} },
    },
  ]);
  return controlPlaneSchema.parse({
    nodes: Object.fromEntries(nodes),
    certificates: {},
    ...(declaresEtcd ? { etcd: { runner: { kind: "static-pod" }, members: Object.fromEntries(members) } } : {}),
    containerStartTimeoutSeconds: Math.ceil(containerStart),
  });
}
