// Detects a required static pod that has no manifest on a control-plane node.

import { type Advice, advice } from "../../core/advice";
import { quoteWord } from "../../core/quote";
import { controlPlaneComponents } from "../../nodes/pod";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";

export const manifestMissing: Cause = {
  code: "manifest-missing",
  explanation: {
    meaning: "A control-plane component is not running on a node, because its manifest is missing.",
    cause: "The file was moved, for example during maintenance, and never moved back.",
    act: "Look for the file next to the manifest directory. If it is gone, copy it from another control-plane node and change the node name and addresses. Or regenerate it with `kubeadm init phase control-plane`, passing the cluster's configuration with `--config`.",
    avoid:
      "Do not copy the etcd manifest from another node or regenerate it with kubeadm: etcd would create a separate cluster.",
  },
  find: (node, peers) => {
    if (node.seen.manifests.kind !== "seen" || !isControlPlaneNode(node)) return [];
    const own = new Set(node.pods.map(({ name }) => name));
    const files = new Set(node.seen.manifests.value.map(({ fileName }) => fileName.replace(/\.ya?ml$/, "")));
    const controlPlanePeers = peers.filter(isControlPlaneNode);
    const isOnAll = (name: string) => controlPlanePeers.every((peer) => peer.pod(name) !== undefined);
    const isOwnEtcd = /\b127\.0\.0\.1\b/.test(node.pod("kube-apiserver")?.flag("etcd-servers") ?? "");
    // etcd has no manifest if it runs as a systemd unit. That cannot be ruled out if no units were observed.
    const units = node.clues.units?.map(({ name }) => name) ?? [];
    const mayBeUnit = units.length === 0 || units.includes("etcd");
    const etcd = !mayBeUnit && isOnAll("etcd") && (isOwnEtcd || controlPlanePeers.length > 0) ? ["etcd"] : [];
    // Expect any other static pod on this node only if there are at least two peers and all of them run it. A pod on only one peer,
    // such as a virtual IP or a proxy, may be specific to that peer.
    const [first] = controlPlanePeers;
    const others = controlPlanePeers.length < 2 ? [] : (first?.pods ?? []).map(({ name }) => name).filter(isOnAll);
    const wanted = new Set([...controlPlaneComponents, ...etcd, ...others.filter((name) => name !== "etcd")]);
    return [...wanted]
      .filter((name) => !own.has(name) && !files.has(name))
      .map((name) => ({
        about: name,
        cause: `manifest for ${name} not found in ${node.manifestDirectory}`,
        nextStep: advice`search for it with \`find / -xdev -name ${quoteWord(`${name}*.y*ml*`)}\`; ${adviceIfGone(name)}`,
      }));
  },
};

/** Checks whether the node has control-plane pods or their kubeconfigs. A node without them may run only etcd, or no static pods. */
function isControlPlaneNode({ pods, kubeconfigs }: NodeFacts): boolean {
  return (
    pods.some(({ name }) => controlPlaneComponents.includes(name)) ||
    kubeconfigs.some(({ path }) => /\/(controller-manager|scheduler)\.conf$/.test(path))
  );
}

function adviceIfGone(name: string): Advice {
  if (name === "etcd") return "if it is gone, replace the member";
  if (!controlPlaneComponents.includes(name))
    return "if it is gone, recreate it from the manifest on another control-plane node";
  return `if it is gone, run \`kubeadm init phase control-plane ${quoteWord(name.replace("kube-", ""))} --config FILE\` with the cluster's configuration`;
}
