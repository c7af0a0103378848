// Simulates file transfers between a node and the operator, with the same outcomes as over a real connection. If the connection is
// cut during a download, half of the data arrives.

import { createHash } from "node:crypto";
import type { Writable } from "node:stream";
import type { CollectStep, DeliverStep } from "../control-plane/step";
import type { LocalFiles } from "../core/local-files";
import type { LocalFile, StepOutcome, TransferOutcome } from "../core/step";
import { applyEtcdEffect } from "../etcd/simulated/etcd-effects";
import { snapshotMismatchMessage } from "../etcd/steps/collect-snapshot";
import { revisionOfContent, snapshotContent } from "../etcd/world/new-ids";
import { renderManifest } from "../nodes/manifest-text";
import { memberOn, withEtcd } from "./etcd-on-nodes";
import { unreachableReason } from "./power";
import { nodeOf, record, type World, type WorldHolder, withNode } from "./world";

/** Downloads a file from a node to a local file. */
export async function collectFrom(
  holder: WorldHolder,
  step: CollectStep,
  into: LocalFile,
  files: LocalFiles,
): Promise<TransferOutcome> {
  const { data, outcome } = await holder.change((world) => {
    const { world: next, isCut } = takeCut(world, step.node);
    return { world: next, result: readFromNode(world, step, isCut) };
  });
  const kept = await files.write(
    into,
    async (sink) => {
      await writeAndClose(sink, data);
      return outcome;
    },
    () => outcome.kind === "done",
    step.kind === "etcdCollectSnapshot" ? { sha256: step.sha256 } : undefined,
  );
  if (kept.kind === "kept") return { kind: "done", ...kept.sums };
  if (kept.kind === "failed") return { kind: "failed", message: kept.message };
  if (outcome.kind !== "done") return outcome;
  return { kind: "failed", message: `${into.path} was not saved` };
}

/** Uploads a local file to a node. */
export async function deliverTo(
  holder: WorldHolder,
  step: DeliverStep,
  from: LocalFile,
  files: LocalFiles,
): Promise<TransferOutcome> {
  const chunks: Uint8Array[] = [];
  const file = files.read(from);
  try {
    for await (const chunk of file.data) chunks.push(chunk as Uint8Array);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return { kind: "failed", message: `could not read ${from.path} on this machine: ${why}` };
  }
  const data = Buffer.concat(chunks);
  const outcome = await holder.change<StepOutcome>((world) => {
    const { world: next, isCut } = takeCut(world, step.node);
    const refused = unreached(world, step.node) ?? (isCut ? lost(step) : undefined) ?? locked(world, step.node);
    if (refused !== undefined) return { world: next, result: refused };
    // On a simulated node, the step itself copies the files, without a transfer.
    if (step.kind !== "etcdDeliverSnapshot") return { world: next, result: noPki(step) };
    if (sum(data) !== step.sha256) {
      const message = `${step.kind} failed: the received snapshot is incomplete or damaged: checksum mismatch`;
      return { world: next, result: { kind: "failed", message } as const };
    }
    const { contents } = nodeOf(world, step.node);
    const kept = withNode(next, step.node, { contents: { ...contents, [step.path]: data.toString("base64") } });
    const delivered = record(registerSnapshot(kept, step, data), step.node, `${step.kind}: ${step.path}`);
    return { world: delivered, result: { kind: "done" } as const };
  });
  return outcome.kind === "done" ? { kind: "done", ...file.sums() } : outcome;
}

type FailedTransfer = Exclude<TransferOutcome, { kind: "done" }>;

function readFromNode(world: World, step: CollectStep, isCut: boolean) {
  const none = (outcome: FailedTransfer) => ({ data: Buffer.alloc(0), outcome });
  const away = unreached(world, step.node);
  if (away !== undefined) return none(away);
  if (step.kind === "collectPki") return none(noPki(step));
  const isManifest = step.kind === "collectArchivedManifest";
  const data = isManifest ? archivedText(world, step.node, step.archived) : dataAt(world, step.node, step.path);
  if (data === undefined || (!isManifest && sum(data) !== step.sha256)) {
    const why = isManifest ? `${step.archived} not found` : snapshotMismatchMessage;
    return none({ kind: "failed", message: `${step.kind} failed: ${why}` });
  }
  if (isCut) return { data: data.subarray(0, Math.floor(data.length / 2)), outcome: lost(step) };
  return { data, outcome: { kind: "done" } as const };
}

