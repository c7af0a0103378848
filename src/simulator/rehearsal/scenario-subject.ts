// Builds the input of a rehearsal from an etcd scenario: the declaration (`subject`), and the simulated cluster after the scenario's
// faults (`world`).

import {
  type ControlPlaneDeclaration,
  controlPlaneSchema,
  defaultArchiveDirectory,
  defaultManifestDirectory,
} from "../../control-plane/declaration";
import { advice, quorate } from "../../core/advice";
import type { Risk } from "../../core/consent/risk";
import { inputError } from "../../core/errors";
import type { JsonObject } from "../../core/json";
import { type EtcdDeclaration, etcdDeclarationSchema } from "../../etcd/declaration";
import { podNameOf } from "../../etcd/runners";
import { createEtcdWorld } from "../../etcd/simulated/create-etcd-world";
import { injectEtcdFault } from "../../etcd/simulated/etcd-fault";
import type { EtcdWorld } from "../../etcd/world/etcd-world";
import { contentSum, snapshotContent } from "../../etcd/world/new-ids";
import { writeOnce } from "../../etcd/world/raft";
import { worldOfMembers } from "../bare-nodes";
import { canRegainQuorum, trueCluster, trueGroup } from "../checkers/truth";
import { durationSeconds, type Scenario, secondsUntil } from "../scenario";
import type { World } from "../world";
import type { Subject } from "./subject";

export interface RehearsalSetup {
  readonly subject: Subject;
  readonly world: World;
}

/** Builds a scenario's subject and world. @throws RecoveryError "input" for a topology other than etcd, or a fault on an unknown node. */
export function setUpScenario(scenario: Scenario): RehearsalSetup {
  const { topology, declaration } = scenario;
  if (topology.kind !== "etcd")
    throw inputError(`scenario ${scenario.name} has no etcd topology`, {
      hint: advice`run it with ${quorate("drill")}`,
    });
  const count = topology.members + topology.joining;
  const plain = declare(topology.runner, count);
  const healthy = createEtcdWorld({ etcd: plain, version: topology.version, joining: topology.joining });
  const backed = declaration.backupAge === undefined ? healthy : storeBackup(healthy, declaration.backupAge);
  const ordered = [...scenario.faults].sort(
    (a, b) => secondsUntil(a.at, scenario.startsAt) - secondsUntil(b.at, scenario.startsAt),
  );
  const world = ordered.reduce((next, { fault }) => {
    if (next.nodes[fault.node] === undefined)
      throw inputError(`scenario ${scenario.name} has a fault on the unknown node ${fault.node}`, {
        hint: `use one of these nodes: ${Object.keys(next.nodes).join(", ")}`,
      });
    return writeOnce(injectEtcdFault(next, fault));
  }, backed);
  const etcd = withRestore(plain, declaration.restore, world);
  const lastRevision = trueCluster(healthy)?.revision;
  const { repairSeveral } = declaration;
  // The operator accepts that the backup is older than the data on the surviving minority.
  const givesUpData = declaration.restore?.source.kind === "backup" && !canRegainQuorum(world);
  const rehearsed = (risk: Risk) => givesUpData && risk.kind === "discard-data" && !risk.facts.hasQuorum;
  return {
    subject: { controlPlane: controlPlaneOfMembers(etcd, {}), lastRevision, repairSeveral, rehearsed },
    world: worldOfMembers(world, scenario.seed),
  };
}

const etcdPod = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "etcd", namespace: "kube-system" },
  spec: { containers: [{ name: "etcd", image: "etcd", command: ["etcd"] }] },
};

/** Returns a control plane that declares only etcd. `pods` has the etcd Pod of each node, where it is known. */
export function controlPlaneOfMembers(
  etcd: EtcdDeclaration,
  {
    manifestDirectory = defaultManifestDirectory,
    archiveDirectory = defaultArchiveDirectory,
  }: Partial<Pick<ControlPlaneDeclaration, "manifestDirectory" | "archiveDirectory">>,
  pods: Readonly<Record<string, JsonObject>> = {},
): ControlPlaneDeclaration {
  const name = podNameOf(etcd.runner);
  const nodes = Object.keys(etcd.members).map((node) => {
    const staticPods = name === undefined ? {} : { [name]: pods[node] ?? etcdPod };
    return [node, { access: { kind: "simulated", world: "rehearsal" }, staticPods }] as const;
  });
  return {
    ...controlPlaneSchema.parse({
      nodes: Object.fromEntries(nodes),
      manifestDirectory,
      archiveDirectory,
    }),
    etcd,
  };
}

function declare(runner: string, count: number): EtcdDeclaration {
  const names = Array.from({ length: count }, (_, index) => `cp-${index}`);
  return etcdDeclarationSchema.parse({
    runner: { kind: runner },
    members: Object.fromEntries(
      names.map((name) => [name, { name, peerUrl: `https://${name}.lab:2380`, clientUrl: `https://${name}.lab:2379` }]),
    ),
  });
}

/** Adds a backup of the given age. Its revision is the current revision minus the age in seconds, but at least 1. */
function storeBackup(world: EtcdWorld, age: string): EtcdWorld {
  const key = trueGroup(world);
  const revision = world.groups[key]?.revision ?? 0;
  const ageSeconds = durationSeconds(age);
  const taken = Math.max(1, revision - Math.min(ageSeconds, revision - 1));
  const sha256 = contentSum(snapshotContent(key, taken, false));
  const backup = { file: "backup.db", sha256, revision: taken, takenAtSeconds: world.timeSeconds - ageSeconds };
  return { ...world, backups: [...world.backups, backup] };
}

function withRestore(
  etcd: EtcdDeclaration,
  restore: Scenario["declaration"]["restore"],
  world: EtcdWorld,
): EtcdDeclaration {
  if (restore === undefined) return etcd;
  if (restore.source.kind === "survivor") return etcdDeclarationSchema.parse({ ...etcd, restore });
  const [backup] = world.backups;
  if (backup === undefined)
    throw inputError("the scenario restores from a backup, but it has no backup", {
      hint: "set declaration.backupAge",
    });
  const { file, sha256, revision } = backup;
  const node = restore.source.node === undefined ? {} : { node: restore.source.node };
  return etcdDeclarationSchema.parse({
    ...etcd,
    restore: { name: restore.name, source: { kind: "snapshot", file, sha256, revision, ...node } },
  });
}
