// What was seen of one node, put so that causes can ask for it.

import type { JsonObject } from "../core/json";
import type { Clues, UnitLine } from "../nodes/clues";
import { isEtcdPod } from "../nodes/etcd-pod";
import {
  type ContainerObservation,
  containersOf,
  intendedPod,
  type ManifestFile,
  type ObservedNode,
  valueIn,
} from "../nodes/observation";
import { containersIn, flagOf, hostPathOf, podIdentity, podName, wordsOf } from "../nodes/pod";

/** A server of the control plane, as what describes it has it: most often a static pod. */
export interface ServerFacts {
  readonly name: string;
  /** Where its flags are. */
  readonly fileName: string;
  readonly words: readonly string[];
  readonly isWell: boolean;
  /** What it said last, where it does not run or was started again; empty when it is well. */
  readonly said: readonly string[];
  /** The value of a flag, as Go reads it. */
  flag(name: string): string | undefined;
  /** The host's path of a file that it sees at this one; undefined: it is not the host's. */
  onHost(path: string): string | undefined;
}

export interface PodFacts extends ServerFacts {
  readonly pod: JsonObject;
  /** Newest first. */
  readonly containers: readonly ContainerObservation[];
}

export interface NodeFacts {
  readonly node: string;
  readonly seen: ObservedNode;
  /** By the node's own clock; undefined: it was not seen. */
  readonly timeSeconds: number | undefined;
  readonly clues: Clues;
  /** Where the kubelet is to read static pods. */
  readonly manifestDirectory: string;
  readonly pods: readonly PodFacts[];
  pod(name: string): PodFacts | undefined;
  /** The static pods, and what a unit or monit runs in place of one. */
  readonly servers: readonly ServerFacts[];
  server(name: string): ServerFacts | undefined;
  /** Was no trouble seen with this part? */
  isWell(part: string): boolean;
  /** Was no trouble seen at all? */
  readonly isHealthy: boolean;
  /** Those by which the parts of this node and its people reach this API server, and none of a webhook or another cluster. */
  readonly kubeconfigs: NonNullable<Clues["certificates"]>["kubeconfigs"];
  /** Is containerd what the kubelet is told to use? */
  readonly usesContainerd: boolean;
  /** What a unit has said of errors, newest first; empty for one that runs steadily. */
  unitSaid(name: string): readonly string[];
  file(path: string): NonNullable<Clues["files"]>[number] | undefined;
}

/** What a program says is long at times; what is longer is no line of it that decides. */
const wordsMax = 2000;

/** kubeadm's own, and those that a server is told to reach the API server by. */
const ownKubeconfig =
  /^\/etc\/kubernetes\/(super-)?(admin|controller-manager|scheduler|kubelet|bootstrap-kubelet)\.conf$/;
const kubeconfigFlag = /^--(?:authentication-|authorization-)?kubeconfig=(.*)$/;

/** A unit is started again within ten seconds, and ends within as many. */
const lastRunSeconds = 25;

/** `unwell`: the parts of the node that are in trouble. */
export function nodeFacts(seen: ObservedNode, unwell: ReadonlySet<string>, manifestDirectory: string): NodeFacts {
  const clues = cluesOf(seen);
  const isWell = (part: string) => !unwell.has(part);
  const units = new Map((clues.units ?? []).map((unit) => [unit.name, unit]));
  const kubeletLines = units.get("kubelet")?.lines ?? [];
  const pods = (valueIn(seen.manifests) ?? []).flatMap((file) => {
    const pod = intendedPod(file.content);
    return pod === undefined || !isDomainName(podName(pod))
      ? []
      : [podFacts(seen, pod, file, kubeletLines, isWell(podName(pod)))];
  });
  const files = new Map((clues.files ?? []).map((file) => [file.path, file]));
  const unitSaid = (name: string): readonly string[] => {
    const unit = units.get(name);
    // One that was stopped did not end by itself.
    const isUp = /^active/.test(unit?.state ?? "") && (unit?.restarts === 0 || (unit?.upSeconds ?? 0) > lastRunSeconds);
    const isSteady = unit === undefined || isUp || /^inactive/.test(unit.state);
    if (isSteady) return [];
    // What keeps it from running it says each time: what it said before that is mended.
    const since = Math.max(...unit.lines.map(({ atSeconds }) => atSeconds)) - lastRunSeconds;
    return unit.lines.flatMap(({ atSeconds, text }) => (atSeconds >= since ? [text] : [])).reverse();
  };
  const servers = [...pods, ...serversWithoutPod(clues, pods, isWell, unitSaid)];
  return {
    node: seen.node,
    seen,
    timeSeconds: valueIn(seen.host)?.timeSeconds,
    clues,
    manifestDirectory,
    pods,
    pod: (name) => pods.find((pod) => pod.name === name),
    servers,
    server: (name) => servers.find((server) => server.name === name),
    isWell,
    isHealthy: unwell.size === 0,
    kubeconfigs: kubeconfigsOf(clues, servers),
    usesContainerd: isToldOfContainerd(clues),
    unitSaid,
    file: (path) => files.get(path),
  };
}

