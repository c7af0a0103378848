// Builds observations of BOSH deployments for planner tests. Each starts healthy and gets the given faults.

import type { BoshDeploymentDeclaration, BoshObservation } from "../../../src/bosh/bosh-plan";
import type { BoshInstance, InstancePlacement, InstanceRef } from "../../../src/bosh/deployment";
import type { GroupQuorum, MonitProcess } from "../../../src/bosh/director-access";
import type { BoshProblem, InstanceIdentifiers } from "../../../src/bosh/problem";
import { describeProblem, offeredResolutions, type SimulatedProblemType } from "../../../src/bosh/simulated/problems";

export const deployment = "service-instance_1";

/** An instance by group and a small number. */
export function ref(group: string, number: number): InstanceRef {
  return { group, id: `00000000-0000-4000-a000-${String(number).padStart(12, "0")}` };
}

export const masters = [ref("master", 1), ref("master", 2), ref("master", 3)] as const;
export const worker = ref("worker", 4);

/** What is wrong with one instance. */
export type InstanceFault =
  | {
      readonly kind: "fails";
      readonly process?: string;
      readonly hasJobDirectory?: boolean;
      readonly isLooked?: boolean;
    }
  | { readonly kind: "silent" }
  | { readonly kind: "no-vm" }
  | { readonly kind: "gone" }
  | { readonly kind: "stopped" }
  | { readonly kind: "detached" }
  | { readonly kind: "ignored" }
  | { readonly kind: "starting" }
  | { readonly kind: "errand" }
  | { readonly kind: "disk"; readonly type: "missing_disk" | "inactive_disk" | "mount_info_mismatch" }
  /** Reported by the agent, not by a scan. */
  | { readonly kind: "unmounted" };

function vmCidOf({ group, id }: InstanceRef): string {
  return `vm-${group}-${id.slice(-2)}`;
}

/** Returns the identifiers that a director may use for an instance. */
export function identifiersOf(instance: InstanceRef): InstanceIdentifiers {
  return { instance, vmCid: vmCidOf(instance) };
}

function placement(instance: InstanceRef, trouble: InstanceFault | undefined): InstancePlacement {
  const hasVm = trouble === undefined || !["no-vm", "detached", "errand"].includes(trouble.kind);
  return {
    instance,
    // Each instance has its own zone, so that one unresponsive instance is not a zone outage.
    zone: `z${instance.id.slice(-2)}`,
    vmCid: hasVm ? vmCidOf(instance) : undefined,
    expectsVm: trouble?.kind !== "detached" && trouble?.kind !== "errand",
  };
}

function jobState(trouble: InstanceFault | undefined): string | undefined {
  switch (trouble?.kind) {
    case "fails":
      return "failing";
    case "silent":
    case "gone":
      return "unresponsive agent";
    case "stopped":
    case "starting":
      return trouble.kind === "stopped" ? "stopped" : "starting";
    case "no-vm":
    case "detached":
    case "errand":
      return undefined;
    default:
      return "running";
  }
}

function listed(instance: InstanceRef, trouble: InstanceFault | undefined): BoshInstance {
  const failing = trouble?.kind === "fails" ? (trouble.process ?? "fluentd") : undefined;
  return {
    instance,
    jobState: jobState(trouble),
    processes: (instance.group === "master" ? ["etcd", "fluentd"] : ["fluentd"]).map((name) => ({
      name,
      state: name === failing ? "unknown" : "running",
    })),
    desiredState: trouble?.kind === "stopped" || trouble?.kind === "detached" ? trouble.kind : "started",
    diskCids: [],
    isDiskMounted: trouble?.kind === "unmounted" ? false : undefined,
    fullDisks: [],
    isIgnored: trouble?.kind === "ignored",
  };
}

/** Returns a problem as the director describes it. */
export function problem(
  id: number,
  type: SimulatedProblemType,
  instance: InstanceRef,
  withoutWait = "recreate_vm_without_wait",
): BoshProblem {
  const name = `${instance.group}/${instance.id}`;
  const disk = { cid: `disk-${instance.id.slice(-2)}`, sizeMb: 1024 };
  const description = describeProblem(type, { name, index: 0, vmCid: vmCidOf(instance), disk });
  return { id, type, description, resolutions: offeredResolutions(type, withoutWait) };
}

function monitOf(trouble: Extract<InstanceFault, { kind: "fails" }>): readonly MonitProcess[] {
  const name = trouble.process ?? "fluentd";
  const hasJobDirectory = trouble.hasJobDirectory ?? true;
  const missingExecutable = hasJobDirectory ? undefined : `/var/vcap/jobs/${name}/bin/ctl`;
  return [{ name, status: "not monitored - restart pending", hasJobDirectory, missingExecutable }];
}

/** Returns a quorum in which all masters are voters, and all except `down` are healthy. */
export function quorum(
  down: readonly InstanceRef[] = [],
  overrides: Partial<Extract<GroupQuorum, { kind: "known" }>> = {},
): GroupQuorum {
  return {
    kind: "known",
    voters: masters.map((instance) => ({ instance, isHealthy: !down.includes(instance) })),
    leader: masters[0],
    hasVerifiedSnapshot: false,
    ...overrides,
  };
}

/** Returns an observation of three masters and a worker with the given faults. */
export function observe(
  troubles: ReadonlyMap<InstanceRef, InstanceFault> = new Map(),
  overrides: Partial<BoshObservation> = {},
): BoshObservation {
  const all = [...new Set([...masters, worker, ...troubles.keys()])];
  const entries = all.map((instance) => [instance, troubles.get(instance)] as const);
  const problems = entries.flatMap(([instance, trouble], index) => {
    if (trouble?.kind === "disk") return [problem(index + 1, trouble.type, instance)];
    return trouble?.kind === "gone" ? [problem(index + 1, "missing_vm", instance)] : [];
  });
  const monit = entries.flatMap(([instance, trouble]) =>
    trouble?.kind === "fails" && trouble.isLooked !== false
      ? [[`${instance.group}/${instance.id}`, { kind: "observed" as const, processes: monitOf(trouble) }] as const]
      : [],
  );
  return {
    placements: entries.map(([instance, trouble]) => placement(instance, trouble)),
    instances: entries.map(([instance, trouble]) => listed(instance, trouble)),
    notListed: undefined,
    problems,
    monit: new Map(monit),
    quorums: new Map([["master", quorum()]]),
    tasks: [],
    resurrection: { isOn: true, configs: [] },
    isPauseOurs: false,
    attempts: [],
    ...overrides,
  };
}

/** Masters form a quorum with etcd. */
export const declaration: BoshDeploymentDeclaration = {
  deployment,
  quorumGroups: [{ group: "master", hasEtcd: true }],
  mustRun: [],
  isMassRecovery: false,
};
