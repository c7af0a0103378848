// Generates random faults for a control plane, converges it, and runs the invariant checkers.

import * as fc from "fast-check";
import { isSettled } from "../../src/control-plane/control-plane-plan";
import { type ConvergeResult, converge, type MakePlan, observeAll } from "../../src/control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../src/control-plane/declaration";
import { planControlPlane } from "../../src/control-plane/plan/propose/control-plane";
import {
  advance,
  type Fault,
  injectFault,
  memoryWorld,
  OperatorKilled,
  simulatedClock,
  simulatedNodes,
  type World,
  type WorldHolder,
} from "../../src/simulator";
import { checkRun } from "../../src/simulator/checkers/repair";
import type { Violation } from "../../src/simulator/checkers/violation";
import { kubeadmDeclaration, kubeadmWorld } from "../simulator/worlds";

/** The size of a control plane, its faults and their timing. */
export interface Trouble {
  readonly size: number;
  readonly faults: readonly Fault[];
  /** Between the faults, and between the last one and the converge. */
  readonly seconds: number;
}

const pods = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
const fileName = fc.constantFrom(...pods.map((pod) => `${pod}.yaml`));
const content = fc.constantFrom(
  { kind: "empty" } as const,
  { kind: "not-yaml", reason: "bad indentation" } as const,
  { kind: "not-a-pod", reason: "it is a ConfigMap" } as const,
);
const service = fc.constantFrom("kubelet", "containerd");

/** File and service faults on one node that a converge can repair. */
export const repairable = (node: string): fc.Arbitrary<Fault> =>
  fc.oneof(
    fileName.map((file): Fault => ({ kind: "manifest-removed", node, fileName: file })),
    fileName.map(
      (file): Fault => ({
        kind: "manifest-edited",
        node,
        fileName: file,
        from: "/etc/kubernetes/pki",
        to: "/etc/kubernetes/WRONG",
      }),
    ),
    fileName.map(
      (file): Fault => ({
        kind: "manifest-set",
        node,
        fileName: file,
        path: ["spec", "containers", 0, "command", 0],
        value: "typo",
      }),
    ),
    fileName.map(
      (file): Fault => ({ kind: "manifest-set", node, fileName: file, path: ["spec", "hostPID"], value: true }),
    ),
    fc
      .tuple(fileName, content)
      .map(([file, value]): Fault => ({ kind: "manifest-content", node, fileName: file, content: value })),
    fileName.map((file): Fault => ({ kind: "manifest-owned", node, fileName: file, owner: "nobody:nogroup" })),
    fileName.map((file): Fault => ({ kind: "manifest-copied", node, fileName: file, to: `${file}.bak` })),
    service.map((name): Fault => ({ kind: "service-stopped", node, service: name })),
    service.map((name): Fault => ({ kind: "service-paused", node, service: name })),
    service.map((name): Fault => ({ kind: "service-disabled", node, service: name })),
    fc
      .constantFrom<"changes" | "starts">("changes", "starts")
      .map((what): Fault => ({ kind: "kubelet-ignores", node, what })),
    fc.integer({ min: 0, max: 7200 }).map((seconds): Fault => ({ kind: "clock-skewed", node, seconds })),
    fc.constant<Fault>({ kind: "staged-file-left", node, path: "/etc/kubernetes/.quorate-staged.kube-scheduler.yaml" }),
  );

/** Any fault on one node, including faults that no step can repair. */
export const anyFault = (node: string): fc.Arbitrary<Fault> =>
  fc.oneof(
    { weight: 6, arbitrary: repairable(node) },
    { weight: 1, arbitrary: fc.constantFrom<Fault>({ kind: "power-lost", node }, { kind: "power-back", node }) },
    {
      weight: 1,
      arbitrary: fc.constant<Fault>({ kind: "unreachable", node, level: "timeout", message: "Connection timed out" }),
    },
    {
      weight: 1,
      arbitrary: fc
        .constantFrom<"empty" | "missing">("empty", "missing")
        .map((state): Fault => ({ kind: "etcd-data-lost", node, state })),
    },
    {
      weight: 1,
      arbitrary: service.map(
        (name): Fault => ({ kind: "service-broken", node, service: name, message: "status=203/EXEC" }),
      ),
    },
    {
      weight: 1,
      arbitrary: fc
        .constantFrom(
          "host" as const,
          "manifests" as const,
          "containers" as const,
          "services" as const,
          "etcdData" as const,
        )
        .map((section): Fault => ({ kind: "section-unseen", node, section, reason: "no answer within 5 s" })),
    },
    {
      weight: 1,
      arbitrary: fc.constant<Fault>({ kind: "image-missing", node, image: "registry.k8s.io/kube-scheduler:v1.33.0" }),
    },
    {
      weight: 1,
      arbitrary: fc.constant<Fault>({ kind: "file-removed", node, path: "/etc/kubernetes/scheduler.conf" }),
    },
    {
      weight: 1,
      arbitrary: fc.constant<Fault>({ kind: "locked", node, holder: "kim", host: "jump-1", seconds: 3600 }),
    },
  );

