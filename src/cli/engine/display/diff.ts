// Formats the difference between two states of a resource as nested text, down to the changed field:
//   ~ command: [
//       ~ [0]: "kube-schedulerrrr" => "kube-scheduler"

import { type PathPart, parsePath } from "../../../core/property-path";
import type { Step } from "../../../engine/events";
import { findAtPath } from "../../../engine/property-path";
import {
  isPropertyList,
  isPropertyMap,
  type PropertyMap,
  type PropertyValue,
  valuesEqual,
} from "../../../engine/property-value";
import { keyed, renderInline, renderShort, renderValue } from "./values";

/** A difference: a changed value, or the differing parts of a list or map. */
type DiffNode =
  | { readonly kind: "leaf"; readonly old: PropertyValue | undefined; readonly new: PropertyValue | undefined }
  | { readonly kind: "branch"; readonly list: boolean; readonly children: ReadonlyMap<PathPart, DiffNode> };

/** Compares two values. Returns undefined if they are equal. */
export function diffValues(old: PropertyValue | undefined, now: PropertyValue | undefined): DiffNode | undefined {
  if (valuesEqual(old, now)) return undefined;
  if (isPropertyMap(old) && isPropertyMap(now)) {
    const names = [...new Set([...Object.keys(old), ...Object.keys(now)])].sort();
    return branchOf(names, (name) => diffValues(old[name], now[name]));
  }
  if (isPropertyList(old) && isPropertyList(now)) {
    const indexes = [...(old.length > now.length ? old : now).keys()];
    return branchOf(indexes, (index) => diffValues(old[index], now[index]));
  }
  return { kind: "leaf", old, new: now };
}

function branchOf<Key extends PathPart>(keys: readonly Key[], diff: (key: Key) => DiffNode | undefined): DiffNode {
  const children = new Map<PathPart, DiffNode>();
  for (const key of keys) {
    const node = diff(key);
    if (node !== undefined) children.set(key, node);
  }
  return { kind: "branch", list: typeof keys[0] === "number", children };
}

/** Builds a diff tree from the property paths that the provider reported as changed. */
function diffPaths(step: Step): DiffNode | undefined {
  const detailed = step.diff.detailedDiff;
  if (detailed === undefined || step.old === undefined || step.new === undefined) return undefined;
  const root = new Map<PathPart, DiffNode>();
  for (const path of [...detailed.keys()].sort()) {
    const inputDiff = detailed.get(path)?.inputDiff === true;
    const parts = parsePath(path);
    const old = findAtPath(inputDiff ? step.old.inputs : step.old.outputs, parts);
    // Ignore the old value for an "add" and the new value for a "delete": in a list, that index may contain another, unchanged element.
    const kind = detailed.get(path)?.kind;
    const before = kind === "add" ? undefined : (old ?? findAtPath(step.old.inputs, parts));
    const node = diffValues(before, kind === "delete" ? undefined : findAtPath(step.new.inputs, parts));
    if (node !== undefined) insert(root, parts, node);
  }
  return root.size === 0 ? undefined : { kind: "branch", list: false, children: root };
}

function insert(into: Map<PathPart, DiffNode>, path: readonly PathPart[], node: DiffNode): void {
  const [first, ...rest] = path;
  if (first === undefined) return;
  if (rest.length === 0) {
    into.set(first, node);
    return;
  }
  const present = into.get(first);
  const children = new Map(present?.kind === "branch" ? present.children : []);
  insert(children, rest, node);
  into.set(first, { kind: "branch", list: typeof rest[0] === "number", children });
}

function renderNode(key: PathPart, node: DiffNode, indent: number): readonly string[] {
  const name = typeof key === "number" ? `[${key}]` : key;
  const pad = " ".repeat(indent);
  if (node.kind === "branch") {
    const [open, close] = node.list ? ["[", "]"] : ["{", "}"];
    const inner = [...node.children].flatMap(([child, diff]) => renderNode(child, diff, indent + 4));
    return [`${pad}~ ${name}: ${open}`, ...inner, `${pad}  ${close}`];
  }
  if (node.old === undefined) return keyed(`${pad}+ ${name}`, renderValue(node.new, indent + 2, "+"));
  if (node.new === undefined) return keyed(`${pad}- ${name}`, renderValue(node.old, indent + 2, "-"));
  const [before, after] = [renderInline(node.old), renderInline(node.new)];
  if (before !== undefined && after !== undefined) return [`${pad}~ ${name}: ${before} => ${after}`];
  return [`${pad}~ ${name}:`, ...renderLines(node.old, "-", indent + 4), ...renderLines(node.new, "+", indent + 4)];
}

function renderLines(value: PropertyValue, sign: string, indent: number): readonly string[] {
  const pad = " ".repeat(indent);
  const inline = renderInline(value);
  if (inline !== undefined) return [`${pad}${sign} ${inline}`];
  if (typeof value === "string")
    return value
      .replace(/\n$/, "")
      .split("\n")
      .map((line) => `${pad}${sign} ${line}`);
  return keyed(`${pad}${sign}`, renderValue(value, indent, sign), " ");
}

function renderTree(tree: DiffNode | undefined, indent: number): readonly string[] {
  if (tree?.kind !== "branch") return [];
  return [...tree.children].flatMap(([key, node]) => renderNode(key, node, indent));
}

/** Compares the inputs before and after a step. Returns undefined if they are equal or if either state is missing. */
function diffInputs(step: Step): DiffNode | undefined {
  if (step.old === undefined || step.new === undefined) return undefined;
  return (step.op === "refresh" ? undefined : diffPaths(step)) ?? diffValues(step.old.inputs, step.new.inputs);
}

/** Formats a step's changes. For a refresh it compares the outputs, and for any other step the inputs. */
export function renderStepDiff(step: Step, indent: number): readonly string[] {
  if (step.op !== "refresh") return renderTree(diffInputs(step), indent);
  return step.old === undefined ? [] : renderTree(diffValues(step.old.outputs, step.new?.outputs ?? {}), indent);
}

/** Formats all properties of a created or deleted resource. */
export function renderProperties(properties: PropertyMap, indent: number): readonly string[] {
  const pad = " ".repeat(indent);
  const names = Object.keys(properties).sort();
  const width = Math.max(0, ...names.map((name) => name.length));
  return names.flatMap((name) => keyed(`${pad}${name.padEnd(width)}`, renderValue(properties[name], indent, " ")));
}

/** Changes beyond this limit are counted but not listed. */
const changesMax = 20;

/** Returns each changed property as `path: old => new`. */
export function changedProperties(step: Step): readonly string[] {
  const tree = step.op === "update" ? diffInputs(step) : undefined;
  if (tree === undefined) return [];
  const lines = changesIn(tree, "");
  const rest = lines.length - changesMax;
  return rest > 0 ? [...lines.slice(0, changesMax), `and ${rest} more`] : lines;
}

function changesIn(node: DiffNode, path: string): readonly string[] {
  if (node.kind === "branch")
    return [...node.children].flatMap(([key, child]) => {
      if (typeof key === "number") return changesIn(child, `${path}[${key}]`);
      return changesIn(child, path === "" ? key : `${path}.${key}`);
    });
  const [before, after] = [node.old, node.new].map((value) => renderShort(value));
  return [`${path}: ${before} => ${after}`];
}
