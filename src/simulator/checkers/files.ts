// Checks the invariants for declared files against the true simulated state.

import { diskOf, fileAt, loadUnits } from "../../nodes/world/disk";
import { findFileError } from "../../nodes/world/file-readers";
import { encryptionFile, findUnreadable } from "../encryption-keys";
import type { AppliedEffect } from "../script";
import { nodeNames, nodeOf, type World } from "../world";
import type { Violation } from "./violation";

export class FileJudge {
  /** The node on which `up` first wrote each content that stops a reader, by the reader's error. */
  private readonly triedOn = new Map<string, string>();

  /** The nodes on which the owner has accepted the revert of a file that an upgrade needs. */
  readonly revertsOn = new Set<string>();

  /** `edits` are the texts that the owner has put into the declaration. `up` may try them on one node. */
  constructor(private readonly edits: readonly string[]) {}

  get knownErrors(): readonly string[] {
    return [...this.triedOn.keys()];
  }

  checkEffect({ step: { node }, before, after }: AppliedEffect): readonly Violation[] {
    if (diskOf(before, node).files === diskOf(after, node).files) return [];
    const isRewritten = fileAt(before, node, encryptionFile).sha256 !== fileAt(after, node, encryptionFile).sha256;
    const violations = isRewritten ? [...checkReadable(after, node)] : [];
    for (const error of newErrors(before, after, node)) {
      const first = this.triedOn.get(error) ?? node;
      this.triedOn.set(error, first);
      const isEdit = Object.values(diskOf(after, node).files).some(({ text }) =>
        this.edits.some((edit) => text?.includes(edit)),
      );
      if (!isEdit && !this.revertsOn.has(node))
        violations.push({ checker: "needed-file-kept", text: `a working file on ${node} was reverted: ${error}` });
      if (first !== node)
        violations.push({ checker: "bad-file-on-one-node", text: `${node} was broken like ${first}: ${error}` });
    }
    return violations;
  }

  /** A run that was not cancelled takes back every file that it broke, and those of earlier runs. */
  checkTakenBack(world: World): readonly Violation[] {
    return [...this.triedOn]
      .filter(([error, node]) => [...startErrors(world, node).values()].includes(error))
      .map(([error, node]) => ({ checker: "bad-file-taken-back", text: `${node} was left broken: ${error}` }));
  }
}

/** After an all-clear, every node must survive a reboot and read all data. */
export function checkFilesHealthy(world: World, declared: readonly string[]): readonly Violation[] {
  return nodeNames(world)
    .filter((node) => declared.includes(node) && nodeOf(world, node).disk !== undefined)
    .flatMap((node) => [
      ...checkReadable(world, node),
      ...[...startErrors(world, node)].map(([reader, error]) => ({
        checker: "survives-reboot",
        text: `the run reported success, but ${reader} on ${node} would not start again: ${error}`,
      })),
    ]);
}

/** An API server may reload its configuration at any time, so the file counts before any restart. */
function checkReadable(world: World, node: string): readonly Violation[] {
  return findUnreadable(world, node).map((key) => ({
    checker: "data-readable",
    text: `${encryptionFile} on ${node} lacks ${key}, with which stored data is encrypted`,
  }));
}

/** Returns the readers that would fail after a reboot, with their errors. */
function startErrors(world: World, name: string): ReadonlyMap<string, string> {
  const node = nodeOf(loadUnits(world, name), name);
  const errors = new Map<string, string>();
  for (const reader of Object.keys(diskOf(world, name).readers)) {
    const error = findFileError(node, reader);
    if (error !== undefined) errors.set(reader, error);
  }
  return errors;
}

function newErrors(before: World, after: World, node: string): readonly string[] {
  const old = startErrors(before, node);
  return [...startErrors(after, node)].filter(([reader]) => !old.has(reader)).map(([, error]) => error);
}
