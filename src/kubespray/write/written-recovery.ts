// Compares a recovery directory with the files that quorate would write now, to find missing, edited or invalid files.

import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { filesBelow } from "../../core/files-below";
import { checkWrittenInventory } from "../prove/recovery";
import { tagTraits } from "../read/kubespray-version";
import type { LoadedRecoveryOptions } from "../read/recovery-options";
import type { RecoveryResult, RenderedFile } from "../recovery";
import { resetGuard } from "../text/command";

/** Maps each file name or violation code to its problem. Empty if the recovery directory is still valid. */
export type Unproven = Readonly<Record<string, string>>;

/** Returns the SHA-256 of a recovery's files. Pass the files in the order in which Quorate generates them. */
export function digestOf(files: readonly Pick<RenderedFile, "path" | "text">[]): string {
  const texts = files.map(({ path, text }) => [path, text]);
  return createHash("sha256").update(JSON.stringify(texts)).digest("hex");
}

/** Returns the known safety defect of a directory that an earlier release wrote, and the missing file that shows it. */
export function findSafetyDefect({ folder, request: { tree } }: LoadedRecoveryOptions) {
  const has = (name: string): boolean => existsSync(join(folder, name));
  if (!has("prepare.yml") || has("finished")) return undefined;
  if (!has("preflight.yml"))
    return {
      missing: "preflight.yml",
      text: "prepare.yml stops etcd without checking the live hosts first, so a wrong host name can cause the loss of quorum",
    };
  if (has(resetGuard) || tree === undefined || !tagTraits(tree).resetsAfterFailedJoin) return undefined;
  return { missing: resetGuard, text: "after a failed join, kubespray runs kubeadm reset, which deletes etcd's data" };
}

/**
 * Compares the output directory with a newly derived recovery. The inventory may be edited manually if it still meets every rule.
 * All other files must match exactly.
 */
export function diffWrittenRecovery(order: LoadedRecoveryOptions, result: RecoveryResult): Unproven {
  if (result.kind === "refused") {
    return Object.fromEntries(result.violations.map((violation) => [violation.code, violation.message]));
  }
  const { site, request, facts } = order;
  const unproven: Record<string, string> = {};
  const defect = findSafetyDefect(order);
  for (const { path, text } of result.files) {
    const full = join(order.folder, path);
    const written = existsSync(full) ? readFileSync(full, "utf8") : undefined;
    if (path === defect?.missing) unproven[path] = `is missing: ${defect.text}`;
    else if (written === undefined) unproven[path] = "is missing";
    else if (written !== text) {
      const isInventory = path === "hosts.ini" || path === "hosts.yml";
      const violations = isInventory ? checkWrittenInventory(site, request, facts, written) : undefined;
      if (violations === undefined) unproven[path] = "differs from the file that quorate generates";
      else if (violations.length > 0) unproven[path] = violations.map((violation) => violation.message).join("; ");
    }
  }
  return { ...unproven, ...diffSiblings(order) };
}

/** Compares the copied directories with their originals. `credentials` may have extra files, because kubespray adds some as it runs. */
function diffSiblings({ folder, site }: LoadedRecoveryOptions): Unproven {
  const unproven: Record<string, string> = {};
  for (const { from, to: sibling } of site.copies ?? []) {
    const original = filesBelow(from);
    for (const name of original) {
      const path = `${sibling}/${name}`;
      const copy = join(folder, path);
      if (!existsSync(copy)) unproven[path] = "is missing";
      else if (!readFileSync(copy).equals(readFileSync(join(from, name))))
        unproven[path] = "differs from the file next to the original inventory";
    }
    if (sibling === "credentials") continue;
    for (const name of filesBelow(join(folder, sibling)).filter((entry) => !original.includes(entry)))
      unproven[`${sibling}/${name}`] = "does not exist next to the original inventory";
  }
  return unproven;
}
