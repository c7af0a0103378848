// Finds the changed settings that a blame is about.

import type { Blame } from "../../../causes/blame";
import { editDistance } from "../../../core/edit-distance";
import { isJsonList, isJsonObject, objectsAt, textAt } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { observedService, observedUnit, readerStart } from "../../../nodes/files/readers";
import { containersOf, type ObservedNode, valueIn } from "../../../nodes/observation";
import { typoEditsMax } from "../../../nodes/plan/pod-diff";
import { containersIn } from "../../../nodes/pod";
import { isPod } from "../files/components";
import { type Difference, leavesOf } from "./difference";
import { keysOf, valuesOf } from "./setting";

export interface BlamedChange {
  readonly difference: Difference;
  readonly change: PropertyChange;
  /** For a list with other undeclared items, which may have worked before: its value without the rejected item. */
  readonly pruned?: string | undefined;
}

/** The kubelet may need this long to stop the old pod, and an operator to restart a service. */
const firstStartSeconds = 120;
/** The time that one failing start takes, besides the kubelet's back-off. systemd's wait of 10 s is part of it. */
const attemptSeconds = 15;
const backOffSecondsMax = 300;

/** Returns the blamed changes among the differences in the failing component's manifest and files. */
export function findBlamed(blame: Blame, differences: readonly Difference[]): readonly BlamedChange[] {
  const { settings, value, file } = blame;
  const all = differences
    .filter(({ part }) => part !== "attributes")
    .flatMap((difference) => difference.changes.map((change) => ({ difference, change })));
  if (file !== undefined) {
    const inFile = all.filter(({ difference }) => difference.subject === file);
    return inFile.length === 1 ? inFile : [];
  }
  const withValue = (some: readonly BlamedChange[]) =>
    value === undefined ? [] : some.filter((own) => isOnlyOf(own.change, value) || movesPath(own, value));
  const named = (settings ?? []).flatMap((name) =>
    differences
      .map((difference) => all.filter((own) => own.difference === difference && hasName(own.change, name)))
      .filter(({ length }) => length > 0),
  );
  const candidates = settings === undefined ? withValue(all) : [...new Set(named.flat())];
  if (candidates.length === 0 && settings?.length === 1) return inCommandLines(settings[0] ?? "", all);
  const narrowed = withValue(candidates);
  // guard: blame-one-of-several
  if (narrowed.length === 0 && !named.some(({ length }) => length === candidates.length)) return [];
  // Several rules of one list have the same keys.
  const rules = candidates.filter(({ change }) => isJsonObject(change.observed) && /\[\d+\]$/.test(change.path));
  if (narrowed.length === 0) return rules.length > 1 ? [] : candidates;
  return narrowed.map((own) => ({ ...own, pruned: withoutItem(own.change, value ?? "") }));
}

/** A unit's ExecStart is one setting with many flags, of which only the rejected one goes. */
function inCommandLines(flag: string, all: readonly BlamedChange[]): readonly BlamedChange[] {
  const word = new RegExp(`\\s+${RegExp.escape(flag)}(=\\S*)?(?=\\s|$)`, "g");
  return all.flatMap((own) => {
    const [live, declared] = valuesOf(own.change);
    const pruned = live.replace(word, "");
    const isAdded = flag.startsWith("-") && pruned !== live && declared.replace(word, "") === declared;
    return isAdded ? { ...own, pruned: pruned === declared ? undefined : pruned } : [];
  });
}

/** The kubelet calls one setting --eviction-soft and evictionSoft, and etcd prints one dash. */
function plain(name: string): string {
  return name.replace(/[^A-Za-z0-9]/g, "").toLowerCase();
}

export function hasName(change: PropertyChange, name: string): boolean {
  const wanted = name
    .replace(/\[\d+\]/g, "")
    .split(".")
    .map(plain)
    .join(" ");
  // A mistyped flag is a change of the declared one.
  const typed = change.flag === undefined ? undefined : /^-[^=]+/.exec(String(change.observed))?.[0];
  return (typed === undefined ? leavesOf(change).map(keysOf) : [keysOf(change), [typed]]).some((keys) => {
    const own = keys.map(plain);
    // A plain word of a sentence, such as "path", is no field of a Pod.
    if (keys[0] === "spec" && /^(?!image$|command$)[a-z]+$/.test(name)) return false;
    return ` ${own.join(" ")} `.includes(` ${wanted} `);
  });
}

