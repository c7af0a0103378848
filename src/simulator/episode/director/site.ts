// Builds the deployment of a BOSH episode, and injects its events.

import type { BoshDeploymentDeclaration } from "../../../bosh/bosh-plan";
import { cfDeployment, pksDeployment } from "../../../bosh/simulated/scenarios";
import { cutZonePower, restoreZonePower, type SimulatedInstance } from "../../../bosh/simulated/world";
import { createDirectorWorld, type DirectorWorld, directorParameters, findInstance } from "../../drill/director/site";
import { chooseParameters } from "../../drill/parts";
import type { DirectorEpisode, DirectorEvent } from "./script";

export interface EpisodeSite extends DirectorWorld {
  readonly declaration: BoshDeploymentDeclaration;
  readonly members: readonly SimulatedInstance[];
  /** The process that holds a member's vote. */
  readonly voter: "etcd" | "galera-init";
}

export function openSite({ name, topology, declares, massRecovery }: DirectorEpisode): EpisodeSite {
  const isPks = topology.kind === "pks";
  const mysql = topology.members === 1 ? [1, 0, 0] : [1, 1, 1];
  const zones = ["az1", "az2", "az3"];
  const groups = { mysql, router: [1, 1, 1], diego_cell: [2, 1, 1] };
  const world = createDirectorWorld({ topology }, chooseParameters(directorParameters, {}), name, (createdAtMs) =>
    isPks
      ? pksDeployment(createdAtMs, { masters: topology.members, workers: 4 })
      : cfDeployment(createdAtMs, { zones, groups, persistent: ["mysql"] }),
  );
  const { director, deployment } = world;
  if (topology.hasNeighbour)
    director.world.deployments.push(
      cfDeployment(world.beganMs, { deployment: "neighbour", zones: ["own"], groups: { router: [1] }, persistent: [] }),
    );
  const group = isPks ? "master" : "mysql";
  const quorumGroups = declares === "nothing" ? [] : [{ group, hasEtcd: declares === "etcd" }];
  return {
    ...world,
    declaration: {
      deployment: deployment.name,
      quorumGroups,
      mustRun: [],
      isMassRecovery: massRecovery,
    },
    members: deployment.instances.filter((instance) => instance.group === group),
    voter: isPks ? "etcd" : "galera-init",
  };
}

export function inject(site: EpisodeSite, { kind, instance: name }: DirectorEvent): void {
  const { director, deployment, members, voter } = site;
  const { world } = director;
  const instance = findInstance(deployment, name);
  const group = deployment.instances.filter((own) => own.group === instance.group);
  const job = instance.jobs.at(-1) ?? "";
  const change = (fields: Partial<NonNullable<SimulatedInstance["vm"]>>) => Object.assign(instance.vm ?? {}, fields);
  const hinder = (own: SimulatedInstance, process: string, by: NonNullable<SimulatedInstance["hindered"]>["by"]) => {
    own.hindered ??= { process, by };
    fail(own, own.hindered.process);
  };
  const failMember = (member: SimulatedInstance) => {
    for (const disk of voter === "etcd" ? member.disks : []) disk.emptiedProcess = voter;
    fail(member, voter);
  };
  const actions: Record<DirectorEvent["kind"], () => unknown> = {
    "bosh-ignore": () => Object.assign(instance, { isIgnored: true }),
    "bosh-stop": () => {
      instance.state = "stopped";
      for (const process of instance.vm?.processes ?? []) process.state = "unknown";
      change({ isStopped: true });
    },
    "vm-off": () => change({ isPoweredOn: false }),
    "vm-lost": () => change({ existsInIaas: false }),
    "vm-deleted": () => Object.assign(instance, { vm: undefined }),
    "agent-hung": () => change({ isAgentAlive: false }),
    "agent-broken": () => change({ isAgentAlive: false, isAgentBroken: true }),
    "process-failed": () => fail(instance, job),
    "process-stuck": () => fail(instance, job, { isStuck: true }),
    "job-directory-lost": () => fail(instance, job, { state: "unknown", hasJobDirectory: false }),
    "member-failed": () => failMember(members[instance.index % members.length] ?? instance),
    "disk-full": () => hinder(instance, job, instance.disks.length > 0 ? "full-disk" : "expired-certificate"),
    "certificate-expired": () => hinder(instance, job, "expired-certificate"),
    "zone-down": () => cutZonePower(world, instance.zone),
    "zone-back": () => {
      cutZonePower(world, instance.zone);
      restoreZonePower(world, instance.zone);
    },
    "bus-down": () => Object.assign(world, { isBusDown: true }),
    "bus-ca-expired": () => Object.assign(world, { busCaExpiresMs: site.clock.nowMs() - 1000 }),
    "iaas-full": () => deployment.instances.map((own) => Object.assign(own, { failsAt: "create-vm" })),
    "group-stuck": () => group.map((own) => fail(own, job, { isStuck: true })),
    "group-certificate-expired": () => group.map((own) => hinder(own, job, "expired-certificate")),
    "group-failed": () =>
      members.map((own) =>
        voter === "etcd" || members.length === 1 ? failMember(own) : hinder(own, voter, "lost-quorum"),
      ),
  };
  actions[kind]();
}

function fail({ vm }: SimulatedInstance, name: string, fields: object = {}): void {
  const process = vm?.processes.find((own) => own.name === name);
  Object.assign(process ?? {}, { state: "failing" }, fields, vm?.isStopped === true && { state: "unknown" });
}
