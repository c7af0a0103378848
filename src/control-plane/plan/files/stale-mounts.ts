// Plans the restart of a static pod whose container still has a replaced file or directory mounted. The mount itself shows that a
// restart is due, so this also finishes what an interrupted run or another program has left.

import { advice, doing, quorate } from "../../../core/advice";
import type { JsonObject } from "../../../core/json";
import { viewOf } from "../../../etcd/plan/assess/views";
import type { StaleMount } from "../../../nodes/container-observation";
import type { NodeDrift } from "../../../nodes/drift";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { isRestartable, livePods, mountsDirectly, namedHostPaths } from "../../../nodes/files/mounts";
import { observedFile } from "../../../nodes/files/readers";
import { containerPaths } from "../../../nodes/files/references";
import { type NodeObservation, valueIn } from "../../../nodes/observation";
import { containersIn, mountsIn, podName } from "../../../nodes/pod";
import type { NodeStep } from "../../../nodes/steps";
import { aboutNode, type Blocker } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { History } from "../history";
import { hasRestoredData } from "../restore/request";
import { isEncryptionFile } from "./changes";
import { type FileNode, fileNodes, isWorking, memberOf, runsPods } from "./components";
import { refuseWithoutPeers } from "./refusals";
import type { FileLimits } from "./rollout";

export interface MountPlan {
  readonly drifts: readonly NodeDrift[];
  readonly steps: readonly NodeStep[];
  readonly blockers: readonly Blocker[];
  /** Why the etcd plan must restart the node's member. */
  readonly memberDrift: string | undefined;
}

export type MountPlans = Readonly<Record<string, MountPlan | undefined>>;

/** Packages and log rotation replace these on a healthy node. */
const ofHost = /^\/(var\/log|(var\/)?run|usr\/share|etc\/(ssl\/certs|pki\/(ca-trust|tls\/certs)|ca-certificates))\//;

/** `plannedOn` returns a node's other drifts, including certificates and unfinished changes, and its next writes. */
export function planMounts(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  limits: FileLimits & { readonly backupFiles: History["backupFiles"] },
  plannedOn: (node: string) => { readonly drifts: readonly NodeDrift[]; readonly writes: readonly NodeStep[] },
): MountPlans {
  const nodes = fileNodes(controlPlane, observations, (name) => plannedOn(name).drifts);
  const { etcd } = controlPlane;
  const isRestoring =
    limits.backupFiles?.nodes.some(({ delivery }) => delivery !== undefined) ||
    (etcd?.restore !== undefined && !hasRestoredData(etcd, observations.map(viewOf)));
  return Object.fromEntries(
    nodes.map((at) => {
      const { node } = at.node;
      // A restore orders its own restarts, and a blocker would stop them.
      const plan = planRestarts(at, nodes, limits, isRestoring);
      const blockers = limits.backupFiles === undefined ? plan.blockers : [];
      return [node, { ...plan, blockers, steps: [...plan.steps, ...forecastRemounts(at, plannedOn(node).writes)] }];
    }),
  );
}

function planRestarts(at: FileNode, nodes: readonly FileNode[], limits: FileLimits, isRestoring: boolean): MountPlan {
  const { node } = at.node;
  const { consents, onlyNodes = [] } = limits;
  const drifts: NodeDrift[] = [];
  const steps: NodeStep[] = [];
  const blockers: Blocker[] = [];
  let memberDrift: string | undefined;
  for (const pod of livePods(at.node)) {
    const name = podName(pod);
    const stale = neededMounts(at, pod);
    const [first] = stale;
    if (first === undefined || drifts.some((drift) => "pod" in drift && drift.pod === name)) continue;
    drifts.push(...stale.map(({ path }) => ({ kind: "mount-stale", node, pod: name, path }) as const));
    if (isRestoring) continue;
    // guard: restart-onto-faulty-file
    if (awaitsRepair(at, pod)) continue;
    const { path } = first;
    const reason = `${name} still has the former ${path} mounted`;
    const refusal = refuseRestart(at, pod, stale);
    if (refusal !== undefined) blockers.push(refusal);
    else if (name === memberOf(at)) memberDrift = reason;
    else if (onlyNodes.length === 0 || onlyNodes.includes(node)) {
      const atRisk = isWorking(at, name) ? [name] : [];
      const withoutPeers = refuseWithoutPeers(at, { path, restart: [name], atRisk, readers: [name] }, nodes, consents);
      if (withoutPeers === undefined) steps.push({ kind: "restartPod", node, pod: name, reason, isWatched: true });
      else blockers.push(withoutPeers);
    }
  }
  return { drifts, steps, blockers, memberDrift };
}

/** Shows the restarts that follow from the writes which restart nothing themselves. */
function forecastRemounts(at: FileNode, writes: readonly NodeStep[]): readonly NodeStep[] {
  const { node } = at.node;
  return livePods(at.node).flatMap((pod): readonly NodeStep[] => {
    const name = podName(pod);
    const written = writes.filter((step) => step.kind === "writeFile");
    // A container that has an earlier file probably has the declared one.
    const seesDamage = (path: string): boolean =>
      mountsDirectly(pod, path) &&
      checkedPaths(at).includes(path) &&
      observedFile(at.node, path)?.state === "present" &&
      !staleMountsOf(at, pod).some((mount) => mount.path === path);
    const path = written.find((step) => seesDamage(step.path))?.path;
    if (
      path === undefined ||
      !isRestartable(at.node, pod) ||
      written.some(({ record }) => record?.restart.includes(name))
    )
      return [];
    return [{ kind: "restartPod", node, pod: name, reason: `${name} must mount the new ${path}`, isForecast: true }];
  });
}

