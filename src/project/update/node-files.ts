// The part of `quorate capture --update` that concerns the nodes' files other than manifests.

import { type FilesUpdate, listAdoptedFiles } from "../../control-plane/capture/files";
import type { FileOrigin } from "../../control-plane/capture/node-files";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { note } from "../../core/finding";
import { mapValues } from "../../core/json";
import type { FoundStack, StackLocation } from "../../engine/stack";
import { StackConfig } from "../../engine/stack-config";
import { isOpaqueKey } from "../../nodes/files/declaration";
import { arrangeTree } from "../../nodes/files/tree/arrange";
import { isEntryAsCaptured, isTextAsCaptured } from "../../nodes/files/tree/checksums";
import { plainContents, withCredentialsEncrypted } from "../../nodes/files/tree/encrypt";
import { isIgnored, treeNodesOf } from "../../nodes/files/tree/tree";
import { hasHandWrittenProgram } from "../hand-written";
import {
  describeWithheld,
  findCrypter,
  needsEncryption,
  type PassphraseSource,
  withheldStep,
  withoutContents,
} from "../node-files/secrets";
import { crypterOfTree, planTreeChange, readStoredTree } from "../node-files/stored-tree";
import { settingsOf } from "./stack-files";

/** Returns undefined if the resource's files do not come from the stack's directory: a program declares them, or BOSH owns them. */
export async function openNodeFiles(location: StackLocation & PassphraseSource, stack: FoundStack, resource: string) {
  const settings = settingsOf(stack.project, stack.name);
  const hasTree = ["kubeadm", "kubespray"].includes(String(settings.topology)) && !hasHandWrittenProgram(location);
  if (!hasTree || resource !== "ControlPlane control-plane") return undefined;
  let crypter = await crypterOfTree(stack, location);
  const before = readStoredTree(stack, crypter);
  const nodes = treeNodesOf(settings);
  const origin: FileOrigin = {
    isIgnored: (path) => isIgnored(before.index, path),
    isAsCaptured(name, path, text) {
      const node = nodes.find((candidate) => candidate.name === name);
      return node && isTextAsCaptured(before, node, path, text);
    },
    isEntryEdited: (name, path) => nodes.some((node) => node.name === name && !isEntryAsCaptured(before, node, path)),
  };
  const plan = async (declared: ControlPlaneDeclaration, live: FilesUpdate["files"]) => {
    const sensitive = listAdoptedFiles(declared, live).filter(({ node, path }) => {
      const [old, file] = [declared.nodes[node]?.files?.[path], live[node]?.[path]];
      const isStored = old?.kind === "configuration" && file?.kind === "configuration" && old.content === file.content;
      const isSameKey = isOpaqueKey(old) && isOpaqueKey(file) && old.fingerprint === file.fingerprint;
      return !isStored && !isSameKey && file !== undefined && needsEncryption(path, file);
    });
    const salt = StackConfig.read(stack.project, stack.name).findSalt();
    const exposed = plainContents(before);
    if (sensitive.length + exposed.length > 0 && salt !== undefined) crypter ??= await findCrypter(location, salt);
    const withheld = crypter === undefined ? sensitive : [];
    const withheldOn = (name: string) => withheld.filter(({ node }) => node === name).map(({ path }) => path);
    const files = mapValues(live, (own, name) => own && withoutContents(own, withheldOn(name)));
    const adopted = listAdoptedFiles(declared, files);
    const arranged = adopted.length === 0 ? before : arrangeTree(files, nodes, before);
    const after = crypter === undefined ? arranged : withCredentialsEncrypted(arranged);
    const isChanged = adopted.length > 0 || (crypter !== undefined && exposed.length > 0);
    const change = isChanged ? planTreeChange(stack, before, after, crypter) : undefined;
    const notes = withheld.map(({ node, path }) =>
      note("file-not-encrypted", node, describeWithheld(path), { variant: path, nextStep: withheldStep }),
    );
    return { adopted, change, notes, exposed: { before: exposed, after: plainContents(after) } };
  };
  return { origin, plan };
}
