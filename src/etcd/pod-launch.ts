// Describes how a static pod starts etcd.

import { type JsonObject, objectsAt, textAt } from "../core/json";
import { memoized } from "../core/memoized";
import { etcdContainer, isEtcdPod, isEtcdProgram } from "../nodes/etcd/pod";
import { commandLineOf, hostPathOf, podName } from "../nodes/pod";
import { computed, type EtcdLaunch, type LaunchSettings, readLaunch, type Variable } from "./launch";
import { followCommand } from "./wrapper-script";

/** Returns the Pod of the control plane's etcd. A node may have a second etcd, such as one for Events. */
export function mainEtcdPod(pods: readonly JsonObject[]): JsonObject | undefined {
  const all = pods.filter(isEtcdPod);
  return all.findLast((pod) => podName(pod) === "etcd") ?? all.findLast((pod) => !podName(pod).includes("events"));
}

/** Checks that no shell or script comes between the manifest and etcd. */
export function startsEtcdDirectly(pod: JsonObject): boolean {
  const container = etcdContainer(pod, podName(pod)) ?? {};
  return container.command === undefined || isEtcdProgram(commandLineOf(container)[0]);
}

export function podLaunch(pod: JsonObject): EtcdLaunch {
  const container = etcdContainer(pod, podName(pod)) ?? {};
  const environment = new Map<string, Variable>();
  // The kubelet replaces $(NAME), and leaves an unknown name as it is.
  const expand = (text: string) =>
    text.replace(/\$\((\w+)\)/g, (whole, name: string) => environment.get(name)?.value ?? whole).slice(0, 65_536);
  for (const variable of objectsAt(container, "env")) {
    const value = variable.valueFrom === undefined ? expand(textAt(variable, "value") ?? "") : computed;
    environment.set(String(variable.name), { value });
  }
  const words = commandLineOf(container).map(expand);
  const start = { environment, workingDirectory: textAt(container, "workingDir") };
  const isDirect = startsEtcdDirectly(pod);
  const wrapped = isDirect ? undefined : followCommand(words, start, new Map());
  return {
    ...(wrapped ?? { ...start, args: words, isPartial: !isDirect || words.length === 0 }),
    program: undefined,
    files: [],
    onHost: (path) => hostPathOf(pod, path),
    textOf: () => undefined,
  };
}

/** Returns the settings that a Pod gives to etcd. Cached, because the planner asks for them in every round. */
export const podSettings = memoized((pod: JsonObject): LaunchSettings => readLaunch(podLaunch(pod)));