function staleMountsOf({ node }: FileNode, pod: JsonObject): readonly StaleMount[] {
  return (valueIn(node.containers)?.staleMounts ?? []).filter((mount) => mount.pod === podName(pod));
}

/** Leaves out what the pod does not read, and what another drift already reports. */
function neededMounts(at: FileNode, pod: JsonObject): readonly StaleMount[] {
  const name = podName(pod);
  const isReplaced = at.drifts.some((drift) =>
    "pod" in drift
      ? drift.pod === name && drift.kind !== "manifest-owner"
      : drift.kind === "credentials-not-loaded" && drift.component === name,
  );
  if (isReplaced) return [];
  return staleMountsOf(at, pod).filter((mount) => {
    const files = filesReadIn(at, pod, mount);
    return files.length > 0 && !at.drifts.some((drift) => "path" in drift && files.includes(drift.path));
  });
}

/** Returns the files of a mount that the pod depends on. */
function filesReadIn(
  at: FileNode,
  pod: JsonObject,
  { path, target = path, isDirectory }: StaleMount,
): readonly string[] {
  const checked = checkedPaths(at);
  const logs = containerPaths(pod).flatMap((container) => container.logs);
  const named = namedHostPaths(pod).filter((file) => !logs.includes(file) && !ofHost.test(file));
  if (isDirectory) {
    const declared = checked.filter((file) => at.declared.files?.[file]?.pods?.includes(podName(pod)));
    const isRead = (file: string): boolean => checked.includes(file) || file.startsWith("/etc/");
    // The API server may have a key in memory that the new directory lacks, and needs that file only when it starts.
    return [...named, ...declared].filter(
      (file) => file.startsWith(`${path}/`) && isRead(file) && !isEncryptionFile(at, file),
    );
  }
  const known = checked.filter((file) =>
    [file, observedFile(at.node, file)?.target].some((own) => own === path || own === target),
  );
  if (known.length > 0) return known;
  return named.includes(path) || (path.startsWith("/etc/kubernetes/") && !logs.includes(path)) ? [path] : [];
}

/** Returns the files whose faults are drift. Without such a drift, a pod can start with them. */
function checkedPaths({ controlPlane, declared, node }: FileNode): readonly string[] {
  const files = Object.entries(valueIn(node.files) === undefined ? {} : (declared.files ?? {}))
    .filter(([, { kind }]) => kind !== "packaged" && kind !== "shared")
    .flatMap(([path, file]) => (file.kind === "issued" && file.keyPath !== undefined ? [path, file.keyPath] : [path]));
  const { certificates = [], authorities = [] } = (controlPlane.certificates && valueIn(node.certificates)) ?? {};
  const issued = [...certificates, ...authorities].flatMap(({ path, keyPath }) => (keyPath ? [path, keyPath] : [path]));
  return [...files, ...issued, ...certificates.flatMap(({ kubeconfig }) => kubeconfig?.path ?? [])];
}

/** Checks whether the pod could not start again now: the kubelet or the runtime is down, or a file that it mounts is faulty. */
function awaitsRepair({ drifts, node }: FileNode, pod: JsonObject): boolean {
  const mounted = containersIn(pod).flatMap((container) =>
    mountsIn(pod, container).flatMap(({ hostPath }) => hostPath ?? []),
  );
  const isMounted = (path: string): boolean => mounted.some((mount) => `${path}/`.startsWith(`${mount}/`));
  const isFault = (drift: NodeDrift): boolean => {
    if (drift.kind === "service-not-running") return runsPods(drift.service);
    if (drift.kind === "certificate") return drift.isRefused && isMounted(drift.path);
    return drift.kind === "file-pending" || ("path" in drift && isMounted(drift.path));
  };
  return node.files?.kind === "unknown" || node.certificates?.kind === "unknown" || drifts.some(isFault);
}

// guard: restart-onto-unchecked-file
function refuseRestart(at: FileNode, pod: JsonObject, stale: readonly StaleMount[]): Blocker | undefined {
  const [where, name] = [at.node.node, podName(pod)];
  const checked = checkedPaths(at);
  const unchecked = stale.flatMap((mount) => filesReadIn(at, pod, mount)).find((file) => !checked.includes(file));
  const check = advice`check the new content, stop the containers of ${name} with \`crictl stop ID\`, then run ${quorate("up")}`;
  const refuse = (why: string, next = check): Blocker => ({
    reason: "file-not-loadable",
    where,
    ...aboutNode(where, `not restarting ${name}, which still has the former ${stale[0]?.path} mounted: ${why}`),
    nextStep: doing({ kind: "fix-node", node: where, problem: "settings" }, next),
  });
  const keyFile = stale.find(({ hasOtherKey }) => hasOtherKey)?.path;
  if (keyFile !== undefined) {
    const save = advice`copy that file from below /proc/PID/root of the container, add its keys to ${keyFile}, then restart ${name} and run ${quorate("capture", "--update")}`;
    return refuse(`only the former ${keyFile} has one of its encryption keys, which stored data may need`, save);
  }
  if (unchecked !== undefined) return refuse(`${unchecked} is not declared, so the pod may not start with it`);
  if (isEtcdPod(pod) && name !== memberOf(at)) return refuse("etcd is not declared");
  return isRestartable(at.node, pod) ? undefined : refuse("the kubelet may not start it again");
}