/** Renders an archived manifest as Quorate would write it, because simulated nodes store parsed manifests, not their text. */
function archivedText(world: World, name: string, path: string): Buffer | undefined {
  const text = nodeOf(world, name).disk?.archive[path]?.text;
  if (text !== undefined) return Buffer.from(text);
  const content = nodeOf(world, name).archive[path]?.content;
  if (content?.kind === "empty") return Buffer.alloc(0);
  return content !== undefined && "pod" in content && content.pod !== undefined
    ? Buffer.from(renderManifest(content.pod))
    : undefined;
}

/** Returns the content of a file that was uploaded to the node, or of a snapshot that its member saved. */
function dataAt(world: World, name: string, path: string): Buffer | undefined {
  const carried = nodeOf(world, name).contents?.[path];
  if (carried !== undefined) return Buffer.from(carried, "base64");
  const snapshot = memberOn(world, name)?.snapshots.find((kept) => kept.path === path);
  if (snapshot === undefined) return undefined;
  return [false, true]
    .map((isCorrupt) => Buffer.from(snapshotContent(snapshot.group, snapshot.revision, isCorrupt)))
    .find((data) => sum(data) === snapshot.sha256);
}

/** Adds an uploaded snapshot to the etcd model. */
function registerSnapshot(
  world: World,
  step: Extract<DeliverStep, { kind: "etcdDeliverSnapshot" }>,
  data: Buffer,
): World {
  const revision = revisionOfContent(data.toString());
  const { etcd } = world;
  if (etcd === undefined || memberOn(world, step.node) === undefined || revision === undefined) return world;
  const backup = { file: step.localFile, sha256: step.sha256, revision, takenAtSeconds: 0 };
  const known = etcd.backups.some(({ sha256 }) => sha256 === step.sha256);
  const withBackup = known ? etcd : { ...etcd, backups: [...etcd.backups, backup] };
  return withEtcd(world, applyEtcdEffect(withBackup, step, "deliverEtcdSnapshot").world);
}

function noPki(step: CollectStep | DeliverStep): FailedTransfer {
  return { kind: "failed", message: `${step.kind} failed: simulated nodes do not store certificate files` };
}

function unreached(world: World, name: string): FailedTransfer | undefined {
  const away = unreachableReason(nodeOf(world, name));
  return away && { kind: "interrupted", message: away.message };
}

function locked(world: World, name: string): FailedTransfer | undefined {
  const { script } = nodeOf(world, name);
  if (script === undefined) return undefined;
  return { kind: "locked", message: `${name} is locked by ${script.holder} on ${script.host} (${script.title})` };
}

function lost(step: CollectStep | DeliverStep): FailedTransfer {
  return { kind: "interrupted", message: `the connection to ${step.node} was lost during ${step.kind}` };
}

/** Checks whether a link cut is scheduled for this node's next step. If so, removes it from the pending interruptions. */
function takeCut(world: World, node: string): { readonly world: World; readonly isCut: boolean } {
  const found = world.interruptions.find(
    ({ node: name, how, skip }) => name === node && how === "cut-link" && skip === 0,
  );
  if (found === undefined) return { world, isCut: false };
  const interruptions = world.interruptions.filter((pending) => pending !== found);
  return { world: record({ ...world, interruptions }, node, "link cut"), isCut: true };
}

function sum(data: Uint8Array): string {
  return createHash("sha256").update(data).digest("hex");
}

function writeAndClose(sink: Writable, data: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    // Ignore the error here: `LocalFiles.write`, which owns the sink, reports it.
    sink.once("error", () => resolve());
    sink.end(data, () => resolve());
  });
}
