// Discovers the control plane for a restore that has no project: from the nodes, and from the source where the nodes cannot tell.

import { join } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import { type ArchivedFiles, readArchive } from "../../backup/repository/file-archive";
import { readSnapshotMembers } from "../../backup/snapshot/members";
import { type DiscoveredControlPlane, discoverControlPlane } from "../../control-plane/converge/discover";
import { withBackupFiles } from "../../control-plane/discover/backup";
import { findInstallations } from "../../control-plane/discover/installations";
import { findLostPods } from "../../control-plane/discover/manifests";
import type { ControlPlaneWithRoles } from "../../control-plane/discover/roles";
import { lockBlockers } from "../../control-plane/plan/machines/node-blockers";
import { advice, quorate } from "../../core/advice";
import { blockedError, inputError } from "../../core/errors";
import type { Environment } from "../backup/source";
import { nodeObserver, observeUndeclaredNodes } from "../open/observer";
import type { RestoreRequest } from "./session";
import { openSnapshotData, requestedPoint } from "./source";

export interface Derivation {
  readonly seen: DiscoveredControlPlane;
  /** Completes "Declaration derived from ...". */
  readonly origin: string;
  /** True if the backup puts back the key of kubeadm's CA, so that expired certificates can be renewed. */
  readonly getsCaKey: boolean;
}

/** @throws RecoveryError "input" if neither the nodes nor the source show how etcd is run. */
export async function deriveControlPlane(
  context: Environment,
  options: RestoreRequest,
  nodes: ControlPlaneWithRoles,
): Promise<Derivation> {
  const seen = await observeUndeclaredNodes(nodes);
  const isReachable = seen.observations.some(({ kind }) => kind === "observed");
  const [locked] = seen.observations.flatMap((node) => (node.kind === "observed" ? lockBlockers(node) : []));
  // guard: derive-during-other-run
  if (locked !== undefined)
    throw blockedError(`cannot derive a declaration while another run changes the nodes: ${locked.message}`, [], {
      hint: advice`wait for that run to finish, then run ${quorate("doctor")} again`,
    });
  const isComplete =
    seen.etcd.kind === "seen" &&
    unlistedNodes(seen).length === 0 &&
    findLostPods(seen.controlPlane, seen.observations).every(({ from }) => from !== undefined);
  const hasSource = options.survivor === undefined && options.dataDir === undefined;
  const derived =
    isReachable && !isComplete && hasSource
      ? await deriveWithSource(context, options, nodes, seen)
      : { seen, origin: "the nodes", getsCaKey: false };
  // guard: derive-without-etcd
  if (isReachable && derived.seen.etcd.kind === "none")
    throw inputError("cannot derive a declaration: no node has etcd's manifest or unit", {
      hint: `if etcd.yaml was moved away, move it back to ${nodes.manifestDirectory}; for reinstalled nodes, restore a backup that has their files (--store), under the node names in that backup; to resume an interrupted restore, repeat its command on the same machine`,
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

/** Returns the nodes that have etcd's manifest or unit, and that a restore with this declaration would leave as they are. */
function unlistedNodes({ controlPlane: { etcd }, observations }: DiscoveredControlPlane): readonly string[] {
  if (etcd === undefined) return [];
  const { installed } = findInstallations(observations, etcd.runner);
  return installed.map(({ node }) => node).filter((node) => !(node in etcd.members));
}

async function deriveWithSource(
  context: Environment,
  options: RestoreRequest,
  nodes: ControlPlaneWithRoles,
  first: DiscoveredControlPlane,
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
    const observer = nodeObserver(undefined, first.observations);
    const observe: typeof observer = async (controlPlane, wish) =>
      (await observer(controlPlane, wish)).map((node) => {
        const files = archives.get(node.node);
        return node.kind === "observed" && files ? withBackupFiles(node, files, nodes.manifestDirectory) : node;
      });
    const members = readSnapshotMembers(file)?.members ?? [];
    return {
      seen: await discoverControlPlane(nodes, observe, undefined, { members }),
      origin: `the nodes and ${archives.size > 0 ? `the files of backup ${backup?.id}` : "the snapshot's member list"}`,
      getsCaKey:
        options.files !== "none" && [...archives.values()].some((files) => files.has("/etc/kubernetes/pki/ca.key")),
    };
  } finally {
    directory.remove();
  }
}
