// The etcd members on the instances of a quorum group, each a node as any other that is reached by a shell. A member whose agent is
// silent cannot be asked; its peers still tell of it.

import { basename, join } from "node:path";
import { controlPlaneSchema } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { answered } from "../../etcd/observation";
import type { EtcdSaveSnapshotStep } from "../../etcd/steps/save-snapshot";
import { valueIn } from "../../nodes/observation";
import type { SnapshotOutcome } from "../director-access";
import { openNodesByShells } from "./bosh-nodes";
import type { ShellOptions } from "./instance-shell";

/**
 * What opens the members of a deployment's group, which are named by the instance's UUID: they are reached until they are closed.
 * Never throws for a member in trouble. `snapshotDirectory`: on the operator's machine.
 */
export function etcdMembersBehind(shells: ShellOptions, snapshotDirectory: string) {
  return async (deployment: string, group: string, etcd: EtcdDeclaration) => {
    const nodes = Object.keys(etcd.members).map((node) => {
      return [node, { access: { kind: "bosh", deployment, instance: `${group}/${node}` } }];
    });
    const controlPlane = controlPlaneSchema.parse({ nodes: Object.fromEntries(nodes), etcd });
    const access = openNodesByShells(controlPlane, async () => shells);
    return membersOf(access, snapshotDirectory);
  };
}

export function membersOf(nodes: NodeAccess, snapshotDirectory: string) {
  return {
    observe: (node: string) => nodes.observe(node),
    storeSnapshot: (step: EtcdSaveSnapshotStep) => storeSnapshot(nodes, step, snapshotDirectory),
    close: () => nodes.close(),
  };
}

async function storeSnapshot(nodes: NodeAccess, step: EtcdSaveSnapshotStep, folder: string): Promise<SnapshotOutcome> {
  const saved = await nodes.apply(step);
  if (saved.kind !== "done") return { kind: "not-kept", message: saved.message };
  const { node, subject, reason, at, path } = step;
  const again = await nodes.observe(node);
  const etcd = again.kind === "observed" ? valueIn(again.etcd) : undefined;
  const kept = etcd === undefined ? undefined : answered(etcd.snapshots);
  const snapshot = kept?.files.find((candidate) => candidate.path === path);
  if (snapshot?.isVerified !== true) return { kind: "not-kept", message: `${path} could not be verified` };
  const { sha256 } = snapshot;
  const collected = await nodes.collect(
    { kind: "etcdCollectSnapshot", node, subject, reason, at, path, sha256 },
    { path: join(folder, basename(path)) },
  );
  return collected.kind === "done" ? { kind: "kept" } : { kind: "not-kept", message: collected.message };
}
