// Captures the files of healthy nodes for `init` and `capture`.

import * as fs from "node:fs";
import { join } from "node:path";
import { withProvenEncryption } from "../../control-plane/capture/encryption";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { skippedFiles } from "../../control-plane/discover/files";
import { listLeftOutFiles } from "../../control-plane/discover/left-out-files";
import { describeDamage } from "../../control-plane/plan/changes/file-changes";
import { captureFiles } from "../../control-plane/plan/changes/file-versions";
import { noteHostsTemplate } from "../../control-plane/plan/changes/other-writers";
import { countText } from "../../core/count";
import { inputError } from "../../core/errors";
import { type JsonObject, mapValues } from "../../core/json";
import { printable } from "../../core/printable";
import type { DeclaredFiles } from "../../nodes/files/declaration";
import { arrangeTree } from "../../nodes/files/tree/arrange";
import { readTree } from "../../nodes/files/tree/read";
import { emptyTree, indexName, isIgnored, treeNodesOf } from "../../nodes/files/tree/tree";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import { type CapturedTree, type CaptureTarget, crypterFor } from "../captured-files";
import { treeEdits } from "./edits";
import {
  describeWithheld,
  needsEncryption,
  type PassphraseSource,
  secretFilesKey,
  withheldStep,
  withoutContents,
} from "./secrets";

export interface SearchedNodes {
  /** Declares the live pods. */
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
  readonly healthy: readonly string[];
}

/** Returns undefined if the nodes have no files. `settings` has the stack's `nodes` and `etcd`. */
export async function captureTree(
  target: CaptureTarget,
  searched: SearchedNodes,
  settings: JsonObject,
  source: PassphraseSource,
): Promise<CapturedTree | undefined> {
  const folder = join(target.cwd, "stacks", target.stack, "files");
  const before = fs.existsSync(join(folder, indexName)) ? readTree(folder, {}) : emptyTree;
  const found: Record<string, DeclaredFiles> = {};
  const skipped: string[] = [];
  const doubts: string[] = [];
  for (const name of searched.healthy) {
    const node = observedNode(searched.observations, name);
    const unknown = [node?.files, node?.certificates].find((section) => section?.kind === "unknown");
    if (node === undefined || unknown !== undefined)
      throw inputError(`could not read the files of ${name}: ${unknown?.reason ?? "the node is unreachable"}`, {
        hint: "run the command again; or use --no-files, which leaves these files unprotected",
      });
    const proven = withProvenEncryption(searched, name, captureFiles(searched, node));
    const files = Object.entries(proven.files).filter(([path]) => !isIgnored(before.index, path));
    for (const { path, reason } of proven.doubts.filter((doubt) => !isIgnored(before.index, doubt.path)))
      doubts.push(
        printable(`not verified: ${name}: ${path}: ${reason}; \`quorate capture --update\` gives the next step`),
      );
    const invalid = files
      .filter(([path, file]) => "content" in file && file.content?.trim() && describeDamage(node, path))
      .map(([path]) => path);
    skipped.push(
      ...invalid.map(
        (path) => `${name}: ${path}: ${describeDamage(node, path)}; correct it, then run \`quorate capture --update\``,
      ),
    );
    if (files.length > 0) found[name] = withoutContents(Object.fromEntries(files), invalid);
    skipped.push(...skippedFiles(node).map(({ path, reason }) => printable(`${name}: ${path}: ${reason}`)));
  }
  const all = Object.values(found).flatMap((files) => Object.entries(files));
  if (all.length === 0) return undefined;
  const sensitive = [...new Set(all.filter(([path, file]) => needsEncryption(path, file)).map(([path]) => path))];
  const crypter = sensitive.length === 0 ? undefined : await crypterFor(target, source);
  const withheld = crypter === undefined ? sensitive : [];
  const storable = mapValues(found, (files) => withoutContents(files, withheld));
  const tree = arrangeTree(storable, treeNodesOf(settings), { ...emptyTree, index: { ...before.index, nodes: {} } });
  const sealed = tree.secrets.map((name) => [name, { secure: crypter?.encrypt(tree.contents[name] ?? "") }]);
  const count = new Set(all.filter(([, file]) => !("absent" in file)).map(([path]) => path)).size;
  const broken = Object.keys(searched.controlPlane.nodes).filter((name) => !searched.healthy.includes(name));
  return {
    edits: treeEdits(folder, before, tree),
    settings: {
      "quorate:files": `${target.stack}/files`,
      ...(crypter && { [secretFilesKey]: Object.fromEntries(sealed) }),
    },
    salt: crypter?.salt,
    skipped: [...skipped, ...withheld.map((path) => `${describeWithheld(path)}; ${withheldStep}`)],
    notes: [
      `files: ${countText(count, "file")}, declared${crypter === undefined ? "" : `; encrypted: ${sensitive.join(", ")}`}`,
      ...describeUnprotected(searched, found, (path) => isIgnored(before.index, path)),
      ...doubts,
      ...broken.map((name) => `files: none declared for ${name}; after its repair, run \`quorate capture --update\``),
    ],
  };
}

/** Names the other writers, and counts the named files that are not declared. */
function describeUnprotected(
  { controlPlane, observations }: SearchedNodes,
  found: Readonly<Record<string, DeclaredFiles>>,
  isIgnoredPath: (path: string) => boolean,
): readonly string[] {
  const written = Object.entries(found).flatMap(([name, files]) => {
    const node = observedNode(observations, name);
    return [
      ...Object.entries(files).flatMap(([path, file]) =>
        "writtenBy" in file
          ? `${path} is written by ${file.writtenBy}, so \`up\` restores it only if it is damaged`
          : [],
      ),
      ...(node ? noteHostsTemplate(node, files) : []).map(({ cause, nextStep }) => `${cause}; ${nextStep}`),
    ];
  });
  const leftOut = listLeftOutFiles(controlPlane, observations, found, isIgnoredPath);
  const count = new Set(leftOut.map(({ path }) => path)).size;
  const listing = `${countText(count, "named file")} left out; \`quorate capture --update --preview-only\` gives the reasons`;
  return [...new Set(written), ...(count === 0 ? [] : [listing])].map((line) => printable(`files: ${line}`));
}
