// Turns a node's file drift into changes: the step for each file, the readers that must load it, and what it puts at risk.

import { knownFields } from "../../../core/known-fields";
import { memoized } from "../../../core/memoized";
import { leaderElectedPods } from "../../../nodes/api/checks";
import { mayHoldCredential } from "../../../nodes/files/credentials";
import type { FileDeclaration } from "../../../nodes/files/declaration";
import { describeFileDrift, type FileDrift, fileProblem } from "../../../nodes/files/drift";
import { diffFile, isMembershipChange } from "../../../nodes/files/formats";
import { mergeHosts } from "../../../nodes/files/formats/hosts";
import { findWantedType, policyLabel } from "../../../nodes/files/labels";
import { podsMounting } from "../../../nodes/files/mounts";
import { isUnitFile, mustBeAbsent, observedFile, readersOf } from "../../../nodes/files/readers";
import type { LastApplied } from "../../../nodes/live-change";
import { type NodeObservation, valueIn } from "../../../nodes/observation";
import { entryFor } from "../../../nodes/plan/file-drift";
import type { NodeStep } from "../../../nodes/steps";
import { asObserved } from "../../../nodes/steps/file-step";
import type { FileSource } from "../../../nodes/steps/write-file";
import { IgnoredParts } from "../scope/ignored-parts";
import {
  affectedBy,
  type FileChange,
  type FileNode,
  hasManifestDrift,
  isPod,
  isWorking,
  memberOf,
  openRecords,
  podRunners,
  runsPods,
  statusOf,
} from "./components";
import { etcdFileContent } from "./etcd-file-content";
import { configurationDigest, hasRunDeclaredFiles, runsDeclaredFiles } from "./loaded";
import { changingManifests, manifestChanges } from "./manifests";
import { exposedTo } from "./without-restart";

/** A file to write. Without a source, the file is moved to the archive. */
export interface FileWrite {
  readonly path: string;
  readonly source?: FileSource;
  readonly reason: string;
  readonly problem?: string;
  /** True if the readers that work already have this content, so that they need no restart. */
  readonly sparesWorkingReaders?: boolean;
  readonly isInterim?: true;
}

/** How the repair of a file departs from writing the declared one. */
export interface FileChoice {
  readonly node: string;
  readonly path: string;
  /** True if the live content stays. */
  readonly isHeld?: true;
  /** The live text, with only its fault repaired. */
  readonly text?: string;
  readonly keepsAttributes?: true;
  /** True for a file that stays, at least in part, and that no reader has loaded. Its working readers are not restarted. */
  readonly isUntried?: true;
  /** Set if the live file works. The declared one may no longer work, and gets the same checks as an edit. */
  readonly revert?: "ordinary" | "risky";
  /** Set for the edit or revert of a manifest. */
  readonly isTried?: true;
}

const byPlace = memoized((choices: readonly FileChoice[]) =>
  Map.groupBy(choices, ({ node, path }) => `${node} ${path}`),
);

export function choiceFor(
  { fileChoices }: Pick<ChangeSources, "fileChoices">,
  node: string,
  path: string,
): Partial<FileChoice> {
  return Object.assign({}, ...((fileChoices && byPlace(fileChoices).get(`${node} ${path}`)) ?? []));
}

interface ChangeSources {
  readonly fileChoices?: readonly FileChoice[] | undefined;
  readonly observations: readonly NodeObservation[];
  readonly lastApplied: LastApplied | undefined;
  /** The key material that the certificate plan brings back. */
  readonly keyWrites: readonly FileWrite[];
}

export function wantedChanges(
  at: FileNode,
  drifts: readonly FileDrift[],
  sources: ChangeSources,
): readonly FileChange[] {
  const writes = [...drifts.flatMap((drift) => writeFor(at, drift, sources) ?? []), ...sources.keyWrites];
  const written = new Set(writes.map(({ path }) => path));
  const attributes = drifts
    .filter((drift) => drift.kind === "file-attributes" && !written.has(drift.path))
    .filter(({ path }) => !choiceFor(sources, at.node.node, path).keepsAttributes)
    .map((drift): FileChange => {
      const { node, path, readers } = drift;
      const settings = { ...attributesOf(at, path), ...sideEffectOf(at, readers) };
      const step = { kind: "setFileAttributes", node, path, ...reasonOf(drift), ...settings } as const;
      return { path, step, readers, restart: [], atRisk: [] };
    });
  const files = [...attributes, ...writes.map((write) => changeFor(at, write, sources))];
  const tried = (sources.fileChoices ?? []).filter(({ node, isTried }) => node === at.node.node && isTried);
  return [
    ...files,
    ...manifestChanges(
      at,
      tried.map(({ path }) => path),
      files,
      sources.observations,
    ),
  ];
}

