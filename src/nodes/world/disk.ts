// Simulates a node's declared files. `world` is the state of the simulation, and `name` is the name of the node.

import { isUnitFile } from "../files/readers";
import { sha256Of } from "../files/record";
import type { NodeWorld } from "../simulated-node";
import { nodeOf, nodeTimeMs, type SimulatedNode, withNode, without } from "./node-world";

export type Disk = NonNullable<SimulatedNode["disk"]>;
export type DiskFile = Disk["files"][string];
export type DiskContent = Omit<DiskFile, "path" | "state">;

const emptyDisk: Disk = { files: {}, archive: {}, readers: {}, records: {}, staleUnits: {} };

export function diskOf(world: NodeWorld, name: string): Disk {
  return nodeOf(world, name).disk ?? emptyDisk;
}

export function withDisk<W extends NodeWorld>(world: W, name: string, change: Partial<Disk>): W {
  return withNode(world, name, { disk: { ...diskOf(world, name), ...change } });
}

export function fileAt(world: NodeWorld, name: string, path: string): DiskFile {
  return diskOf(world, name).files[path] ?? { path, state: "missing" };
}

export function textContent(text: string): DiskContent {
  return { text, sha256: sha256Of(text) };
}

export function nodeSeconds(world: NodeWorld, name: string): number {
  return Math.floor(nodeTimeMs(world, name) / 1000);
}

/** Stores a file as it is given. */
export function withFile<W extends NodeWorld>(world: W, name: string, file: DiskFile): W {
  return withDisk(world, name, { files: { ...diskOf(world, name).files, [file.path]: file } });
}

/** Writes a file as an editor would: keeps the owner and mode unless `content` has them, and updates the time. */
export function putFile<W extends NodeWorld>(world: W, name: string, path: string, content: DiskContent): W {
  const { owner = "root:root", mode = "0644" } = fileAt(world, name, path);
  const file = { owner, mode, ...content, path, state: "present", changedAtSeconds: nodeSeconds(world, name) } as const;
  const files = { ...nodeOf(world, name).files, [path]: { kind: "file", isEmpty: content.text === "" } as const };
  return withNode(withFile(outdateUnit(world, name, path), name, file), name, { files });
}

/** Simulates `chown` and `chmod`, which also update the time of the last change. */
export function setAttributes<W extends NodeWorld>(
  world: W,
  name: string,
  path: string,
  attributes: Pick<DiskFile, "owner" | "mode" | "label">,
): W {
  const file = fileAt(world, name, path);
  if (file.state !== "present") return world;
  return withFile(world, name, { ...file, ...attributes, changedAtSeconds: nodeSeconds(world, name) });
}

export function removeFile<W extends NodeWorld>(world: W, name: string, path: string): W {
  const removed = withFile(outdateUnit(world, name, path), name, { path, state: "missing" });
  return withNode(removed, name, { files: without(nodeOf(world, name).files, path) });
}

/** Simulates `systemctl daemon-reload`. */
export function loadUnits<W extends NodeWorld>(world: W, name: string): W {
  return nodeOf(world, name).disk === undefined ? world : withDisk(world, name, { staleUnits: {} });
}

function outdateUnit<W extends NodeWorld>(world: W, name: string, path: string): W {
  if (!isUnitFile(path)) return world;
  return withDisk(world, name, {
    staleUnits: { [path]: fileAt(world, name, path), ...diskOf(world, name).staleUnits },
  });
}
