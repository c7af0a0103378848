// Recognizes a Pod that runs etcd, and reads or replaces its cluster membership flags.

import { isJsonList, isJsonObject, type JsonObject, type JsonValue, mapValues } from "../../core/json";
import { commandLineOf, containersIn } from "../pod";
import { isHarmfulMembership } from "./membership";

/**
 * The flags that the etcd planner computes when it creates a member. etcd ignores them once data exists, so they are
 * not declared, and only a harmful value is drift. Source: etcd server/etcdmain/help.go, "clustering flags".
 */
const membershipFlags = [
  "--initial-cluster",
  "--initial-cluster-state",
  "--initial-cluster-token",
  "--force-new-cluster",
] as const;

/** Flags that only etcd has. They identify etcd when a shell or the image's entrypoint starts it. */
const etcdOnlyFlags = /--(listen-peer-urls|initial-advertise-peer-urls|initial-cluster)\b/;

/** Matches etcd in a shell command line. */
const startedByShell = /(^|[\s/;&|])etcd\s+--/;

export function isEtcdPod(pod: JsonObject): boolean {
  return containersIn(pod).some((container) => runsEtcd(container) || hasEtcdFlags(container));
}

/** Returns the container that runs etcd. Falls back to the only container, then to the container named after the Pod. */
export function etcdContainer(pod: JsonObject, podName: string): JsonObject | undefined {
  const all = containersIn(pod);
  return all.find(runsEtcd) ?? (all.length === 1 ? all[0] : all.find(({ name }) => name === podName));
}

/** Returns the command of the etcd container, or an empty list if there is none. */
export function etcdCommand(pod: JsonObject): readonly string[] {
  return containersIn(pod).filter(runsEtcd).slice(0, 1).flatMap(commandLineOf);
}

/** Returns the membership flags of an observed etcd Pod in order, or an empty list for any other Pod. */
export function observedMembershipFlags(pod: JsonObject): readonly string[] {
  return splitMembership(etcdCommand(pod)).membership.map(String);
}

/** Returns the membership flags with which an observed etcd Pod would exit or drop its peers, and the other ones. */
export function judgeMembershipFlags(pod: JsonObject): Readonly<Record<"harmful" | "harmless", readonly string[]>> {
  const harmful: string[] = [];
  const harmless: string[] = [];
  const args = observedMembershipFlags(pod);
  for (const [index, arg] of args.entries()) {
    if (!arg.startsWith("-")) continue;
    const next = args[index + 1];
    const words = next === undefined || next.startsWith("-") ? [arg] : [arg, next];
    const [flag = "", ...value] = words.join("=").split("=");
    if (isHarmfulMembership(flag, value.length === 0 ? true : value.join("="))) harmful.push(words.join(" "));
    else harmless.push(...words);
  }
  return { harmful, harmless };
}

/** Returns the Pod with its etcd container's membership flags replaced by `flags`, which go after the other arguments. */
export function withMembershipFlags(pod: JsonObject, flags: readonly string[], isEtcd = runsEtcd): JsonObject {
  const { spec } = pod;
  if (!isJsonObject(spec) || !isJsonList(spec.containers)) return pod;
  const containers = spec.containers.map((container) => {
    if (!isJsonObject(container) || !isEtcd(container)) return container;
    const rest = mapValues(container, (value, key) =>
      (key === "command" || key === "args") && isJsonList(value) ? splitMembership(value).rest : value,
    );
    // Adding a `command` where there is none would override the image's entrypoint.
    const field = isJsonList(rest.command) && !(isJsonList(rest.args) && rest.args.length > 0) ? "command" : "args";
    const args = isJsonList(rest[field]) ? rest[field] : [];
    return { ...rest, [field]: [...args, ...flags] };
  });
  return { ...pod, spec: { ...spec, containers } };
}

function runsEtcd(container: JsonObject): boolean {
  const { command } = container;
  const [program] = commandLineOf(container);
  // Without a `command`, the program is the image's entrypoint or the first argument.
  return isEtcdProgram(program) || (!isJsonList(command) && hasEtcdFlags(container));
}

export function isEtcdProgram(arg: JsonValue | undefined): boolean {
  return /(^|\/)etcd$/.test(String(arg));
}

function hasEtcdFlags(container: JsonObject): boolean {
  return commandLineOf(container).some((arg) => etcdOnlyFlags.test(arg) || startedByShell.test(arg));
}

// etcd accepts both `--flag=value` and `--flag value`. Only --force-new-cluster takes no value.
function splitMembership(args: readonly JsonValue[]) {
  const membership: JsonValue[] = [];
  const rest: JsonValue[] = [];
  let takesNext = false;
  for (const arg of args) {
    const text = String(arg);
    const isValue = takesNext && !text.startsWith("-");
    const flag = membershipFlags.find((name) => text === name || text.startsWith(`${name}=`));
    takesNext = flag !== undefined && text === flag && flag !== "--force-new-cluster";
    (isValue || flag !== undefined ? membership : rest).push(arg);
  }
  return { membership, rest };
}
