// Parses the containers that the probe script found on a node. There are three sources, in order of preference: crictl, the kubelet's
// API and containerd. Uses the first source that responded, and records why the preferred ones were skipped. The other sources and the
// logs fill in missing fields, such as the actual command line and the last error of a failed container.

import { decodeBytes, decodeText, type ProbeRecord, recordsOf, valuesOf } from "../../../core/probe-output";
import type { ContainerObservation, ContainersObservation } from "../../observation";
import { hasOwnError } from "../../previous-crash";
import { containerOf, parseBundle, parseContainerInfo, type StatusFile } from "./containerd";
import { parseContainerList } from "./containerd-api";
import { parseCrictl } from "./crictl";
import { withDockerDetails } from "./docker";
import { type ImageNames, namesOfImage, parseCrictlImages, parseCtrImages, parseImageList } from "./images";
import { type KubeletContainer, parseKubeletPods } from "./kubelet-api";
import { type ContainerLog, type KubeletError, lastLogError, parseJournal } from "./last-error";
import type { ContainerFacts, RuntimeContainer } from "./runtime-container";

/** Longer messages are truncated. */
const messageCharactersMax = 2000;

/** Names of the containers of each declared static pod, by pod name. */
export type DeclaredContainers = ReadonlyMap<string, readonly string[]>;

/** Why a source of containers was not used. `source` is its name in the probe's output. */
interface SkippedSource {
  readonly source: string;
  readonly reason: string;
}

const sourceNames: Readonly<Record<string, string>> = { "kubelet-api": "the kubelet's API" };

/** Parses the containers section of the probe output. @throws Error if no source responded, with the reason for each source. */
export function parseContainers(stdout: string, declared: DeclaredContainers): ContainersObservation {
  const records = recordsOf(stdout);
  if (valuesOf(records, "late").length > 0) throw new Error("the container runtime timed out");
  const sources = new ContainerSources(records);
  const skipped = [...sources.skipped];
  const crictl = attempt(skipped, "crictl", () => sources.crictl());
  if (crictl !== undefined) return observed("crictl", skipped, crictl, sources, declared);
  const runtime = attempt(skipped, "containerd", () => sources.containerd());
  const kubelet = attempt(skipped, "kubelet-api", () => sources.kubelet());
  if (kubelet !== undefined) {
    const containers = kubelet.map((container) => fromKubelet(container, runtime ?? [], sources));
    const replaced = (runtime ?? []).filter((container) => isReplaced(container, kubelet));
    const crashed = (runtime ?? [])
      .filter((container) => isPrevious(container, kubelet))
      .map((container) => fromRuntime(container, sources))
      .filter(hasOwnError);
    return {
      source: "kubelet-api",
      skipped: skipped.filter(({ source }) => source === "crictl").map(describeSkip),
      containers: [...containers, ...replaced.map((container) => fromRuntime(container, sources)), ...crashed],
    };
  }
  if (runtime !== undefined) return observed("containerd", skipped, runtime, sources, declared);
  throw new Error(`could not list containers: ${skipped.map(describeSkip).join("; ")}`);
}

class ContainerSources {
  readonly skipped: readonly SkippedSource[];
  /** Newest first for each container. `key` is the end of its log directory. */
  readonly logs: readonly (ContainerLog & { readonly key: string })[];
  readonly kubeletErrors: readonly KubeletError[];
  /** Undefined if the runtime's images were not listed. */
  private readonly images: readonly ImageNames[] | undefined;

  constructor(private readonly records: readonly ProbeRecord[]) {
    this.skipped = this.of("skip").map(([source = "", reason]) => ({ source, reason: skipReason(decodeText(reason)) }));
    this.logs = this.of("log").map(([path, number, text]) => ({
      key: decodeText(path).replace(/^.*\/([^/]+\/[^/]+)$/, "$1"),
      attempt: Number(number),
      text: decodeText(text),
    }));
    const now = Number(this.of("time")[0]?.[0]);
    this.kubeletErrors = this.of("journal").flatMap(([text]) => parseJournal(decodeText(text), now));
    const images = attempt([], "images", () => [
      ...this.texts("crictl-images").flatMap(parseCrictlImages),
      ...this.of("cri-images").flatMap(([response]) => parseImageList(decodeBytes(response))),
      ...this.texts("ctr-images").flatMap(parseCtrImages),
    ]);
    this.images = images?.length === 0 ? undefined : (images ?? []);
  }

