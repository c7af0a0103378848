// Detects a kubeconfig that points neither to the control plane endpoint nor to the node's own API server.

import { includesHost } from "../../core/url";
import { apiComponent, apiResultsOf } from "../../nodes/api/failures";
import type { Cause } from "../cause";
import { isUnresolved } from "../host/name-unknown";
import type { NodeFacts } from "../node-facts";
import { restartCommand } from "../requests/commands";
import { isOwnHost } from "../requests/endpoint";
import { userOf } from "./uses";

export const kubeconfigElsewhere: Cause = {
  code: "kubeconfig-elsewhere",
  explanation: {
    meaning:
      "A component cannot reach the API server, because its kubeconfig has a different address than the node's other kubeconfigs.",
    cause: "The kubeconfig belongs to another cluster, or has an old or mistyped address.",
    act: "Set `server:` to the value in the other kubeconfigs, or regenerate the file with `kubeadm init phase kubeconfig`.",
  },
  find: (node) => {
    const all = node.kubeconfigs;
    // If all kubeconfigs agree, the address may be a virtual IP, which needs no local listener.
    const addressesDiffer = new Set(all.map(({ server }) => server)).size > 1;
    const usual = mostCommon(all.map(({ server }) => server));
    // kubeadm points some components to the endpoint, and the others to the node's own API server.
    const endpoint = all.find(({ path }) => path.endsWith("/admin.conf"))?.server;
    const responses = apiResultsOf(node.seen)?.responses ?? [];
    return all.flatMap(({ path, server }) => {
      const user = userOf(node, path);
      const isAnswered = responses.some(({ kubeconfig, outcome }) => kubeconfig === path && outcome === "answered");
      if (user === undefined || isAnswered || server === endpoint || isOwnServer(node, server)) return [];
      if (isUnresolved(node, server)) return [];
      const hasFailed = responses.some(({ kubeconfig, outcome }) => kubeconfig === path && outcome !== "timed-out");
      const right = endpoint ?? (usual === server ? undefined : usual);
      const setServer = right === undefined ? `fix \`server\` in ${path}` : `set \`server: ${right}\` in ${path}`;
      const found = {
        about: user,
        alsoAbout: hasFailed ? [apiComponent] : [],
        evidence: `${path}: server: ${server}`,
        nextStep: `${setServer}, then restart ${user}: \`${restartCommand(user)}\``,
      };
      if (addressesDiffer && hasNoListener(node, server))
        return [{ ...found, cause: `${user} connects to the API server at ${server}, but nothing is listening there` }];
      if (right === undefined || (node.isWell(user) && !hasFailed)) return [];
      return [
        {
          ...found,
          cause: `${user} connects to the API server at ${server}, but the other clients on this node use ${right}`,
        },
      ];
    });
  },
};

function isOwnServer(node: NodeFacts, server: string): boolean {
  if (!URL.canParse(server)) return false;
  const { hostname, port } = new URL(server);
  return (
    isOwnHost(node, hostname) && (port || "443") === (node.server("kube-apiserver")?.flag("secure-port") ?? "6443")
  );
}

/** Returns the most common value. Undefined if there is a tie, or if all values are equal. */
function mostCommon(values: readonly string[]): string | undefined {
  const counts = [...new Set(values)].map((value) => ({
    value,
    count: values.filter((other) => other === value).length,
  }));
  const [first, second] = counts.sort((a, b) => b.count - a.count);
  return first === undefined || second === undefined || first.count === second.count ? undefined : first.value;
}

/**
 * Checks whether `server` points to an unused port on this node while the node's API server is healthy. The port is then wrong, even if
 * the client that uses this URL still looks healthy.
 */
function hasNoListener({ clues, isWell }: NodeFacts, server: string): boolean {
  const { listeners, addresses = [] } = clues.network ?? {};
  if (listeners === undefined || !URL.canParse(server) || !isWell("kube-apiserver")) return false;
  const { hostname, port } = new URL(server);
  return includesHost(addresses, hostname) && !listeners.some((listener) => listener.port === Number(port || 443));
}