/** An interruption during one of the next steps on a node. */
export const anyInterruption = (node: string): fc.Arbitrary<Fault> =>
  fc
    .record({
      how: fc.constantFrom("kill-operator" as const, "cut-link" as const, "lose-power" as const),
      afterEffects: fc.integer({ min: 0, max: 3 }),
      script: fc.constantFrom("dies" as const, "goes-on" as const),
      skip: fc.integer({ min: 0, max: 4 }),
    })
    .map((fields): Fault => ({ kind: "interruption", node, ...fields }));

/** Generates a control plane with one to six faults. */
export function trouble(
  faultOf: (node: string) => fc.Arbitrary<Fault>,
  sizes: { readonly min: number; readonly max: number },
): fc.Arbitrary<Trouble> {
  return fc.integer(sizes).chain((size) => {
    const nodes = Array.from({ length: size }, (_, index) => `cp-${index}`);
    const faults = fc.constantFrom(...nodes).chain(faultOf);
    return fc.record({
      size: fc.constant(size),
      faults: fc.array(faults, { minLength: 1, maxLength: 6 }),
      seconds: fc.constantFrom(0, 3, 40, 400),
    });
  });
}

/** Returns a simulated world with the faults injected. */
export function troubled({ size, faults, seconds }: Trouble): World {
  return faults.reduce((world, fault) => advance(injectFault(world, fault), seconds), kubeadmWorld(size));
}

/** Converges once. Returns undefined if the operator's process was killed. */
export async function convergeOnce(
  holder: WorldHolder,
  controlPlane: ControlPlaneDeclaration,
  planner: MakePlan = planControlPlane,
): Promise<ConvergeResult | undefined> {
  try {
    const nodes = simulatedNodes(holder, { controlPlane });
    return await converge({ controlPlane, nodes, clock: simulatedClock(holder), planner });
  } catch (error) {
    if (error instanceof OperatorKilled) return undefined;
    throw error;
  }
}

/** Injects the faults, converges twice, and returns the checkers' violations and the first result. */
export async function runInTrouble(
  given: Trouble,
  planner: MakePlan = planControlPlane,
): Promise<{ readonly violations: readonly Violation[]; readonly result: ConvergeResult; readonly after: World }> {
  const controlPlane = kubeadmDeclaration(given.size);
  const before = troubled(given);
  const holder = memoryWorld(before);
  const result = await convergeOnce(holder, controlPlane, planner);
  const after = holder.read();
  const second = await convergeOnce(holder, controlPlane, planner);
  if (result === undefined || second === undefined) throw new Error("the operator was killed unexpectedly");
  const control = advance(before, (holder.read().timeMs - before.timeMs) / 1000);
  return { violations: checkRun({ controlPlane, before, after, control, result, second }), result, after };
}

/** Converges three times, ten minutes apart, and returns the remaining drifts, blockers and problems. */
export async function repairCompletely(
  holder: WorldHolder,
  size: number,
  excused: readonly string[] = [],
): Promise<readonly string[]> {
  const controlPlane = kubeadmDeclaration(size);
  for (let round = 0; round < 3; round += 1) {
    await convergeOnce(holder, controlPlane);
    await simulatedClock(holder).sleep(600_000);
  }
  const plan = planControlPlane(controlPlane, await observeAll(controlPlane, simulatedNodes(holder, { controlPlane })));
  const isOurs = ({ node }: { readonly node: string }) => !excused.includes(node);
  if (isSettled(plan)) return [];
  return [
    ...plan.drifts.filter(isOurs).map((drift) => `${drift.node}: ${JSON.stringify(drift)}`),
    ...plan.blockers.filter(({ where }) => !excused.includes(where)).map(({ message }) => message),
    ...plan.problems.filter(({ where }) => !excused.includes(where)).map(({ cause }) => cause),
  ];
}
