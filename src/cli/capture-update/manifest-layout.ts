// Decides which manifest files take the adopted Pods: the common <pod>.yaml where its nodes agree, <node>/<pod>.yaml elsewhere.

import type { JsonObject } from "../../core/json";
import type { TemplateNode } from "../../nodes/pod-template";
import { editManifest, yieldsPod } from "./manifest-edit";

/** Path inside the manifest folder -> the file's text. */
export type ManifestFiles = ReadonlyMap<string, string>;

interface NodePod {
  readonly node: string;
  readonly pod: string;
  readonly manifest: JsonObject;
}

/** The file that declares a pod on a node; without a node, the common one. As in the stack's program, .yml wins over .yaml. */
export function fileOfPod(files: ManifestFiles, pod: string, node?: string): string | undefined {
  const folders = node === undefined ? [""] : [`${node}/`, ""];
  return folders.flatMap((folder) => [`${folder}${pod}.yml`, `${folder}${pod}.yaml`]).find((file) => files.has(file));
}

/** Returns all files of the folder after the update. A pod that is not adopted yields the same Pod as before. */
export function updateManifests(
  before: ManifestFiles,
  nodes: readonly TemplateNode[],
  adopted: readonly NodePod[],
): ManifestFiles {
  const files = new Map(before);
  for (const pod of new Set(adopted.map((one) => one.pod))) {
    const common = fileOfPod(before, pod);
    const edits = nodes.flatMap((node) => {
      const manifest = adopted.find((one) => one.pod === pod && one.node === node.name)?.manifest;
      const source = fileOfPod(before, pod, node.name);
      if (manifest === undefined || source === undefined) return [];
      return [{ node, manifest, source, text: editManifest(source, before.get(source) ?? "", node, manifest) }];
    });
    const users = nodes.filter(({ name }) => fileOfPod(before, pod, name) === common);
    const fromCommon = edits.filter(({ source }) => source === common);
    // The common file changes only if none of its nodes keeps the old declaration.
    const candidates = fromCommon.length === users.length ? fromCommon : [];
    const served = (text: string) => candidates.filter(({ node, manifest }) => yieldsPod(text, node, manifest));
    const [best] = candidates.map(({ text }) => text).sort((a, b) => served(b).length - served(a).length);
    if (common !== undefined && best !== undefined) files.set(common, best);
    for (const edit of edits) {
      if (edit.source !== common) files.set(edit.source, edit.text);
      else if (best === undefined || !served(best).includes(edit))
        files.set(`${edit.node.name}/${pod}.yaml`, edit.text);
    }
    // At the end of a rolling upgrade the nodes' own files equal the common one again.
    for (const { name } of nodes) {
      const own = fileOfPod(files, pod, name);
      if (common === undefined || own === undefined || own === common) continue;
      if (files.get(own) === files.get(common)) files.delete(own);
    }
  }
  return files;
}
