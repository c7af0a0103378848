// Finds the contents of a tree that hold a credential in plain text, and turns them into secrets.

import { mayHoldCredential } from "../credentials";
import type { FileTree } from "./tree";
import { secretChecksumName } from "./tree";

export function plainContents({ contents, secrets }: FileTree): readonly string[] {
  return Object.keys(contents).filter(
    (name) => !secrets.includes(name) && mayHoldCredential(name, contents[name] ?? ""),
  );
}

/** The contents stay the same, so an edit by the owner is still known as one. */
export function withCredentialsEncrypted(tree: FileTree): FileTree {
  const names = plainContents(tree);
  const all = Object.entries(tree.index.checksums);
  const moved = all
    .filter(([name]) => names.includes(name))
    .map(([name, sum]) => [secretChecksumName(name), sum] as const);
  return {
    index: { ...tree.index, checksums: Object.fromEntries(all.filter(([name]) => !names.includes(name))) },
    contents: { ...tree.contents, ...Object.fromEntries(moved) },
    secrets: [...tree.secrets, ...names, ...moved.map(([name]) => name)],
  };
}
