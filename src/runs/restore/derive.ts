// Discovers the control plane for a restore that has no project: from the nodes, and from the source where the nodes cannot tell.

import { join } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import { type ArchivedFiles, readArchive } from "../../backup/repository/file-archive";
import { readSnapshotMembers } from "../../backup/snapshot/members";
import { deriveWithoutDead } from "../../control-plane/converge/dead-machines";
import { type DiscoveredControlPlane, discoverControlPlane } from "../../control-plane/converge/discover";
import { withBackupFiles, withManifestsOf } from "../../control-plane/discover/backup";
import { unlistedNodes } from "../../control-plane/discover/left-out";
import { findLostPods } from "../../control-plane/discover/manifests";
import type { ControlPlaneWithRoles } from "../../control-plane/discover/roles";
import { refuseWithheldParts } from "../../control-plane/plan/gate/sudo-log";
import { lockBlockers } from "../../control-plane/plan/machines/node-blockers";
import { findOpenRecord, recordedMembers } from "../../control-plane/plan/restore/unfinished";
import { advice, quorate } from "../../core/advice";
import { blockedError, inputError } from "../../core/errors";
import { pausedDirectoryOf } from "../../nodes/declaration";
import { observedNode } from "../../nodes/observation";
import { type Environment, sourceConsents } from "../backup/source";
import { nodeObserver } from "../open/observer";
import type { RestoreRequest } from "./session";
import { openSnapshotData, requestedPoint } from "./source";

export interface Derivation {
  readonly seen: DiscoveredControlPlane;
  /** Completes "Declaration derived from ...". */
  readonly origin: string;
  /** True if the backup puts back the key of kubeadm's CA, so that expired certificates can be renewed. */
  readonly getsCaKey: boolean;
  /** The named machines that the declaration leaves out, because they do not answer. */
  readonly dead?: readonly string[];
}

type Observe = ReturnType<typeof nodeObserver>;

/** @throws RecoveryError "input" if neither the nodes nor the source show how etcd is run. */
export async function deriveControlPlane(
  context: Environment,
  options: RestoreRequest,
  nodes: ControlPlaneWithRoles,
): Promise<Derivation> {
  const derive = (some: ControlPlaneWithRoles, named: DiscoveredControlPlane) =>
    deriveFrom(context, options, some, named);
  // Files alone start no cluster, so it does not matter where the other members are.
  if (options.filesOnly === true)
    return derive(nodes, await discoverControlPlane(nodes, nodeObserver(), undefined, { mayLeaveOut: true }));
  return deriveWithoutDead(nodes, nodeObserver(), sourceConsents(options), derive);
}

async function deriveFrom(
  context: Environment,
  options: RestoreRequest,
  nodes: ControlPlaneWithRoles,
  named: DiscoveredControlPlane,
): Promise<Derivation> {
  refuseWithheldParts(named.observations);
  const { seen, observe } = await withUnfinishedRestore(nodes, named);
  const isReachable = seen.observations.some(({ kind }) => kind === "observed");
  const [locked] = named.observations.flatMap((node) => (node.kind === "observed" ? lockBlockers(node) : []));
  // guard: derive-during-other-run
  if (locked !== undefined)
    throw blockedError(`cannot derive a declaration while another run changes the nodes: ${locked.message}`, [], {
      hint: advice`wait for that run to finish, then run ${quorate("doctor")} again`,
    });
  const isComplete =
    seen.etcd.kind === "seen" &&
    unlistedNodes(seen).length === 0 &&
    findLostPods(seen.controlPlane, seen.observations).every(({ from }) => from !== undefined);
  const hasSource = (options.survivor ?? options.dataDir ?? options.finish ?? options.goBack) === undefined;
  const derived =
    isReachable && !isComplete && hasSource
      ? await deriveWithSource(context, options, nodes, observe)
      : { seen, origin: "the nodes", getsCaKey: false };
  // guard: derive-without-etcd
  if (isReachable && derived.seen.etcd.kind === "none")
    throw inputError("cannot derive a declaration: no node has etcd's manifest or unit", {
      hint: `if etcd.yaml was moved away, move it back to ${nodes.manifestDirectory}; for reinstalled nodes, restore a backup that has their files (--store), under the node names in that backup`,
    });
  const unlisted = unlistedNodes(derived.seen).join(", ");
  // guard: derive-without-installed-member
  if (unlisted !== "")
    throw inputError(
      `cannot derive a declaration: etcd on ${unlisted} is in neither the source nor the running cluster`,
      {
        hint: `if another node has started a cluster of its own, stop etcd there and run the same command again; if ${unlisted} belongs to another cluster, leave it out`,
      },
    );
  return derived;
}

/** Discovers the nodes as they were before an unfinished restore: with its members, and with the manifests that it has paused. */
async function withUnfinishedRestore(nodes: ControlPlaneWithRoles, named: DiscoveredControlPlane) {
  const observer = nodeObserver(undefined, named.observations);
  const record = findOpenRecord(named.observations);
  if (record === undefined) return { seen: named, observe: observer };
  const paused = await observer({ ...nodes, manifestDirectory: pausedDirectoryOf(nodes) }, { withInstallation: true });
  const observe: Observe = async (controlPlane, wish) =>
    (await observer(controlPlane, wish)).map((node) =>
      node.kind === "observed" ? withManifestsOf(node, observedNode(paused, node.node)) : node,
    );
  const members = recordedMembers(record);
  return { seen: await discoverControlPlane(nodes, observe, undefined, { members, mayLeaveOut: true }), observe };
}

async function deriveWithSource(
  context: Environment,
  options: RestoreRequest,
  nodes: ControlPlaneWithRoles,
  observer: Observe,
): Promise<Derivation> {
  const directory = scratchDirectory();
  try {
    const point = requestedPoint(options, Date.now());
    const { file, keys, backup } = await openSnapshotData({ context, options, directory: directory.path }, point);
    keys.close();
    const archives = new Map<string, ArchivedFiles>();
    for (const node of Object.keys(nodes.nodes).filter((name) => backup?.nodes.includes(name))) {
      const tarFile = join(directory.path, `${archives.size}.tar`);
      await backup?.fetchArchive(node, tarFile);
      archives.set(node, await readArchive(tarFile));
    }
    const observe: Observe = async (controlPlane, wish) =>
      (await observer(controlPlane, wish)).map((node) => {
        const files = archives.get(node.node);
        return node.kind === "observed" && files ? withBackupFiles(node, files, nodes.manifestDirectory) : node;
      });
    const members = readSnapshotMembers(file)?.members ?? [];
    return {
      seen: await discoverControlPlane(nodes, observe, undefined, { members, mayLeaveOut: true }),
      origin: `the nodes and ${archives.size > 0 ? `the files of backup ${backup?.id}` : "the snapshot's member list"}`,
      getsCaKey:
        options.files !== "none" && [...archives.values()].some((files) => files.has("/etc/kubernetes/pki/ca.key")),
    };
  } finally {
    directory.remove();
  }
}