/** What a unit or monit runs, by the files that say how. */
function serversWithoutPod(
  clues: Clues,
  pods: readonly PodFacts[],
  isWell: NodeFacts["isWell"],
  unitSaid: NodeFacts["unitSaid"],
): readonly ServerFacts[] {
  const all = (clues.servers ?? []).filter(({ name }) => !pods.some((pod) => pod.name === name));
  return [...new Set(all.map(({ name }) => name))].map((name) => {
    const own = all.filter((one) => one.name === name);
    const words = own.flatMap(({ flags }) => flags);
    const unit = clues.units?.find((one) => one.name === name);
    const isUp = isWell(name) && !/^(activating|failed)/.test(unit?.state ?? "");
    return {
      name,
      fileName: own[0]?.path ?? "",
      words,
      isWell: isUp,
      said: isUp ? [] : unitSaid(name),
      flag: (flag) => flagOf(words, flag),
      onHost: (path) => path,
    };
  });
}

function kubeconfigsOf({ certificates }: Clues, servers: readonly ServerFacts[]): NodeFacts["kubeconfigs"] {
  const given = servers.flatMap(({ words }) => words.flatMap((word) => kubeconfigFlag.exec(word)?.[1] ?? []));
  return (certificates?.kubeconfigs ?? []).filter(({ path }) => ownKubeconfig.test(path) || given.includes(path));
}

/** Without an endpoint the kubelet takes the one socket that there is. */
function isToldOfContainerd({ kubelet }: Clues): boolean {
  const { config = "", flags = "", sockets = [] } = kubelet ?? {};
  const endpoint =
    /--container-runtime-endpoint[= ]"?(\S+)/.exec(flags)?.[1] ??
    /^containerRuntimeEndpoint: *(\S+)/m.exec(config)?.[1];
  return (endpoint === undefined ? sockets : [endpoint]).every((one) => one.includes("containerd"));
}

function podFacts(
  seen: ObservedNode,
  pod: JsonObject,
  { fileName, modifiedAtSeconds }: ManifestFile,
  kubeletLines: readonly UnitLine[],
  isWell: boolean,
): PodFacts {
  const name = podName(pod);
  const words = containersIn(pod).flatMap(wordsOf);
  const containers = containersOf(seen, name) ?? [];
  const said = containers.flatMap(({ reason, message }) =>
    message === undefined ? [] : [`${reason ?? ""}: ${message}`],
  );
  // An etcd that cannot use its data may run on, and say so in its log alone.
  const logged = isEtcdPod(pod) ? (valueIn(seen.etcd)?.logTail ?? []).filter((line) => !/\t|\(0x/.test(line)) : [];
  // What keeps a container from being made is told by the kubelet alone. What it said before the last start, or of an older manifest, is
  // over. Anybody may have a pod whose name begins as this one's.
  const { namespace } = podIdentity(pod);
  const host = valueIn(seen.host)?.kubeletNodeName ?? seen.node;
  const mirrors = [`"${namespace}/${name}-${host}"`, `${name}-${host}_${namespace}(`];
  const since = Math.floor(
    Math.max(modifiedAtSeconds, ...containers.map(({ startedAtSeconds = 0 }) => startedAtSeconds)),
  );
  const complaints = kubeletLines
    .filter(
      ({ atSeconds, text }) =>
        atSeconds >= since && mirrors.some((mirror) => text.includes(mirror)) && !/back-off/i.test(text),
    )
    .map(({ text }) => text)
    .reverse();
  return {
    name,
    fileName,
    pod,
    words,
    isWell,
    containers,
    said: isWell ? [] : [...said, ...complaints, ...[...logged].reverse()].map((text) => text.slice(0, wordsMax)),
    flag: (flag) => flagOf(words, flag),
    onHost: (path) => hostPathOf(pod, path),
  };
}

/** The kubelet runs no pod of another name. Source: RFC 1123, as kubernetes apimachinery/pkg/util/validation has it. */
function isDomainName(name: string): boolean {
  return /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(name);
}

/** What was seen of the clues; a part that was not is absent. */
function cluesOf({ clues }: ObservedNode): Clues {
  const parts = Object.entries(clues ?? {}).flatMap(([name, part]) =>
    part.kind === "seen" ? [[name, part.value]] : [],
  );
  return Object.fromEntries(parts) as Clues;
}