export function declaredAt({ declared }: FileNode, path: string): FileDeclaration | undefined {
  return entryFor(declared.files ?? {}, path)?.[1];
}

/** Returns a file's declared readers. For a configuration, adds the pods that use it through a mount, declared or not. */
export function readersAt(at: FileNode, path: string): readonly string[] {
  const file = declaredAt(at, path);
  if (file === undefined) return [];
  const isIgnored = (pod: string) => new IgnoredParts(at.controlPlane).leavesPod(at.node.node, pod);
  const mounting = file.kind === "configuration" && !mustBeAbsent(file) ? podsMounting(at.node, path) : [];
  return [...new Set([...readersOf(file), ...mounting.filter((pod) => !isIgnored(pod))])];
}

export function isEncryptionFile(at: FileNode, path: string): boolean {
  const file = declaredAt(at, path);
  return file?.kind === "key" && file.contains === "encryption";
}

/** Returns the fields that the steps to write and to archive a file share. */
export function fileStepFields(at: FileNode, path: string, readers: readonly string[]) {
  const expected = asObserved(observedFile(at.node, path) ?? { path, state: "missing" });
  const { archiveDirectory } = at.controlPlane;
  return { node: at.node.node, path, archiveDirectory, expected, ...sideEffectOf(at, readers) };
}

/** systemd and the kubelet keep retrying what fails, so a repaired file alone can start the kubelet, the runtime or etcd. */
function sideEffectOf(at: FileNode, readers: readonly string[]): { readonly wakes?: string } {
  const service = affectedBy(at, readers).find((component) => runsPods(component) && !isWorking(at, component));
  if (service !== undefined) return { wakes: service };
  const member = memberOf(at) ?? "etcd";
  const mayNeedFile = readers.length === 0 || readers.some((reader) => reader === member || runsPods(reader));
  return mayNeedFile && !isWorking(at, member) ? { wakes: "etcd" } : {};
}

function reasonOf(drift: FileDrift): Pick<FileWrite, "reason" | "problem"> {
  return { reason: describeFileDrift(drift), problem: fileProblem(drift) };
}

function writeFor(at: FileNode, drift: FileDrift, sources: ChangeSources): FileWrite | undefined {
  const { node, path } = drift;
  const why = reasonOf(drift);
  const file = declaredAt(at, path);
  if (drift.kind === "file-stray") return { path, ...why };
  if (drift.kind === "file-attributes") return undefined;
  if (file?.kind === "shared") {
    const text = mergeHosts(observedFile(at.node, path)?.text ?? "", file.entries);
    return { path, ...why, source: { kind: "text", text }, sparesWorkingReaders: true };
  }
  if (file?.kind !== "configuration" || file.content === undefined) return undefined;
  const { text: wanted = file.content, isUntried } = choiceFor(sources, at.node.node, path);
  const correct = (content: string): string =>
    etcdFileContent(at.controlPlane, sources.observations, node, path, content);
  const write = { path, ...why, source: { kind: "text", text: correct(wanted) } } as const;
  if (isUntried) return { ...write, sparesWorkingReaders: true };
  if (drift.kind !== "file-differs" || !drift.changes.some(isMembershipChange)) return write;
  // etcd reads these settings only when it starts.
  if (drift.changes.every(isMembershipChange)) return { ...write, sparesWorkingReaders: true };
  const restarts = drift.readers.some(
    (reader) => isWorking(at, reader) && !runsDeclaredFiles(at.node, at.declared, reader, sources.lastApplied),
  );
  // A failed restart puts the live file back, and systemd starts etcd with it. So that file is first made harmless.
  const text = correct(observedFile(at.node, path)?.text ?? "");
  const left = diffFile(path, text, wanted);
  // guard: take-back-to-harmful-setting
  if (restarts && left.kind === "differs" && !left.changes.some(isMembershipChange))
    return { path, ...why, source: { kind: "text", text }, sparesWorkingReaders: true, isInterim: true };
  return write;
}

/** These pods keep exiting while their API server is down, so it proves nothing that one of them is running. */
function lacksApiServer(at: FileNode, component: string): boolean {
  const isClient = component === "kube-controller-manager" || component === "kube-scheduler";
  return isClient && isPod(at, "kube-apiserver") && statusOf(at, "kube-apiserver").state === "stopped";
}

