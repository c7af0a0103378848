// Compares a failing static pod with the same pod on nodes where it is healthy. Used only if there is no more specific cause.

import { isJsonList, isJsonObject, type JsonValue } from "../../core/json";
import { withoutPasswords } from "../../core/password";
import { findPreviousCrash } from "../../nodes/previous-crash";
import type { Cause } from "../cause";
import { isWaitingForOthers } from "../log-search";
import type { NodeFacts, PodFacts } from "../node-facts";

/** The maximum number of settings in each of two lists: those found only on this node, and those found only on the healthy nodes. */
const shown = 3;

export const unlikePeers: Cause = {
  code: "unlike-peers",
  explanation: {
    meaning:
      "A static pod is not running, and its manifest differs from the manifests on the control-plane nodes where the pod is healthy.",
    cause: "The manifest was changed on this node only, or an upgrade stopped halfway.",
    act: "Compare the manifests and revert any unintended differences. `quorate capture` can create the declaration from the other control-plane nodes.",
    avoid: "Do not copy the whole file: it contains node-specific names and addresses.",
  },
  find: (node, peers) => {
    // A node's own addresses are masked before the comparison. Skip a node whose addresses are unknown: they would count as differences.
    const isComparable = ({ clues }: NodeFacts) => clues.network !== undefined;
    if (!isComparable(node)) return [];
    return node.pods.flatMap((pod) => {
      const twins = peers.filter(isComparable).flatMap((peer) => {
        const twin = peer.pod(pod.name);
        return twin !== undefined && isRunningWell(peer, twin) ? [{ peer, settings: settingsOf(peer, twin) }] : [];
      });
      if (pod.isWell || twins.length === 0 || pod.runtimeErrors.length > 0) return [];
      if (pod.errors.length > 0 && isWaitingForOthers(pod)) return [];
      const own = settingsOf(node, pod);
      const [first] = twins;
      const here = [...own].filter((setting) => twins.every(({ settings }) => !settings.has(setting)));
      const there = [...(first?.settings ?? [])].filter(
        (setting) => !own.has(setting) && twins.every(({ settings }) => settings.has(setting)),
      );
      if (here.length + there.length === 0) return [];
      const where = twins.map(({ peer }) => peer.node).join(" and ");
      const sides = [...listOf("only on this node:", here), ...listOf(`only on ${where}:`, there)];
      return [
        {
          about: pod.name,
          cause: `${pod.name} is configured differently than on ${where}, where it is healthy`,
          evidence: `${pod.fileName}: ${sides.join("; ")}`,
          nextStep: `revert any unintended differences in ${pod.fileName}`,
        },
      ];
    });
  },
};

/** `isWell` is not enough: a preview leaves out the faults of a pod whose manifest it will write. */
function isRunningWell({ seen }: NodeFacts, { name, isWell, containers: [newest] }: PodFacts): boolean {
  return isWell && newest?.state === "running" && newest.ready !== false && findPreviousCrash(seen, name) === undefined;
}

function listOf(title: string, all: readonly string[]): readonly string[] {
  const more = all.length > shown ? ` and ${all.length - shown} more` : "";
  return all.length === 0 ? [] : [`${title} ${all.slice(0, shown).join(", ")}${more}`];
}

/** Returns a pod's settings as strings, with the node's name and addresses replaced by a placeholder. */
function settingsOf({ node, clues }: NodeFacts, { pod }: PodFacts): ReadonlySet<string> {
  const own = [node, ...(clues.network?.addresses ?? []).filter((address) => !/^(127\.|::1)/.test(address))];
  const neutral = (text: string) => own.reduce((result, name) => result.replaceAll(name, "<node>"), text);
  // --initial-cluster lists the members at the time each one joined, so it differs between nodes.
  const leaves = leavesOf(withoutPasswords(pod.spec ?? null), "").filter(
    (leaf) => !leaf.startsWith("--initial-cluster"),
  );
  return new Set(leaves.map(neutral));
}

/** Flattens a value into "path: value" strings. Arguments get no path, so `command` and `args` compare as equal. */
function leavesOf(value: JsonValue, path: string): readonly string[] {
  if (isJsonList(value)) return value.flatMap((item) => leavesOf(item, path));
  if (isJsonObject(value))
    return Object.entries(value).flatMap(([key, inner]) => leavesOf(inner, path === "" ? key : `${path}.${key}`));
  return [/\.(command|args)$/.test(path) ? String(value) : `${path.replace(/^containers\./, "")}: ${value}`];
}
