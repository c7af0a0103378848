// Reads the files that a stack declares for its nodes, from the directory in `quorate:files` and from `quorate:secretFiles`.

import * as path from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { quorate } from "../src/core/advice";
import { isRecoveryError } from "../src/core/errors";
import { mapValues } from "../src/core/json";
import { isOpaqueKey } from "../src/nodes/files/declaration";
import { plainText } from "../src/nodes/files/declared-text";
import { loadBalancerUnits } from "../src/nodes/files/known-readers";
import { isTextAsCaptured } from "../src/nodes/files/tree/checksums";
import { plainContents } from "../src/nodes/files/tree/encrypt";
import { findTreeMistakes, findUnusedParts, readTree } from "../src/nodes/files/tree/read";
import { contentNameFor, type FileTree, filesOf, type TreeNode, treeNodesOf } from "../src/nodes/files/tree/tree";
import type { ControlPlaneNodeArgs } from "../src/resources";
import { configError, isSecretSetting, stackSettings } from "./stack-config";

type FileArgs = Pick<ControlPlaneNodeArgs, "files">;

/** Returns the `files` argument of each node that has one. @throws RunError that lists the errors in the directory. */
export function readNodeFiles(
  folder: string,
  secrets: Readonly<Record<string, string>> = {},
  nodes: readonly TreeNode[] = treeNodesOf(stackSettings()),
): Record<string, FileArgs> {
  if (Object.keys(secrets).length > 0 && !isSecretSetting("secretFiles"))
    throw configError(["quorate:secretFiles: must be encrypted; see docs/how-to/node-files.md"]);
  let tree: FileTree;
  try {
    tree = readTree(folder, secrets);
  } catch (error) {
    if (!isRecoveryError(error)) throw error;
    const { message, problems } = error;
    throw configError(problems.length === 0 ? [message] : problems.map((problem) => `${message}: ${problem}`));
  }
  const mistakes = findTreeMistakes(folder, tree, nodes);
  if (mistakes.length > 0) throw configError(mistakes);
  for (const warning of findUnusedParts(folder, tree, nodes)) void pulumi.log.warn(warning);
  warnOfPlainCredentials(plainContents(tree).map((name) => path.join(folder, name)));
  const args: Record<string, FileArgs> = {};
  for (const node of nodes) {
    const declared = filesOf(tree, node);
    if (declared === undefined) continue;
    const files = mapValues(declared, (file, path) => {
      if (isOpaqueKey(file) && tree.secrets.includes(contentNameFor(tree, path, node.name)))
        return { ...file, fingerprint: pulumi.secret(file.fingerprint) };
      if (file.kind !== "configuration" || file.content === undefined) return file;
      const { content } = file;
      const isSecret = tree.secrets.includes(contentNameFor(tree, path, node.name));
      // A text that was captured from a working node is declared as it is.
      const options = isTextAsCaptured(tree, node, path, content) && {
        checkSyntax: false,
        ...(content !== plainText(content) && { keepLineEndings: true }),
      };
      return { ...file, ...options, content: isSecret ? pulumi.secret(content) : content };
    });
    args[node.name] = { files } as FileArgs;
  }
  return args;
}

/** Earlier releases wrote some credentials in plain text. Such a project still works. */
export function warnOfPlainCredentials(files: readonly string[]): void {
  if (files.length === 0) return;
  const names = files.map((file) => path.relative("", file)).join(", ");
  const command = quorate("capture", "--update", "--stack", pulumi.getStack());
  void pulumi.log.warn(
    `a credential may be stored in plain text in ${names}; run ${command} to encrypt it, and change it if it was committed`,
  );
}

/** Returns the load balancers that read a node's files, as services. `capture` finds those files only if they serve the API endpoint. */
export function loadBalancersOf({ files = {} }: FileArgs = {}): Record<string, Record<string, never>> {
  const readers = Object.values(files as Record<string, { services?: string[] }>).flatMap(
    ({ services = [] }) => services,
  );
  return Object.fromEntries(loadBalancerUnits.filter((unit) => readers.includes(unit)).map((unit) => [unit, {}]));
}
