// The single entry point to the real nodes of a control plane. Routes each node to the adapter for its access kind.

import { openLocalNode } from "../../adapters/local-node";
import { openSshNodes } from "../../adapters/open-ssh-node";
import type { SshLinkPool } from "../../adapters/open-ssh-node/link-pool";
import { type BoshNodesOptions, openBoshNodes } from "../../bosh/director/bosh-nodes";
import { observeAll } from "../../control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import { inputError, unreachable } from "../../core/errors";
import { failed } from "../../etcd/probe/tool-output";
import type { AccessDeclaration } from "../../nodes/declaration";
import type { NodeObservation } from "../../nodes/observation";

/**
 * Opens access to every declared node of a control plane, and connects to each node on first use. Nodes with BOSH access are rejected
 * unless `bosh` is given. Simulated nodes are always rejected.
 */
export function openNodes(
  controlPlane: ControlPlaneDeclaration,
  bosh?: BoshNodesOptions,
  pool?: SshLinkPool,
): NodeAccess {
  const opened = new Map<AccessDeclaration["kind"], NodeAccess>();
  const open = (node: string, { kind }: AccessDeclaration): NodeAccess => {
    switch (kind) {
      case "ssh":
        return openSshNodes(controlPlane, { pool });
      case "local":
        return openLocalNode(controlPlane);
      case "bosh":
        if (bosh === undefined) throw inputError(`node ${node} uses BOSH access, which is not supported here`);
        return openBoshNodes(controlPlane, bosh);
      case "simulated":
        throw inputError(`node ${node} is simulated, which is not supported here`);
      default:
        return unreachable(kind);
    }
  };
  const accessTo = (node: string): NodeAccess => {
    const access = controlPlane.nodes[node]?.access;
    if (access === undefined) throw inputError(`node ${node} is not declared`);
    const nodes = opened.get(access.kind) ?? open(node, access);
    opened.set(access.kind, nodes);
    return nodes;
  };
  const all: NodeAccess = {
    observe: async (node, wish) => accessTo(node).observe(node, wish),
    watch: async (node, request) => accessTo(node).watch?.(node, request),
    checkApi: async (node, request, timeoutSeconds) => accessTo(node).checkApi?.(node, request, timeoutSeconds),
    openEtcd: async (node) =>
      (await accessTo(node).openEtcd?.(node)) ?? failed("not-asked", `${node} has no connection to etcd`),
    openApi: async (node, kubeconfigs) => accessTo(node).openApi?.(node, kubeconfigs),
    copyWal: async (node, ...paths) => accessTo(node).copyWal?.(node, ...paths),
    recordRestore: async (node, record) => accessTo(node).recordRestore?.(node, record),
    lock: async (node) => (await accessTo(node).lock?.(node)) ?? { kind: "held" },
    unlock: async (node) => accessTo(node).unlock?.(node),
    apply: async (step) => {
      const isStreamed = step.kind === "writeFile" && ["peer", "backup"].includes(step.source.kind);
      if (step.kind !== "copyAuthorities" && !isStreamed) return accessTo(step.node).apply(step);
      // Loaded lazily: most runs copy no keys.
      const { transferKeys } = require("./key-transfer") as typeof import("./key-transfer");
      return transferKeys(step, all, controlPlane, process.env, (file) => accessTo(step.node).deliver(step, file));
    },
    collect: async (step, into) => accessTo(step.node).collect(step, into),
    deliver: async (step, from) => accessTo(step.node).deliver(step, from),
    close: async () => {
      await Promise.all([...opened.values()].map((nodes) => nodes.close()));
      opened.clear();
    },
  };
  return all;
}

/** Observes each declared node once, and no other host. */
export async function observeNodes(controlPlane: ControlPlaneDeclaration): Promise<readonly NodeObservation[]> {
  const nodes = openNodes(controlPlane);
  try {
    return await observeAll(controlPlane, nodes);
  } finally {
    await nodes.close();
  }
}
