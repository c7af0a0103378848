// A recovery on disk, compared with what quorate would write now: what is missing, edited or no longer proven.

import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { checkWrittenInventory } from "../prove/recovery";
import type { ReadOrder } from "../read/read-order";
import type { RecoveryResult } from "../recovery";

/** Why a recovery on disk does not prove any more: file or violation code -> what is wrong. Empty: it proves. */
export type Unproven = Readonly<Record<string, string>>;

/**
 * Compares the folder of an order with what would be written for the order now. An inventory that was edited by hand may, as long as
 * every rule holds; all other files are as quorate writes them.
 */
export function diffWrittenRecovery(order: ReadOrder, result: RecoveryResult): Unproven {
  if (result.kind === "refused") {
    return Object.fromEntries(result.violations.map((violation) => [violation.code, violation.message]));
  }
  const { site, request, facts } = order;
  const unproven: Record<string, string> = {};
  for (const { path, text } of result.files) {
    const full = join(order.folder, path);
    const written = existsSync(full) ? readFileSync(full, "utf8") : undefined;
    if (written === undefined) unproven[path] = "is missing";
    else if (written !== text) {
      const isInventory = path === "hosts.ini" || path === "hosts.yml";
      const violations = isInventory ? checkWrittenInventory(site, request, facts, written) : undefined;
      if (violations === undefined) unproven[path] = "is not what quorate writes";
      else if (violations.length > 0) unproven[path] = violations.map((violation) => violation.message).join("; ");
    }
  }
  return { ...unproven, ...diffSiblings(order) };
}

/** The variables that were copied from beside the original. kubespray adds credentials of its own while it runs. */
function diffSiblings({ folder, site }: ReadOrder): Unproven {
  const unproven: Record<string, string> = {};
  for (const { from, to: sibling } of site.copies ?? []) {
    const original = listFiles(from);
    for (const name of original) {
      const path = `${sibling}/${name}`;
      const copy = join(folder, path);
      if (!existsSync(copy)) unproven[path] = "is missing";
      else if (!readFileSync(copy).equals(readFileSync(join(from, name))))
        unproven[path] = "differs from the file beside the original inventory";
    }
    if (sibling === "credentials") continue;
    for (const name of listFiles(join(folder, sibling)).filter((entry) => !original.includes(entry)))
      unproven[`${sibling}/${name}`] = "is not beside the original inventory";
  }
  return unproven;
}

function listFiles(folder: string): readonly string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => statSync(join(folder, name)).isFile())
    .sort();
}
