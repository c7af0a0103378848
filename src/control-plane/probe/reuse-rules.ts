// Decides whether the output of a probe section may be reused. Each rule lists everything that the section's output depends on, as facts
// of the node's fingerprint. A section without a rule is always read, such as etcd's status.
// A section prints "volatile" if it depended on anything else this time.

import { decodeText, type ProbeRecord, type ProbeSection, recordsOf, valuesOf } from "../../core/probe-output";
import { parseKubeletPods } from "../../nodes/probe/containers/kubelet-api";
import { reuseSecondsMax, type SectionName } from "../sections";
import type { FileFact, Fingerprint } from "./fingerprint";

/** The kubelet reads its manifests every 20 seconds. After this time, it has logged every manifest that it rejects. */
const manifestScanSeconds = 25;

interface Dependencies {
  /** Files that must not have changed at all. */
  readonly files: readonly FileFact[];
  /** Other facts that must be equal. */
  readonly facts?: readonly unknown[];
}

/** Returns undefined if the output cannot be reused in this state of the node. */
type Rule = (node: Fingerprint, output: readonly ProbeRecord[]) => Dependencies | undefined;

const filesOf = (node: Fingerprint, ...groups: readonly string[]) => groups.flatMap((group) => node.files(group));
const has = (output: readonly ProbeRecord[], key: string) => valuesOf(output, key).length > 0;
const processesOf = (node: Fingerprint, name: string) =>
  node.values("process").filter((values) => values[3] === `%${name}`);

const rules: Readonly<Partial<Record<SectionName, Rule>>> = {
  host: (node, output) =>
    ["lock", "distribution"].some((key) => has(output, key) || node.values(key).length > 0)
      ? undefined
      : {
          files: filesOf(node, "kubelet", "programs"),
          facts: [node.values("host"), processesOf(node, "kubelet")],
        },
  manifests: (node) => ({
    files: filesOf(node, "manifests", "accounts", ...(mayRejectManifest(node) ? ["journal"] : [])),
    facts: [processesOf(node, "kubelet")],
  }),
  residue: (node) => ({ files: filesOf(node, "residue", "manifests") }),
  equipment: (node, output) => (has(output, "set-up") ? { files: node.files("manifests") } : undefined),
  containers: (node, output) => {
    if (has(output, "no-runtime")) return { files: filesOf(node, "runtime", "programs") };
    if (!hasStatusFiles(node, output)) return undefined;
    return {
      files: filesOf(node, "containers", "images", "programs"),
      facts: [
        processesOf(node, "containerd"),
        node.values("task"),
        node.files("mounted").map(({ identity }) => identity),
      ],
    };
  },
  services: servicesDependencies,
  files: filesDependencies,
  // The fingerprint lists these files only if certificates are observed. A diagnosis reads the section in any case.
  // It does not cover the encryption keys that were found in etcd's database.
  "clues-certificates": (node, output) =>
    node.files("pki").length === 0 || has(output, "stored-keys")
      ? undefined
      : { files: filesOf(node, "pki", "programs") },
  "etcd-tool": (node, output) => ({
    files: filesOf(node, "programs", "images"),
    facts: [
      [...new Set(node.values("image").flat())].sort(),
      processesOf(node, "containerd"),
      has(output, "from-manifest-image") ? [] : node.values("server"),
    ],
  }),
  "etcd-data": dataDependencies,
  "etcd-logged-members": (node) => ({ files: filesOf(node, "layout", "data") }),
  "etcd-service": memberServiceDependencies,
  "etcd-definition": (node) => ({ files: node.files("definition") }),
  "etcd-certificates": (node) => ({ files: node.files("certificates") }),
  "etcd-snapshots": (node) => ({ files: node.files("snapshots") }),
  "etcd-log": (node) => {
    if (node.values("logs-to-journal").length === 0) return { files: node.files("log") };
    const files = filesOf(node, "log", "journal");
    if (node.values("etcd").length > 0) return { files, facts: [node.values("etcd")] };
    // journald updates a file's change time up to 250 ms late, which could hide the last words of a member that has just been restarted.
    // An idle monit shows that there was no restart.
    const activity = node.values("runs-under-monit").length > 0 ? monitActivity(node) : undefined;
    return activity && { files, facts: [activity] };
  },
};

/** Returns a value that changes whenever monit does any work. Undefined if monit is not running, or if the kernel does not count that. */
function monitActivity(node: Fingerprint): readonly unknown[] | undefined {
  const processes = node.values("monit");
  return processes.length > 0 && processes.every(([, ranNs]) => Number(ranNs) > 0) ? processes : undefined;
}

