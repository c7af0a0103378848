// Types for static pod settings and files that are unsafe to revert. Also defines the values that were last applied.

import { createHash } from "node:crypto";
import { z } from "zod";

/** A setting that exists on a node but not in the declaration. `up` does not revert it. */
export interface LiveChange {
  readonly node: string;
  readonly pod: string;
  readonly container: string;
  /** `image`, or the name of a flag with its dashes. */
  readonly setting: string;
  /** The image, or the values of the flag. */
  readonly live: readonly string[];
  readonly declared: readonly string[];
  /** The node where the setting was observed. If the manifest on `node` is missing or broken, this is another node. */
  readonly seenOn: string;
  /** What reverting it would break. */
  readonly risk: string;
}

export const imageSetting = "image";

export const repairsOnlySchema = z
  .boolean()
  .optional()
  .describe("Repair the faults, and leave edits and working changes as they are on the nodes. Default: false.");

export const revertWorkingChangesSchema = z
  .boolean()
  .optional()
  .describe(
    "Revert every working change without asking. Risks to data, quorum, keys and versions still need consent. Default: false.",
  );

/** Returns the `from` for a file that may hold a credential. The risk's ID is printed, so it names the time of the last change. */
export function consentByTime(changedAtSeconds = 0): string {
  return `changed:${Math.floor(changedAtSeconds)}`;
}

/**
 * Node -> pod -> setting -> value. For the setting `image <container>`, the value is a version number. For a flag, the value is a digest
 * of the flag's values, so that the state contains no secrets. A flag that was not set has no key. A file has its path in place of a pod.
 */
export const lastAppliedSchema = z.record(z.string(), z.record(z.string(), z.record(z.string(), z.string())));

export type LastApplied = z.infer<typeof lastAppliedSchema>;

export function digestOf(values: readonly string[]): string {
  return createHash("sha256").update(JSON.stringify(values)).digest("hex").slice(0, 16);
}
