// Reads and changes the file tree of an existing stack.

import * as fs from "node:fs";
import * as path from "node:path";
import { isDeepStrictEqual } from "node:util";
import { inputError } from "../../core/errors";
import { mapValues, objectAt, textAt } from "../../core/json";
import { type Crypter, openCrypter } from "../../engine/passphrase";
import { type FoundStack, passphraseFor, usesPassphrase } from "../../engine/stack";
import { StackConfig } from "../../engine/stack-config";
import { readTree } from "../../nodes/files/tree/read";
import { emptyTree, type FileTree } from "../../nodes/files/tree/tree";
import { freeFolder, otherStacks, settingsOf } from "../update/stack-files";
import { type FileEdit, treeEdits } from "./edits";
import { changedSecrets, type PassphraseSource, setSecrets } from "./secrets";

export interface TreeChange {
  readonly edits: readonly FileEdit[];
  readonly changesSettings: boolean;
  /** Edits the settings in memory. @throws RecoveryError "input" if the stored tree has changed in the meantime. */
  prepare(config: Pick<StackConfig, "set" | "remove">): void;
}

function folderOf({ project }: FoundStack, stack: string): string | undefined {
  const given = textAt(settingsOf(project, stack), "files");
  const folder = given && path.resolve(project.programDirectory, given);
  return folder && fs.existsSync(folder) ? fs.realpathSync(folder) : folder;
}

/** Without a crypter, the secret contents stay encrypted. */
export function readStoredTree(stack: FoundStack, crypter?: Crypter): FileTree {
  const folder = folderOf(stack, stack.name);
  if (folder === undefined) return emptyTree;
  const sealed = mapValues(
    objectAt(settingsOf(stack.project, stack.name), "secretFiles"),
    (value) => textAt(value, "secure") ?? "",
  );
  return readTree(folder, crypter === undefined ? sealed : mapValues(sealed, (text) => crypter.decrypt(text)));
}

/** Returns the key of the stack's secret contents, or undefined if it has none. */
export async function crypterOfTree(stack: FoundStack, source: PassphraseSource): Promise<Crypter | undefined> {
  if (readStoredTree(stack).secrets.length === 0) return undefined;
  if (!usesPassphrase(stack))
    throw inputError("cannot edit quorate:secretFiles: the stack's secrets are not encrypted with a passphrase", {
      hint: "pass --no-files, and edit the files by hand, as docs/how-to/node-files.md describes",
    });
  return openCrypter(await passphraseFor(source), StackConfig.read(stack.project, stack.name).findSalt());
}

/** A directory that another stack also uses is left unchanged, and this stack gets its own. */
export function planTreeChange(stack: FoundStack, before: FileTree, after: FileTree, crypter?: Crypter): TreeChange {
  const used = folderOf(stack, stack.name);
  const isOwn =
    used !== undefined && !otherStacks(stack.project, stack.name).some((other) => folderOf(stack, other) === used);
  const folder = isOwn ? used : freeFolder(stack, "files");
  return {
    edits: treeEdits(folder, before, after),
    changesSettings: !isOwn || changedSecrets(before, after).length > 0,
    prepare(config) {
      if (!isDeepStrictEqual(readStoredTree(stack, crypter), before))
        throw inputError("the declared files changed after the diff was computed; nothing was written", {
          hint: "run the command again",
        });
      if (!isOwn) config.set("quorate:files", path.relative(stack.project.programDirectory, folder), undefined);
      setSecrets(config, before, after, crypter);
    },
  };
}