function monitDependencies(node: Fingerprint, output: readonly ProbeRecord[]): Dependencies | undefined {
  const [[exitCode] = []] = valuesOf(output, "monit");
  if (exitCode === undefined) return { files: [] };
  const activity = exitCode === "0" ? monitActivity(node) : undefined;
  return activity && { files: filesOf(node, "monit", "programs"), facts: [activity] };
}

// A running unit keeps its state for as long as its main process lives and systemd's files stay the same. A stop shows once the process
// has exited. A unit in any other state is always read.
function servicesDependencies(node: Fingerprint, output: readonly ProbeRecord[]): Dependencies | undefined {
  const mainProcesses = valuesOf(output, "unit").map(([, , text]) => {
    const shown = decodeText(text);
    const isRunning = /^ActiveState=active$/m.test(shown) && /^SubState=running$/m.test(shown);
    return node.values("process").find(([pid]) => isRunning && pid === /^MainPID=(\d+)$/m.exec(shown)?.[1]);
  });
  const monit = monitDependencies(node, output);
  if (monit === undefined || mainProcesses.includes(undefined)) return undefined;
  const systemdFiles = mainProcesses.length === 0 ? [] : node.files("systemd");
  return { files: [...monit.files, ...systemdFiles], facts: [monit.facts, mainProcesses] };
}

// A reader's start time holds for as long as its main process lives. The section is always read while a reader is not running.
function filesDependencies(node: Fingerprint, output: readonly ProbeRecord[]): Dependencies | undefined {
  const processes = ["process", "reader", "etcd"].flatMap((key) => node.values(key));
  const mainProcesses = valuesOf(output, "MainPID").map(([main]) => processes.find(([pid]) => pid === main));
  if (node.files("files").length === 0 || mainProcesses.includes(undefined)) return undefined;
  return { files: filesOf(node, "files", "accounts", "systemd"), facts: [mainProcesses] };
}

function memberServiceDependencies(node: Fingerprint, output: readonly ProbeRecord[]): Dependencies | undefined {
  // A member that systemd is stopping can keep running for a long time.
  if (has(output, "unit") || has(output, "writer")) return undefined;
  const manager = monitDependencies(node, output);
  const isSameProcess = valuesOf(output, "pid")[0]?.[0] === node.values("etcd")[0]?.[0];
  // Whether a process with another database counts as the member depends on more than the fingerprint shows.
  if (manager === undefined || !isSameProcess || node.values("holder").length > 0) return undefined;
  return { files: manager.files, facts: [manager.facts, node.values("etcd"), node.values("process")] };
}

function mayRejectManifest(node: Fingerprint): boolean {
  const kubeletAges = processesOf(node, "kubelet").map(([, ticks]) => node.uptimeSeconds - Number(ticks) / 100);
  const fileAges = node.files("manifests").map(({ changedAt }) => node.timeSeconds - Number(changedAt));
  return kubeletAges.length > 0 && [...kubeletAges, ...fileAges].some((seconds) => seconds < manifestScanSeconds);
}

// containerd rewrites a container's status file on every change. Other runtimes, or another root directory, leave no such trace.
function hasStatusFiles(node: Fingerprint, output: readonly ProbeRecord[]): boolean {
  const listed = valuesOf(output, "crictl-ps").flatMap(([list]) => [...decodeText(list).matchAll(/"id": *"(\w+)"/g)]);
  const ids = [...listed.map(([, id]) => id), ...valuesOf(output, "state").map(([id]) => id)];
  const known = new Set(node.files("containers").map(({ identity }) => identity.split("/").at(-2)));
  return ids.length > 0 && ids.every((id) => known.has(id)) && processesOf(node, "containerd").length > 0;
}

function dataDependencies(node: Fingerprint, output: readonly ProbeRecord[]): Dependencies | undefined {
  const isMember = node.disks !== undefined;
  const isRunning = node.values("etcd").length > 0;
  // A crash-looping member may run only while the section is read, and not while the fingerprints before and after it are taken.
  if (isMember && isRunning !== has(output, "running")) return undefined;
  // A running member writes all the time, but the section reads only the start of its WAL.
  const isContentRead = (isMember && !isRunning) || has(output, "searched-database");
  return {
    files: filesOf(node, "manifests", "accounts", "layout", "archive", ...(isContentRead ? ["data"] : [])),
    facts: [
      filesOf(node, "data").map(({ identity, bytes }) => [identity, bytes > 0]),
      filesOf(node, "ancestors").map(({ identity }) => identity),
      ...["etcd", "holder", "wal", "mount", "disk"].map((key) => node.values(key)),
      has(output, "user-from-unit") ? node.files("systemd") : [],
      processesOf(node, "kube-apiserver"),
    ],
  };
}

