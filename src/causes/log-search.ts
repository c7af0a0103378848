// Searches the error messages of containers and systemd units for patterns that identify a cause.

import { shortenMessage } from "../core/shorten-message";
import { componentOfService } from "../nodes/declaration";
import { isAboutOthers } from "../nodes/previous-crash";
import type { NodeFacts, ServerFacts } from "./node-facts";

/** Returns the first matching message of each unhealthy server that has one. */
export function matchServerErrors(node: NodeFacts, pattern: RegExp) {
  return node.servers.flatMap((server) => {
    const found = firstMatch(server.ownErrors, pattern);
    return found === undefined ? [] : [{ server, ...found }];
  });
}

/** Returns the newest matching log line of each listed unit that is failing. */
export function matchUnitErrors(node: NodeFacts, units: readonly string[], pattern: RegExp) {
  return units.flatMap((unit) => {
    const found = firstMatch(node.unitErrors(unit), pattern);
    return found === undefined ? [] : [{ unit, ...found }];
  });
}

/** The units of the container runtimes. */
export const runtimeUnits: readonly string[] = ["containerd", "crio", "docker", "cri-docker", "cri-dockerd"];

/** An error that keeps the node from running pods. */
export interface NodeError {
  /** The component that fails first: the runtime or the kubelet. */
  readonly about: string;
  /** The unit that fails, or that cannot start the pods. */
  readonly unit: string;
  /** The consequence as a clause, such as "kubelet cannot start". */
  readonly effect: string;
  readonly match: RegExpExecArray;
  readonly line: string;
}

/** Returns the deepest matching error of the node: in a failing runtime, in a failing kubelet, or in the start of the static pods. */
export function matchNodeError(node: NodeFacts, pattern: RegExp): NodeError | undefined {
  const [found] = matchUnitErrors(node, [...runtimeUnits, "kubelet"], pattern);
  if (found === undefined) return matchRuntimeError(node, pattern);
  return { ...found, about: componentOfService(found.unit), effect: `${found.unit} cannot start` };
}

/** Returns a matching error of a sandbox or of the runtime, once for all static pods that have it. */
export function matchRuntimeError(node: NodeFacts, pattern: RegExp): NodeError | undefined {
  const pods = node.pods.filter(({ runtimeErrors }) => runtimeErrors.some((text) => pattern.test(text)));
  const found = firstMatch(pods[0]?.runtimeErrors ?? [], pattern);
  if (found === undefined) return undefined;
  const isRunning = (name: string) => /^active/.test(node.unit(name)?.state ?? "");
  const others = runtimeUnits.filter((name) => name !== "containerd");
  const unit = (node.usesContainerd ? undefined : others.find(isRunning)) ?? "containerd";
  return { ...found, about: "runtime", unit, effect: `${listNames(pods)} cannot start` };
}

/** Returns the names as an English list. */
export function listNames(items: readonly { readonly name: string }[]): string {
  const names = items.map(({ name }) => name);
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}

/** Extracts the error from a log line of klog or logrus, without the fields around it and without escapes. */
export function errorText(line: string): string {
  const field = / (?:err|error)="((?:[^"\\]|\\.)*)/.exec(line) ?? /\bmsg="((?:[^"\\]|\\.)*)/.exec(line);
  const text = field?.[1]?.replace(/\\+n/g, " ").replaceAll("\\", "") ?? line.replace(/^(\w+: )*(?:Error: )+/, "");
  return shortenMessage(text).slice(0, 300);
}

/** Checks whether all of a server's errors are about reaching another component. */
export function isWaitingForOthers(server: ServerFacts): boolean {
  return server.errors.every(isAboutOthers);
}

/** Returns the first text that matches, shortened for use as evidence. */
export function firstMatch(texts: readonly string[], pattern: RegExp) {
  for (const text of texts) {
    const match = pattern.exec(text);
    if (match !== null) return { match, line: shortenMessage(text).slice(0, 600) };
  }
  return undefined;
}
