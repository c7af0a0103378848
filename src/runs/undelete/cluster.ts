// Reads the running cluster for an undelete, and finds a node that can reach its API server.

import { constants, copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { saveLiveSnapshot } from "../../backup/create/live-snapshot";
import { archiveNode } from "../../backup/create/node-archive";
import { collectPaths } from "../../backup/plan/files";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import { advice, joinAdvice, quorate } from "../../core/advice";
import { RecoveryError } from "../../core/errors";
import { type JsonValue, parsedJson, textAt } from "../../core/json";
import { openSnapshot } from "../../etcd-data/snapshot";
import type { ApiAnswer } from "../../nodes/api/client";
import { encryptionFlag } from "../../nodes/encryption";
import { type ObservedNode, valueIn } from "../../nodes/observation";
import { containerFlag, hostPathOf } from "../../nodes/pod";
import type { EncryptionKeys } from "../../objects/encryption";
import { clusterUidIn } from "../../objects/plan/plan-undelete";
import { type IndexOptions, indexKeySpace, type ObjectIndex } from "../../objects/undelete/object-index";
import { safeLine } from "../../objects/undelete/undelete-text";
import type { UndeleteRequest } from "./request";
import type { Connection, Workspace } from "./workspace";

export interface NodeWorkspace extends Workspace {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly nodes: NodeAccess;
}

export interface LiveCluster {
  /** The snapshot, which also has etcd's history. */
  readonly file: string;
  readonly objects: ObjectIndex;
  readonly options: IndexOptions;
  /** The reachable nodes. The first is the one that sent the snapshot. */
  readonly nodeNames: readonly string[];
}

/** Takes the snapshot before anything else, because the next compaction can remove the deleted objects from etcd's history. */
export async function readCluster(workspace: NodeWorkspace, request: UndeleteRequest): Promise<LiveCluster> {
  const { controlPlane, nodes, directory, notify, own } = workspace;
  const file = join(directory, "live.db");
  const { node, observations } = await saveLiveSnapshot(controlPlane, nodes, file, { onProgress: notify });
  if (request.keepSnapshot !== undefined) {
    copyFileSync(file, request.keepSnapshot, constants.COPYFILE_EXCL);
    notify(`saved etcd's data and history to ${request.keepSnapshot}; it contains the cluster's Secrets`);
  }
  const observed = observations.filter((observation) => observation.kind !== "unreachable");
  const keys = await Promise.all(observed.map((observation) => encryptionKeysOn(workspace, observation)));
  const options = { keys: [...request.keys, ...keys.flat()], namespaces: request.selection.namespaces };
  const nodeNames = [...new Set([node, ...observed.map((observation) => observation.node)])];
  return { file, objects: indexKeySpace(own(openSnapshot(file)), options), options, nodeNames };
}

/** Downloads only the encryption configuration. Every node is asked, because they differ during a key rotation. */
async function encryptionKeysOn(workspace: NodeWorkspace, { node, manifests }: ObservedNode): Promise<EncryptionKeys> {
  // The declared pods count too: a manifest may be unreadable, or may have been moved away to stop the API server.
  const declared = Object.values(workspace.controlPlane.nodes[node]?.staticPods ?? {});
  const observed = (valueIn(manifests) ?? []).flatMap(({ content }) => (content.kind === "pod" ? [content.pod] : []));
  const named = [...observed, ...declared].flatMap((pod) => {
    const inPod = containerFlag(pod, encryptionFlag);
    return inPod === undefined ? [] : (hostPathOf(pod, inPod) ?? []);
  });
  const paths = [...new Set(named)];
  if (paths.length === 0 && valueIn(manifests) === undefined)
    workspace.notify(safeLine(`warning: could not read the manifests on ${node}, so its encryption keys are unknown`));
  if (paths.length === 0) return [];
  const directory = join(workspace.directory, "keys");
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const step = { ...collectPaths(node, { paths, excluded: [] }), followsLinks: true as const };
  const archive = await archiveNode(workspace.nodes, { ...step, reason: "deleted Secrets are encrypted" }, directory);
  if (archive.kind === "archived") return archive.keys;
  workspace.notify(safeLine(`warning: could not read the encryption configuration on ${node}: ${archive.message}`));
  return [];
}

/** @throws RecoveryError if no node's kubeconfig leads to the API server of this etcd. */
export async function connectApi(
  { nodes, own }: NodeWorkspace,
  cluster: LiveCluster,
  kubeconfigs: readonly string[],
  urgentSteps: readonly string[],
): Promise<Connection> {
  const problems: string[] = [];
  for (const node of cluster.nodeNames) {
    const api = await nodes.openApi?.(node, kubeconfigs);
    const answer = api && (await own(api).request({ method: "GET", path: "/api/v1/namespaces/kube-system" }));
    const problem = answer === undefined ? "no connection" : problemWith(answer, clusterUidIn(cluster.objects));
    if (api !== undefined && problem === undefined) return { node, api };
    problems.push(safeLine(`${node}: ${problem}`));
  }
  throw new RecoveryError({
    code: "command-failed",
    message: "could not use the API server from any node; nothing was changed",
    problems,
    hint: joinAdvice(
      [
        ...urgentSteps,
        advice`run ${quorate("doctor")}, or name another kubeconfig on the nodes with --node-kubeconfig`,
      ],
      "; then ",
    ),
    retriable: true,
  });
}

function problemWith(answer: ApiAnswer, clusterUid: string | undefined): string | undefined {
  if (answer.kind === "failed") return answer.message;
  const body = parsedJson(answer.body) as JsonValue | undefined;
  if (answer.status !== 200) return `HTTP ${answer.status}: ${textAt(body, "message") ?? "no message"}`;
  return textAt(body, "metadata", "uid") === clusterUid ? undefined : "the kubeconfig leads to another cluster";
}
