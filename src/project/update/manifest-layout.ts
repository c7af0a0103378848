// Chooses the file for each Pod that `capture --update` adopts (copies from a node into the declaration). The Pod goes into the common
// <pod>.yaml if the nodes agree, and otherwise into <node>/<pod>.yaml.

import type { JsonObject } from "../../core/json";
import type { TemplateNode } from "../../nodes/pod-template";
import { isControlPlaneRole } from "../../nodes/role";
import { createManifest, editManifest, rendersToPod } from "./manifest-edit";

/** Maps a path in the manifest directory to the file's content. */
export type ManifestFiles = ReadonlyMap<string, string>;

interface NodePod {
  readonly node: string;
  readonly pod: string;
  /** Undefined if the pod is removed from the node. */
  readonly manifest: JsonObject | undefined;
}

/**
 * Returns the file that declares a pod on a node, or the common file if no node is given.
 * If both a .yml and a .yaml file exist, returns the .yml file, which is also the file that the stack's program uses.
 */
export function fileOfPod(files: ManifestFiles, pod: string, node?: string): string | undefined {
  const folders = node === undefined ? [""] : [`${node}/`, ""];
  return folders.flatMap((folder) => [`${folder}${pod}.yml`, `${folder}${pod}.yaml`]).find((file) => files.has(file));
}

/** Returns all files in the directory after the update. For a Pod that is not adopted, the rendered manifest stays the same. */
export function updateManifests(
  before: ManifestFiles,
  nodes: readonly (TemplateNode & { readonly role?: string | undefined })[],
  adopted: readonly NodePod[],
): ManifestFiles {
  const files = new Map(before);
  const sharing = nodes.filter(({ role }) => isControlPlaneRole(role));
  for (const pod of new Set(adopted.map((entry) => entry.pod))) {
    const common = fileOfPod(before, pod);
    const added = nodes.flatMap((node) => {
      const manifest = adopted.find((entry) => entry.pod === pod && entry.node === node.name)?.manifest;
      if (manifest === undefined || fileOfPod(before, pod, node.name) !== undefined) return [];
      return [{ node, text: createManifest(`${pod}.yaml`, node, manifest) }];
    });
    const ofAll = added.find(({ text }) =>
      sharing.every((node) => added.some((own) => own.node === node && own.text === text)),
    );
    for (const { node, text } of added)
      files.set(ofAll !== undefined && sharing.includes(node) ? `${pod}.yaml` : `${node.name}/${pod}.yaml`, text);
    const edits = nodes.flatMap((node) => {
      const manifest = adopted.find((entry) => entry.pod === pod && entry.node === node.name)?.manifest;
      const source = fileOfPod(before, pod, node.name);
      if (manifest === undefined || source === undefined) return [];
      return [{ node, manifest, source, text: editManifest(source, before.get(source) ?? "", node, manifest) }];
    });
    const users = sharing.filter(({ name }) => fileOfPod(before, pod, name) === common);
    const fromCommon = edits.filter(({ source }) => source === common);
    // Change the common file only if a live change was adopted on every node that uses this file.
    const candidates = fromCommon.length === users.length ? fromCommon : [];
    const served = (text: string) => candidates.filter(({ node, manifest }) => rendersToPod(text, node, manifest));
    const [best] = candidates.map(({ text }) => text).sort((a, b) => served(b).length - served(a).length);
    if (common !== undefined && best !== undefined) files.set(common, best);
    for (const edit of edits) {
      if (edit.source !== common) files.set(edit.source, edit.text);
      else if (best === undefined || !served(best).includes(edit))
        files.set(`${edit.node.name}/${pod}.yaml`, edit.text);
    }
    const removed = adopted
      .filter((entry) => entry.pod === pod && entry.manifest === undefined)
      .map(({ node }) => node);
    if (common !== undefined && sharing.some(({ name }) => removed.includes(name))) {
      for (const { name } of sharing) {
        if (fileOfPod(files, pod, name) === common) files.set(`${name}/${pod}.yaml`, files.get(common) ?? "");
      }
      for (const extension of ["yml", "yaml"]) files.delete(`${pod}.${extension}`);
    }
    for (const name of removed) for (const extension of ["yml", "yaml"]) files.delete(`${name}/${pod}.${extension}`);
    // After a rolling upgrade the node-specific files equal the common file again, so they can be removed.
    for (const { name } of sharing) {
      const own = fileOfPod(files, pod, name);
      if (common === undefined || own === undefined || own === common) continue;
      if (files.get(own) === files.get(common)) files.delete(own);
    }
  }
  return files;
}
