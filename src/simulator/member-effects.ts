// Applies etcd steps to a node with a simulated kubelet. A step consists of individual actions, called effects. An effect that changes a
// static pod's manifest moves files, and the kubelet reacts to the move. All other effects are passed to the simulated etcd.

import type { EtcdManifestLocation } from "../etcd/runners/runner-kind";
import { applyEtcdEffect } from "../etcd/simulated/etcd-effects";
import { type EtcdChangeStep, type EtcdEffectKind, etcdStepKind } from "../etcd/steps";
import type { ManifestMove } from "../etcd/steps/manifests";
import { changeNode } from "../etcd/world/etcd-world";
import { isKubelet } from "../nodes/declaration";
import { podIdentity } from "../nodes/pod";
import { diskOf, fileAt, loadUnits } from "../nodes/world/disk";
import { findFileError } from "../nodes/world/file-readers";
import { archiveManifest, putManifest, removeManifestFile } from "../nodes/world/manifest-files";
import type { EffectResult } from "../nodes/world/node-world";
import { isKubeletRunning, restartService, stopService } from "../nodes/world/services";
import { podFile } from "./bare-nodes";
import { terminateProgram } from "./containers";
import { etcdNow, memberOn, syncMembersWithNodes, withEtcd } from "./etcd-on-nodes";
import { nodeOf, nodeTimeMs, type SimulatedFile, type World, withNode, without } from "./world";

export function applyMemberEffect(
  world: World,
  step: EtcdChangeStep,
  effect: EtcdEffectKind,
  applyEtcd = applyEtcdEffect,
): EffectResult<World> {
  const etcd = etcdNow(world, step.node);
  const member = memberOn(world, step.node);
  if (member === undefined && step.kind === "etcdStopWriters") {
    const services = step.writers.flatMap((writer) => (writer.kind === "service" ? [writer.name] : []));
    const stopped = services.reduce((next, service) => stopService(next, step.node, service), world);
    return moveManifests(stopped, step.node, etcdStepKind(step).moveManifests?.(step, effect) ?? []);
  }
  if (etcd === undefined || member === undefined) return { world, error: `${step.node} has no etcd member` };
  const moves = member.isHosted === true ? etcdStepKind(step).moveManifests?.(step, effect) : undefined;
  if (moves !== undefined) return moveManifests(world, step.node, moves);
  const { world: next, refusal } = applyEtcd(etcd, step, effect);
  const isEmptied = member.isHosted === true && step.kind === "etcdArchiveData";
  const followed = syncMembersWithNodes(withEtcd(isEmptied ? dropRemovedPods(world, step.node) : world, next));
  if (refusal !== undefined) return { world: followed, error: refusal };
  const { memberUnit } = diskOf(world, step.node);
  if (effect !== "startEtcdService" || memberUnit === undefined) return { world: followed };
  return { world: restartService(loadUnits(followed, step.node), step.node, memberUnit).world };
}

/** Lets a copied member start again once a step has repaired the files that it failed with. `before` is the world before the effect. */
export function followMemberFiles(before: World, world: World, node: string): World {
  const member = memberOn(world, node);
  const { memberUnit, files, readers } = diskOf(world, node);
  if (world.etcd === undefined || member === undefined || files === diskOf(before, node).files) return world;
  const reader = memberUnit ?? "etcd";
  const fails = (now: World) => findFileError(nodeOf(loadUnits(now, node), node), reader) !== undefined;
  const isRestored = (path: string) =>
    fileAt(before, node, path).state !== "present" && fileAt(world, node, path).state === "present";
  const isDefined = memberUnit !== undefined && Object.keys(readers[reader]?.reads ?? {}).some(isRestored);
  const repaired = {
    ...(fails(before) && !fails(world) && { startError: undefined }),
    ...(isDefined &&
      member.definition.state === "absent" && { definition: { ...member.definition, state: "in-place" as const } }),
  };
  return withEtcd(world, changeNode(world.etcd, node, repaired));
}

/** Restarts a kubelet that keeps a pod whose manifest is gone, as templates/etcd/parts/drop-pod.hbs does. */
function dropRemovedPods(world: World, node: string): World {
  const { kubelet, manifests, services } = nodeOf(world, node);
  const service = Object.keys(services).find(isKubelet);
  const keepsPod =
    kubelet.ignores === "changes" &&
    Object.values(kubelet.store).some(({ fileName }) => manifests[fileName] === undefined);
  return service !== undefined && keepsPod && isKubeletRunning(world, node)
    ? restartService(world, node, service).world
    : world;
}

function moveManifests(world: World, node: string, moves: readonly ManifestMove[]): EffectResult<World> {
  return { world: syncMembersWithNodes(moves.reduce((next, move) => moveManifest(next, node, move), world)) };
}

function moveManifest(world: World, node: string, move: ManifestMove): World {
  switch (move.kind) {
    case "pause":
      return pause(world, node, move.place);
    case "pause-pod":
      return pause(world, node, { pausedDirectory: move.pausedDirectory, fileName: fileOfPod(world, node, move.pod) });
    case "write":
      return storeInArchive(
        archiveReplaced(world, node, move.place),
        node,
        pausedPath(move.place),
        podFile(move.manifest, nodeTimeMs(world, node)),
      );
    case "install":
      return unpause(world, node, move.place);
    case "end":
      return terminateProgram(world, node, move.program);
  }
}

function pausedPath({ pausedDirectory, fileName }: Pick<EtcdManifestLocation, "pausedDirectory" | "fileName">): string {
  return `${pausedDirectory}/${fileName}`;
}

function pause(world: World, name: string, place: Pick<EtcdManifestLocation, "pausedDirectory" | "fileName">): World {
  const file = nodeOf(world, name).manifests[place.fileName];
  if (file === undefined) return world;
  const moved = { ...file, modifiedAtMs: nodeTimeMs(world, name) };
  return removeManifestFile(storeInArchive(world, name, pausedPath(place), moved), name, place.fileName);
}

function unpause(world: World, name: string, place: EtcdManifestLocation): World {
  const { archive } = nodeOf(world, name);
  const file = archive[pausedPath(place)];
  if (file === undefined) return world;
  const put = putManifest(world, name, place.fileName, { ...file, modifiedAtMs: nodeTimeMs(world, name) });
  return withNode(put, name, { archive: without(archive, pausedPath(place)) });
}

/** Archives the manifest that is being replaced, because it may contain manual edits. */
function archiveReplaced(world: World, node: string, place: EtcdManifestLocation): World {
  const { manifests, archive } = nodeOf(world, node);
  const replaced = [manifests[place.fileName], archive[pausedPath(place)]].filter((file) => file !== undefined);
  const where = { node, ...place, archiveDirectory: place.pausedDirectory.replace(/\/[^/]*$/, "") };
  return replaced.reduce((next, file) => archiveManifest(next, where, file), world);
}

function fileOfPod(world: World, node: string, pod: string): string {
  const file = Object.entries(nodeOf(world, node).manifests).find(
    ([, { content }]) => content.kind === "pod" && podIdentity(content.pod).name === pod,
  );
  return file?.[0] ?? `${pod}.yaml`;
}

function storeInArchive(world: World, name: string, path: string, file: SimulatedFile): World {
  return withNode(world, name, { archive: { ...nodeOf(world, name).archive, [path]: file } });
}
