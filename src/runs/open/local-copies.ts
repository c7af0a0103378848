// Labels and encrypts the snapshots that a plan's steps keep on the operator's machine, for every command and for the Pulumi plugin.

import { existsSync } from "node:fs";
import { processScratch } from "../../adapters/private-directory";
import type { NodeAccess } from "../../control-plane/node-access";
import { isRecoveryError } from "../../core/errors";
import { errorText } from "../../core/finding-text";
import type { TransferOutcome } from "../../core/step";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { encryptedSuffix } from "../../etcd/local-copy";

// Loaded lazily: most runs copy no snapshot.
const copies = () => require("../../backup/snapshot/copies") as typeof import("../../backup/snapshot/copies");
const labels = () => require("../../backup/snapshot/label") as typeof import("../../backup/snapshot/label");

export function withLocalCopies(nodes: NodeAccess, etcd: EtcdDeclaration | undefined): NodeAccess {
  if (etcd === undefined) return nodes;
  return {
    ...nodes,
    apply: async (step) =>
      step.kind === "etcdSaveSnapshot" && step.isEncryptedLater === true
        ? nodes.apply({ ...step, downloadDirectory: processScratch() })
        : nodes.apply(step),
    collect: (step, into) =>
      orFailed(async () => {
        if (step.kind !== "etcdCollectSnapshot" || step.label === undefined) return nodes.collect(step, into);
        const plain = copies().plainPathOf(into.path);
        const outcome = await nodes.collect(step, { path: plain });
        if (outcome.kind !== "done") return outcome;
        const identity = labels().identityOfFile(plain, etcd, step.label.identity);
        const label = { ...step.label, identity, recipients: step.recipients };
        if (plain === into.path) labels().writeLabel(plain, label);
        else await copies().writeCopy(plain, into.path, label);
        return outcome;
      }),
    deliver: (step, from) =>
      orFailed(async () => {
        if (step.kind !== "etcdDeliverSnapshot" || !from.path.endsWith(encryptedSuffix))
          return nodes.deliver(step, from);
        const path = copies().plainPathOf(from.path);
        // The run that stored the copy has ended. Its source node still has the snapshot, so this one needs no private key.
        if (!existsSync(path) && step.original !== undefined) {
          const { sha256, subject, reason } = step;
          const download = { kind: "etcdCollectSnapshot", ...step.original, sha256, subject, reason } as const;
          const outcome = await nodes.collect(download, { path });
          if (outcome.kind !== "done") return outcome;
        }
        return nodes.deliver(step, { path });
      }),
  };
}

/** A transfer reports a problem with this machine's disk as its outcome. */
async function orFailed(transfer: () => Promise<TransferOutcome>): Promise<TransferOutcome> {
  try {
    return await transfer();
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return { kind: "failed", message: errorText(error) };
  }
}