  /** Returns all names of a container's image, if they are needed to compare it with a manifest. */
  imageNames({ requestedImage, imageId, image, imageNames }: RuntimeContainer): string[] | undefined {
    if (this.images === undefined || requestedImage !== undefined || imageNames !== undefined) return imageNames;
    return [...namesOfImage(this.images, imageId ?? image ?? "")];
  }

  crictl(): readonly RuntimeContainer[] | undefined {
    const [list] = this.of("crictl-ps");
    if (list === undefined) return undefined;
    return this.withDocker(parseCrictl(decodeText(list[0]), this.texts("crictl-inspect")));
  }

  kubelet(): readonly KubeletContainer[] | undefined {
    const [pods] = this.of("kubelet-api");
    return pods === undefined ? undefined : this.withDocker(parseKubeletPods(decodeText(pods[0])));
  }

  containerd(): readonly RuntimeContainer[] | undefined {
    const bundles = this.of("bundle");
    if (this.of("containerd").length === 0 && bundles.length === 0) return undefined;
    const statuses = new Map(
      this.of("state").map(([id, alive, text]): [string, StatusFile] => [
        id ?? "",
        { text: decodeText(text), isAlive: alive === "yes" },
      ]),
    );
    const known = this.of("container").map(([id = "", text]) =>
      parseContainerInfo(id, decodeText(text), statuses.get(id)),
    );
    const listed = this.of("containerd")
      .flatMap(([response]) => (response === undefined ? [] : parseContainerList(decodeBytes(response))))
      .map(({ id, info }) => containerOf(id, info, statuses.get(id)));
    const fromBundles = bundles.map(([id = "", text]) => parseBundle(id, decodeText(text), statuses.get(id)));
    return [...listed, ...known, ...fromBundles].filter((container) => container !== undefined);
  }

  private withDocker<T extends KubeletContainer>(containers: readonly T[]): readonly T[] {
    if (this.of("docker").length === 0) return containers;
    return withDockerDetails(containers, this.texts("docker-containers"), this.texts("docker-images"));
  }

  private texts(key: string): readonly string[] {
    return this.of(key).map(([text]) => decodeText(text));
  }

  private of(key: string): readonly (readonly string[])[] {
    return valuesOf(this.records, key);
  }
}

function attempt<T>(skipped: SkippedSource[], source: string, read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    skipped.push({
      source,
      reason: `could not parse the response: ${error instanceof Error ? error.message : String(error)}`,
    });
    return undefined;
  }
}

function observed(
  source: "crictl" | "containerd",
  skipped: readonly SkippedSource[],
  runtime: readonly RuntimeContainer[],
  sources: ContainerSources,
  declared: DeclaredContainers,
): ContainersObservation {
  const containers = runtime.map((container) => fromRuntime(container, sources));
  const reasons = skipped.filter((skip) => source === "containerd" || skip.source === "crictl").map(describeSkip);
  return { source, skipped: reasons, containers: [...containers, ...neverCreated(runtime, sources, declared)] };
}

function fromRuntime(container: RuntimeContainer, sources: ContainerSources): ContainerObservation {
  const { id: _id, podUid: _uid, imageId: _imageId, attempt: restartCount, ...facts } = container;
  const message = facts.message ?? (hasFailed(container) ? logMessageOf(container, restartCount, sources) : undefined);
  return complete({ ...facts, imageNames: sources.imageNames(container), message, restartCount });
}

/** Checks for a container that still runs, although the kubelet lists only its successor from a newer manifest. */
function isReplaced({ id, pod, name, podUid, state }: RuntimeContainer, listed: readonly KubeletContainer[]): boolean {
  const own = listed.filter((container) => container.pod === pod && container.name === name);
  const isSuccessor = (other: KubeletContainer) => ![id, ""].includes(other.id) && other.podUid !== podUid;
  return state === "running" && own.length > 0 && own.every(isSuccessor);
}