function changeFor(at: FileNode, write: FileWrite, sources: ChangeSources): FileChange {
  const { lastApplied } = sources;
  const { path, source, reason, problem } = write;
  const file = declaredAt(at, path);
  const readers = readersAt(at, path);
  const hasContent = (reader: string): boolean =>
    write.sparesWorkingReaders ??
    (file?.kind === "configuration" && runsDeclaredFiles(at.node, at.declared, reader, lastApplied));
  const loading = readers.filter((reader) => !isWorking(at, reader) || !hasContent(reader));
  const { revert, keepsAttributes } = choiceFor(sources, at.node.node, path);
  const proof = revert === "risky" ? undefined : lastApplied;
  const canary = file?.kind === "configuration" ? canaryFor(at, loading, proof) : [];
  const restart = [...loading, ...driverClients(at, write, loading), ...canary];
  const affected = new Set([...affectedBy(at, restart), ...exposedTo(at, path, sources, revert !== undefined)]);
  const working = [...affected].filter((component) => isWorking(at, component) && !lacksApiServer(at, component));
  const earlier = openRecords(at).find((record) => record.path === path);
  const manifests = {
    ...(earlier?.state === "pending" && earlier.manifests),
    ...(file?.kind === "configuration" && changingManifests(at, loading)),
  };
  // Any other pod that gets a new manifest is judged by the rollout of that manifest.
  const watched = working.filter((pod) => pod in manifests || !hasManifestDrift(at, pod));
  const worked = [...new Set([...(earlier?.worked ?? []), ...watched])];
  const record = {
    state: "pending",
    digest: configurationDigest(at.declared),
    restart,
    worked,
    ...(Object.keys(manifests).length > 0 && { manifests }),
  } as const;
  const needsRecord = restart.length + worked.length > 0 || isUnitFile(path) || earlier !== undefined;
  const fields = { ...fileStepFields(at, path, readers), reason, problem, ...(needsRecord && { record }) };
  const isNewSecret =
    source?.kind === "text" && fields.expected.state !== "present" && mayHoldCredential(path, source.text);
  const step: NodeStep =
    source === undefined
      ? { kind: "archiveFile", ...fields }
      : {
          kind: "writeFile",
          ...fields,
          source,
          ...knownFields({ isInterim: write.isInterim }),
          ...(isNewSecret && { mode: "0600" }),
          ...(!keepsAttributes && attributesOf(at, path)),
        };
  return { path, step, readers, restart, atRisk: valuable(at, working) };
}

/** The kubelet asks the runtime for its cgroup driver only when it starts. With an outdated answer, it starts no new pod. */
// guard: restart-runtime-without-kubelet
function driverClients(at: FileNode, { path, source }: FileWrite, loading: readonly string[]): readonly string[] {
  if (loading.includes("kubelet") || !loading.some(runsPods) || !podRunners(at).includes("kubelet")) return [];
  const driverIn = (text = "") => String(text.match(/^[ \t]*(SystemdCgroup|cgroup_manager)\b.*/gim)).replace(/\s/g, "");
  const wanted = source?.kind === "text" ? source.text : "";
  return driverIn(observedFile(at.node, path)?.text) === driverIn(wanted) ? [] : ["kubelet"];
}

/** Returns a pod to recreate. New settings of the kubelet or the runtime may leave running pods alone, and break every new one. */
// guard: prove-new-pods-start
function canaryFor(at: FileNode, readers: readonly string[], lastApplied: LastApplied | undefined): readonly string[] {
  const { node } = at.node;
  const isUnproven = (reader: string) =>
    runsPods(reader) && isWorking(at, reader) && !hasRunDeclaredFiles(node, at.declared, reader, lastApplied);
  if (!readers.some(isUnproven)) return [];
  const ignored = new IgnoredParts(at.controlPlane);
  return leaderElectedPods
    .filter((pod) => pod in at.declared.staticPods && isWorking(at, pod) && !ignored.leavesPod(node, pod))
    .filter((pod) => !readers.includes(pod) && !hasManifestDrift(at, pod))
    .slice(-1);
}

/** A kubelet that runs none of its static pods has nothing to lose. */
export function valuable(at: FileNode, working: readonly string[]): readonly string[] {
  const hasLostPods = Object.keys(at.declared.staticPods).length > 0 && !working.some((name) => isPod(at, name));
  return hasLostPods ? working.filter((name) => !runsPods(name)) : working;
}

/** A file that is there keeps its label, unless that is wrong. */
function attributesOf(at: FileNode, path: string) {
  const entry = declaredAt(at, path);
  const { owner, mode, label } = (entry?.kind === "shared" ? undefined : entry) ?? {};
  const live = observedFile(at.node, path);
  if (live?.state === "present") return knownFields({ owner, mode, label: findWantedType(live, label) });
  return knownFields({ owner, mode, label: hasLabels(at.node) && label !== policyLabel ? label : undefined });
}

const hasLabels = memoized((node: FileNode["node"]) =>
  valueIn(node.files)?.files.some(({ label }) => label !== undefined),
);
