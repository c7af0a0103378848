// The faults that a rehearsal injects at each point where a plan can be interrupted: lost nodes, disks and links, a crash or disconnect of
// the operator's machine, and a hanging step. On nodes with a simulated kubelet, the kubelet can also stop or ignore changes.

import type { ChangeStep } from "../../control-plane/step";
import type { EtcdFault } from "../../etcd/simulated/etcd-fault";
import { memberOn } from "../etcd-on-nodes";
import { describeFault, type Fault } from "../faults";
import { isFullyModelled, nodeNames, type World } from "../world";

export type InjectedFault =
  | { readonly kind: keyof typeof operatorFaultTexts }
  /** A fault in the cluster. `heal` clears it. */
  | {
      readonly kind: "fault";
      readonly fault: Fault;
      readonly heal: Fault | undefined;
      /** The fault is injected during a wait. */
      readonly isLate: boolean;
    };

/** Faults on the operator's side. A new `up` starts after each of them, except after "nothing". */
const operatorFaultTexts = {
  nothing: "no additional fault",
  "operator-killed": "the operator's machine crashes, which kills the script",
  "script-orphaned": "the operator loses the connection, and the script keeps running",
  "step-hangs": "the step hangs until it times out",
} as const;

/** The kinds of injected faults. Each can be enabled separately. */
export const injectedFaultKinds = [
  "node-lost",
  "disk-lost",
  "disk-full",
  "disk-tight",
  "link-cut",
  "node-cut-off",
  "etcd-killed",
  "data-lost",
  "kubelet-stopped",
  "kubelet-deaf",
  "manifest-removed",
  "operator-killed",
  "script-orphaned",
  "step-hangs",
] as const;
export type InjectedFaultKind = (typeof injectedFaultKinds)[number];

/** Faults that can suddenly break a quorum, or break a member that is about to start. */
const suddenKinds: readonly InjectedFaultKind[] = ["node-lost", "disk-lost", "etcd-killed", "data-lost"];

/** Faults that apply only while a script is running. */
const underWayKinds = ["script-orphaned", "step-hangs"] as const;

/** A step in progress. `done` counts the effects (actions) applied so far. It is 0 before the script has checked its preconditions. */
export interface StepInProgress {
  readonly step: ChangeStep;
  readonly done: number;
}

/** Returns every fault of these kinds for one interruption point. `under` is undefined between steps. */
export function injectableFaults(
  world: World,
  under: StepInProgress | undefined,
  kinds: readonly InjectedFaultKind[] = injectedFaultKinds,
): readonly InjectedFault[] {
  const names = nodeNames(world);
  // Just before a step starts, inject only sudden faults. A slower fault would already have been visible when the step was planned.
  if (under?.done === 0) {
    const sudden = suddenKinds.filter((kind) => kinds.includes(kind));
    return names.flatMap((name) => faultsOf(world, name, under, sudden));
  }
  const ofOperator = ["nothing", "operator-killed", ...(under === undefined ? [] : underWayKinds)] as const;
  return [
    ...ofOperator.filter((kind) => kind === "nothing" || kinds.includes(kind)).map((kind) => ({ kind })),
    ...names.flatMap((name) => faultsOf(world, name, under, kinds)),
  ];
}

function faultsOf(
  world: World,
  node: string,
  under: StepInProgress | undefined,
  kinds: readonly InjectedFaultKind[],
): readonly InjectedFault[] {
  const all = [
    ...machineFaults(node),
    ...(memberOn(world, node) === undefined ? [] : memberFaults(world, node)),
    ...(isFullyModelled(world) ? kubeletFaults(node, under) : []),
  ];
  return all
    .filter(([kind]) => kinds.includes(kind))
    .map(([, fault, heal, when]) => ({
      kind: "fault",
      fault,
      heal,
      isLate: when === "late",
    }));
}

type Row = readonly [InjectedFaultKind, Fault, (Fault | undefined)?, "late"?];

function machineFaults(node: string): readonly Row[] {
  return [
    ["node-lost", { kind: "power-lost", node }, { kind: "power-back", node }],
    [
      "link-cut",
      { kind: "unreachable", node, level: "timeout", message: "Connection timed out" },
      { kind: "reachable", node },
    ],
  ];
}

function memberFaults(world: World, node: string): readonly Row[] {
  const peers = nodeNames(world).filter((name) => name !== node);
  const on = (fault: EtcdFault): Fault => ({ kind: "member-fault", node, fault });
  const all: readonly Row[] = [
    ["disk-lost", on({ kind: "disk-lost", node })],
    ["disk-full", on({ kind: "disk-full", node }), on({ kind: "disk-freed", node })],
    ["disk-tight", on({ kind: "disk-tight", node }), on({ kind: "disk-freed", node })],
    ["node-cut-off", on({ kind: "links-cut", node, peers }), on({ kind: "links-mended", node })],
    ["etcd-killed", on({ kind: "etcd-killed", node })],
  ];
  return all.filter(([kind]) => kind !== "node-cut-off" || peers.length > 0);
}

function kubeletFaults(node: string, under: StepInProgress | undefined): readonly Row[] {
  const dataLost: Fault = { kind: "etcd-data-lost", node, state: "empty" };
  const { step } = under ?? {};
  return [
    ["data-lost", dataLost],
    ["data-lost", dataLost, undefined, "late"],
    ["kubelet-stopped", { kind: "service-stopped", node, service: "kubelet" }],
    ["kubelet-deaf", { kind: "kubelet-ignores", node, what: "changes" }],
    ["kubelet-deaf", { kind: "kubelet-ignores", node, what: "starts" }],
    ...(step?.kind === "writeManifest" && step.node === node
      ? [["manifest-removed", { kind: "manifest-removed", node, fileName: step.fileName }] as const]
      : []),
  ];
}

export function describeInjectedFault(extra: InjectedFault): string {
  if (extra.kind !== "fault") return operatorFaultTexts[extra.kind];
  return `${describeFault(extra.fault)}${extra.isLate ? ", during a wait" : ""}`;
}