/** Checks for the instance before a running container. The kubelet lists only the newest. */
function isPrevious({ podUid, name, attempt }: RuntimeContainer, listed: readonly KubeletContainer[]): boolean {
  return listed.some(
    (next) =>
      next.state === "running" &&
      next.podUid === podUid &&
      next.name === name &&
      attempt === (next.restartCount ?? 0) - 1,
  );
}

function fromKubelet(container: KubeletContainer, runtime: readonly RuntimeContainer[], sources: ContainerSources) {
  const { id, podUid: _uid, ...facts } = container;
  const known = runtime.find((candidate) => candidate.id === id && id !== "");
  // The kubelet reports a container as running for seconds after its process has ended.
  if (facts.state === "running" && known?.startedAtSeconds !== undefined && known.state !== "running")
    return fromRuntime(known, sources);
  const fallbackMessage =
    facts.state === "running"
      ? undefined
      : (known?.message ?? kubeletErrorFor(container, sources)?.message ?? logMessageOf(container, undefined, sources));
  return complete({
    ...facts,
    message: facts.message ?? fallbackMessage,
    image: known?.image ?? facts.image,
    ...(known &&
      facts.requestedImage === undefined && {
        requestedImage: known.requestedImage,
        imageNames: sources.imageNames(known),
      }),
    createdAtSeconds: known?.createdAtSeconds ?? facts.createdAtSeconds,
    command: known?.command ?? facts.command,
    hostPaths: known?.hostPaths,
  });
}

// A container that the kubelet could not create appears only in the kubelet's log.
function neverCreated(runtime: readonly RuntimeContainer[], sources: ContainerSources, declared: DeclaredContainers) {
  const created = new Set(runtime.map(({ pod, name }) => `${pod}/${name}`));
  const found = new Map<string, ContainerObservation>();
  for (const error of sources.kubeletErrors) {
    const owner = [...declared].find(([name]) => error.pod.startsWith(`${name}-`));
    const names = error.container === undefined ? (owner?.[1] ?? []) : [error.container];
    for (const name of names) {
      const key = `${error.pod}/${name}`;
      if (created.has(key) || found.has(key)) continue;
      const { pod, reason, message } = error;
      found.set(key, complete({ pod, namespace: "kube-system", name, state: "waiting", reason, message }));
    }
  }
  return [...found.values()];
}

function kubeletErrorFor(container: { readonly pod: string; readonly name: string }, sources: ContainerSources) {
  return sources.kubeletErrors.find(
    (error) => error.pod === container.pod && (error.container === undefined || error.container === container.name),
  );
}

// Returns the last error in the container's log. Ignores the log if it is from a different attempt (restart) of the container.
function logMessageOf(
  container: { readonly namespace: string; readonly pod: string; readonly podUid: string; readonly name: string },
  attemptNumber: number | undefined,
  sources: ContainerSources,
): string | undefined {
  const { namespace, pod, podUid, name } = container;
  const own = sources.logs.filter(({ key }) => key === `${namespace}_${pod}_${podUid}/${name}`);
  const log = own.find(({ attempt }) => attempt === (attemptNumber ?? attempt));
  return log && lastLogError(log.text);
}

function hasFailed(container: RuntimeContainer): boolean {
  return container.state === "exited" && container.exitCode !== 0;
}

// Drops optional fields that are empty. The identifying fields stay, even if corrupt input left them empty.
function complete({ pod, namespace, name, state, ...rest }: ContainerFacts): ContainerObservation {
  const message = rest.message?.trim().slice(0, messageCharactersMax);
  const known = Object.entries({ ...rest, message }).filter(([, value]) => value !== undefined && value !== "");
  return { pod, namespace, name, state, ...Object.fromEntries(known) };
}

function describeSkip({ source, reason }: SkippedSource): string {
  return `${sourceNames[source] ?? source}: ${reason}`;
}

function skipReason(output: string): string {
  const [, body = "", status] = /^(.*)\n(\d{3})$/s.exec(output.trim()) ?? [];
  // curl prints the status 000 if it got no HTTP response.
  const prefix = status === "000" ? "" : `HTTP ${status}: `;
  const text = status === undefined ? output : prefix + body;
  return text.replace(/\s+/g, " ").trim().slice(0, 300);
}
