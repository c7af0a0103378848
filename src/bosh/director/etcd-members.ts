// Connects to the etcd members of an instance group through BOSH ssh, and treats them as regular nodes. A member with an unresponsive
// agent cannot be queried, but its peers still report on it.

import { basename, join } from "node:path";
import { controlPlaneSchema } from "../../control-plane/declaration";
import { type NodeAccess, withoutHash } from "../../control-plane/node-access";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { answered } from "../../etcd/observation";
import type { EtcdSaveSnapshotStep } from "../../etcd/steps/save-snapshot";
import { valueIn } from "../../nodes/observation";
import type { SnapshotOutcome } from "../director-access";
import { openNodesByShells } from "./bosh-nodes";
import type { ShellOptions } from "./instance-shell";

type OnStored = (file: string) => void;

/**
 * Returns a function that connects to the members of an instance group. Members are named by instance UUID. The caller must close the
 * connections. An unhealthy member never causes an exception. `snapshotDirectory` is on the operator's machine.
 * `onStored` receives the path of each snapshot that is stored there.
 */
export function etcdMembersViaShells(shells: ShellOptions, snapshotDirectory: string, onStored: OnStored) {
  return async (deployment: string, group: string, etcd: EtcdDeclaration) => {
    const controlPlane = controlPlaneSchema.parse({
      nodes: nodesOf(deployment, group, Object.keys(etcd.members)),
      etcd,
    });
    const access = openNodesByShells(controlPlane, async () => shells);
    return membersOf(access, snapshotDirectory, onStored);
  };
}

/** Returns the `nodes` of a declaration for the instances with these UUIDs. */
export function nodesOf(deployment: string, group: string, ids: readonly string[]): object {
  return Object.fromEntries(
    ids.map((id) => [id, { access: { kind: "bosh", deployment, instance: `${group}/${id}` } }]),
  );
}

export function membersOf(nodes: NodeAccess, snapshotDirectory: string, onStored: OnStored) {
  return {
    observe: (node: string) => nodes.observe(node),
    storeSnapshot: (step: EtcdSaveSnapshotStep) => storeSnapshot(nodes, step, snapshotDirectory, onStored),
    close: () => nodes.close(),
  };
}

async function storeSnapshot(
  nodes: NodeAccess,
  step: EtcdSaveSnapshotStep,
  directory: string,
  onStored: OnStored,
): Promise<SnapshotOutcome> {
  const saved = await nodes.apply(step);
  if (saved.kind !== "done") return { kind: "not-kept", message: saved.message };
  const { node, subject, reason, at, path } = step;
  const observation = await nodes.observe(node, withoutHash());
  const etcd = observation.kind === "observed" ? valueIn(observation.etcd) : undefined;
  const stored = etcd === undefined ? undefined : answered(etcd.snapshots);
  const snapshot = stored?.files.find((candidate) => candidate.path === path);
  if (snapshot?.isVerified !== true) return { kind: "not-kept", message: `${path} could not be verified` };
  const { sha256 } = snapshot;
  const file = join(directory, basename(path));
  const collected = await nodes.collect(
    { kind: "etcdCollectSnapshot", node, subject, reason, at, path, sha256 },
    { path: file },
  );
  if (collected.kind !== "done") return { kind: "not-kept", message: collected.message };
  onStored(file);
  return { kind: "kept" };
}