/** Checks whether the live value has a word, an item or an address that the declared one lacks. */
export function hasValue(change: PropertyChange, value: string): boolean {
  const pattern = new RegExp(`(?<![\\w.]|\\w[/-])${RegExp.escape(value)}(?![\\w./-])`);
  const [live, declared] = [change.observed, change.desired].map((own) => JSON.stringify(own) ?? "");
  const isKey = change.desired === undefined && keysOf(change).at(-1) === value;
  return isKey || (pattern.test(live ?? "") && !pattern.test(declared ?? ""));
}

/** An added list, such as `env`, is one change. Its revert would also remove the items that nothing blames. */
function isOnlyOf(change: PropertyChange, value: string): boolean {
  const items = isJsonList(change.observed) && change.desired === undefined ? change.observed : [change.observed];
  return items.length > 0 && items.every((observed) => hasValue({ ...change, observed }, value));
}

/** Checks whether a change of a volume or its mount has taken the path from the pod. */
function movesPath({ difference: { at, subject }, change }: BlamedChange, path: string): boolean {
  const pod = at.declared.staticPods[subject] ?? {};
  const [, list, index] = /\b(volumes|volumeMounts)\[(\d+)\]/.exec(change.path) ?? [];
  if (list === undefined || change.desired === undefined) return false;
  const mounts = containersIn(pod).flatMap((container) => objectsAt(container, "volumeMounts"));
  const declared = (list === "volumes" ? objectsAt(pod, "spec", "volumes") : mounts)[Number(index)];
  const places = mounts.filter(({ name }) => name === declared?.name).map(({ mountPath }) => mountPath);
  return [...places, textAt(declared, "hostPath", "path")].some((place) => `${path}/`.startsWith(`${place}/`));
}

function withoutItem(change: PropertyChange, rejected: string): string | undefined {
  const [items = [], wanted = []] = valuesOf(change).map((value) => value.trim().split(",").filter(Boolean));
  const nameOf = (item: string): string => item.replace(/^-|=.*/g, "");
  const isRejected = (item: string): boolean => nameOf(item) === nameOf(rejected) && !wanted.includes(item);
  if (!items.some(isRejected) || items.every((item) => isRejected(item) || wanted.includes(item))) return undefined;
  // The order can matter, so a mistyped declared item is corrected in its place.
  const meant = (item: string): string | undefined =>
    wanted.find((own) => !items.includes(own) && editDistance(nameOf(own), nameOf(item)) <= typoEditsMax);
  return items.flatMap((item) => (isRejected(item) ? (meant(item) ?? []) : item)).join(",");
}

/**
 * Checks whether the readers have failed ever since the manifest or file was written. A setting that has worked, and whose file or image
 * is lost later, is no mistake: its revert would drop an authorization policy, for example.
 */
export function hasNeverWorked({ at, readers, changedAtSeconds = 0 }: Difference): boolean {
  return readers.every((reader) => {
    if (isPod(at, reader)) return hasPodNeverWorked(at.node, reader, changedAtSeconds);
    const { restarts = 0 } = observedService(at.node, reader) ?? {};
    const startedAt = readerStart(at.node, reader);
    // A service that keeps running has worked once it has started a container.
    const containers = restarts === 0 && startedAt !== undefined ? valueIn(at.node.containers)?.containers : [];
    if (containers === undefined) return false;
    if (containers.some(({ startedAtSeconds = 0 }) => startedAtSeconds > (startedAt ?? Infinity))) return false;
    const lastStart = startedAt ?? observedUnit(at.node, reader)?.lastStartAtSeconds ?? at.nowSeconds;
    return lastStart - changedAtSeconds <= firstStartSeconds + restarts * attemptSeconds;
  });
}

/** The kubelet counts a pod's restarts from its last manifest on. They must fill the time since then. */
export function hasPodNeverWorked(node: ObservedNode, pod: string, writtenAtSeconds: number): boolean {
  const containers = containersOf(node, pod);
  if (containers === undefined) return false;
  // A pod without containers has never started, unless they were all removed. Then the node has no older container either.
  const isOlder = ({ createdAtSeconds = Infinity }) => createdAtSeconds <= writtenAtSeconds + firstStartSeconds;
  if (containers.length === 0) return valueIn(node.containers)?.containers.some(isOlder) === true;
  const lastRun = Math.max(0, ...containers.map((own) => own.finishedAtSeconds ?? own.createdAtSeconds ?? 0));
  const restartCount = Math.max(0, ...containers.map((own) => own.restartCount ?? 0));
  const waits = Array.from({ length: restartCount }, (_, restart) => Math.min(10 * 2 ** restart, backOffSecondsMax));
  const failingSeconds = waits.reduce((sum, wait) => sum + wait + attemptSeconds, firstStartSeconds);
  return lastRun - writtenAtSeconds <= failingSeconds;
}
