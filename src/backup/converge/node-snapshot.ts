// Saves a snapshot on a node with etcdctl, and checks that the node has verified it.

import { type NodeAccess, withoutHash } from "../../control-plane/node-access";
import { answered } from "../../etcd/observation";
import type { EtcdSaveSnapshotStep } from "../../etcd/steps/save-snapshot";
import { valueIn } from "../../nodes/observation";
import { collectSnapshotOf } from "../plan/backup";

/** Returns the saved file and the step that downloads it, or the reason why there is no verified snapshot. */
export async function saveOnNode(nodes: NodeAccess, save: EtcdSaveSnapshotStep) {
  const { node, at, path } = save;
  const failed = (message: string) => ({ kind: "failed", message }) as const;
  const outcome = await nodes.apply(save);
  if (outcome.kind !== "done") return failed(outcome.message);
  const observation = await nodes.observe(node, withoutHash());
  const etcd = observation.kind === "observed" ? valueIn(observation.etcd) : undefined;
  const saved = etcd && answered(etcd.snapshots)?.files.find((snapshot) => snapshot.path === path);
  if (saved === undefined) return failed(`snapshot ${path} not found after it was saved`);
  if (!saved.isVerified) return failed(`snapshot ${path} failed verification on the node`);
  return { kind: "saved", saved, step: collectSnapshotOf(save, at, saved.sha256) } as const;
}