/** A section's output, with the state of the node just before it was read. */
export interface KeptOutput {
  readonly output: Extract<ProbeSection, { kind: "ended" }>;
  readonly records: readonly ProbeRecord[];
  readonly key: string;
  readonly uptimeSeconds: number;
  /** The kubelet's view of the containers, if the output includes it. */
  readonly kubeletPods: string | undefined;
}

/** Returns what is needed to reuse an output later, or undefined if it must never be reused. `before` was taken before the output. */
export function keepOutput(section: string, output: ProbeSection, before: Fingerprint): KeptOutput | undefined {
  if (!Object.hasOwn(rules, section)) return undefined;
  if (output.kind === "lost" || output.exitCode !== 0 || output.isTimedOut === true) return undefined;
  const records = recordsOf(output.stdout);
  if (has(records, "volatile") || output.lacksJournal === true) return undefined;
  try {
    const dependencies = rules[section as SectionName]?.(before, records);
    if (dependencies === undefined || dependencies.files.some((file) => mayChangeUnnoticed(file, before)))
      return undefined;
    const { uptimeSeconds } = before;
    return { output, records, key: keyOf(before, dependencies), uptimeSeconds, kubeletPods: kubeletPodsIn(records) };
  } catch {
    // The section's parser reports invalid output as unknown.
    return undefined;
  }
}

// File times advance in ticks of up to 10 ms, or whole seconds on old file systems. A second write in the same tick leaves no trace.
// The fingerprint's time is a file time too. A file from the distant future was written before the clock was set back.
function mayChangeUnnoticed({ changedAt }: FileFact, { timeSeconds }: Fingerprint): boolean {
  const marginSeconds = Number.isInteger(Number(changedAt)) ? 2 : 0.001;
  const ageSeconds = timeSeconds - Number(changedAt);
  return ageSeconds < marginSeconds && ageSeconds > -reuseSecondsMax;
}

function keyOf(node: Fingerprint, dependencies: Dependencies): string {
  const path = node.files("path").map(({ identity }) => identity);
  return JSON.stringify([node.values("boot"), node.values("link"), path, dependencies]);
}

// The kubelet lists its pods in random order.
function kubeletPodsIn(records: readonly ProbeRecord[]): string | undefined {
  const [pods] = valuesOf(records, "kubelet-api");
  if (pods === undefined) return undefined;
  const containers = parseKubeletPods(decodeText(pods[0])).map((container) => JSON.stringify(container));
  return containers.sort().join();
}

/**
 * Returns a kept output with the current time, process age and free disk space, or undefined if the section must be read again. `kubeletPods` is the
 * output of the kubelet-pods script, which is needed if the kept output includes the kubelet's view.
 */
export function reuseOutput(
  section: string,
  kept: KeptOutput,
  now: Fingerprint,
  kubeletPods: ProbeSection,
): ProbeSection | undefined {
  const ageSeconds = now.uptimeSeconds - kept.uptimeSeconds;
  if (ageSeconds < 0 || ageSeconds > reuseSecondsMax) return undefined;
  const dependencies = rules[section as SectionName]?.(now, kept.records);
  if (dependencies === undefined || keyOf(now, dependencies) !== kept.key) return undefined;
  if (kept.kubeletPods !== undefined && !reportsSamePods(kubeletPods, kept.kubeletPods)) return undefined;
  if (section === "etcd-data") {
    // The rule has checked that both list the same disks.
    const lines = now.values("disk-free").map((figures) => `disk-free ${figures.join(" ")}`);
    return { ...kept.output, stdout: kept.output.stdout.replace(/^disk-free .*$/gm, () => lines.shift() ?? "") };
  }
  const [[, startTicks] = []] = now.values("etcd");
  const current: Readonly<Record<string, readonly [key: string, value: unknown]>> = {
    host: ["time", Math.floor(now.timeSeconds)],
    "etcd-service": ["age", startTicks && Math.floor(now.uptimeSeconds) - Math.floor(Number(startTicks) / 100)],
    "etcd-snapshots": ["free", now.disks?.find(({ purpose }) => purpose === "snapshots")?.freeBytes],
  };
  const [key, value] = current[section] ?? [];
  if (value === undefined) return kept.output;
  return { ...kept.output, stdout: kept.output.stdout.replace(new RegExp(`^${key} \\d+$`, "m"), `${key} ${value}`) };
}

function reportsSamePods(output: ProbeSection, pods: string): boolean {
  try {
    return output.kind === "ended" && output.exitCode === 0 && kubeletPodsIn(recordsOf(output.stdout)) === pods;
  } catch {
    return false;
  }
}
