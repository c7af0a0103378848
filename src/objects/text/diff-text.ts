// Renders a diff of objects: as a list, and as the cost of a restore.

import { countText } from "../../core/count";
import { printable } from "../../core/printable";
import { tableLines } from "../../core/table";
import type { ObjectChange, ObjectDiff } from "../diff";
import { type ChangeGroup, groupChanges } from "../diff-summary";

type Change = ObjectChange["change"];

const order: readonly Change[] = ["removed", "added", "recreated", "changed"];
const namesMax = 3;
const rowsMax = 40;

/** Makes a name from etcd safe for one cell of a table. */
export const cellText = (text: string): string => printable(text).replace(/[\n\t]/g, " ");

const countOf = (changes: readonly ObjectChange[], change: Change): number =>
  changes.filter((other) => other.change === change).length;

/** Returns one line for each object, with volumes and nodes first. */
export function changeLines(changes: readonly ObjectChange[]): readonly string[] {
  const groups = groupChanges(changes);
  // There can be too many rows for tableLines, which passes a column as arguments.
  const width = groups.reduce((widest, { kind }) => Math.max(widest, cellText(kind).length), 0);
  return groups.flatMap(({ kind, namespace, names }) =>
    order.flatMap((change) =>
      names[change].map((name) => {
        const path = namespace === "" ? name : `${namespace}/${name}`;
        return `${change.padEnd(9)}  ${cellText(kind).padEnd(width)}  ${cellText(path)}`;
      }),
    ),
  );
}

/** Returns the totals, such as "2 removed, 1 changed". */
export function changeTotals(changes: readonly ObjectChange[]): string {
  const totals = order.map((change) => ({ change, count: countOf(changes, change) })).filter(({ count }) => count > 0);
  return totals.map(({ change, count }) => `${count} ${change}`).join(", ") || "no differences";
}

/** Returns the counts by kind and namespace as a table. Long tables are cut, but never within the volumes and nodes. */
export function groupLines(groups: readonly ChangeGroup[], headings: readonly string[] = order): readonly string[] {
  const shown = groups.filter(({ isInfrastructure }, index) => isInfrastructure || index < rowsMax);
  const rows = shown.map(({ kind, namespace, names }) => {
    const all = order.flatMap((change) => names[change]);
    const examples = [...all.slice(0, namesMax), ...(all.length > namesMax ? ["..."] : [])].join(", ");
    const counts = order.map((change) => String(names[change].length || "-"));
    return [kind, namespace || "-", ...counts, examples].map(cellText);
  });
  const table = tableLines([["kind", "namespace", ...headings, "names"].map((text) => text.toUpperCase()), ...rows]);
  const hidden = groups.length - shown.length;
  return hidden === 0 ? table : [...table, `and ${countText(hidden, "more row")}; --json has all rows`];
}

/** Renders what a restore will do to the objects. Pass `diffKeySpaces(live, restored)`. The text has no final newline. */
export function renderRestoreCost({ changes }: ObjectDiff): string {
  if (changes.length === 0) return "The restore changes no objects, apart from Events and Leases.";
  const groups = groupChanges(changes);
  const reverted = countOf(changes, "changed") + countOf(changes, "recreated");
  const summary =
    `After the restore, ${countText(countOf(changes, "removed"), "object")} will vanish, ` +
    `${countOf(changes, "added")} will come back, and ${reverted} will revert to an earlier state.`;
  const table = groupLines(groups, ["vanish", "come back", "replaced", "revert"]).map((line) => `  ${line}`);
  return [summary, ...table, ...warnings(groups)].join("\n");
}

function warnings(groups: readonly ChangeGroup[]): readonly string[] {
  const has = (kind: RegExp, change: Change): boolean =>
    groups.some((group) => kind.test(group.kind) && group.names[change].length + group.names.recreated.length > 0);
  const volume = /^PersistentVolume(Claim)?$/;
  const all: readonly (readonly [boolean, string])[] = [
    [has(volume, "removed"), "Volumes that vanish keep their disks, but Kubernetes will no longer know about them."],
    [
      has(volume, "added"),
      "Volumes that come back may point to deleted disks. A restore does not bring back their data.",
    ],
    [
      has(/^Node$/, "removed"),
      "Nodes that vanish register again when their kubelet restarts, without the labels added since.",
    ],
    [has(/^Node$/, "added"), "Nodes that come back stay NotReady if their machines are gone."],
  ];
  return all.filter(([applies]) => applies).map(([, text]) => text);
}
