// Detects a control plane endpoint that does not lead to the API server, although the node's own API server answers.

import { quoteWord } from "../../core/quote";
import { includesHost } from "../../core/url";
import { apiComponent } from "../../nodes/api/failures";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";
import { type Hop, isLocalServerUp, rejectionsOf } from "./rejections";

export const endpointUnreachable: Cause = {
  code: "endpoint-unreachable",
  explanation: {
    meaning: "The API server is running, but its clients cannot reach it at the control plane endpoint.",
    cause:
      "The load balancer is stopped or has no healthy backend, no machine holds the virtual address, or a firewall drops the packets.",
    act: "Start the load balancer (haproxy, nginx) or the service that holds the address (keepalived, kube-vip). Until then, pass one node's address to kubectl with `--server`.",
    avoid: "Do not point the kubeconfigs to a single node: they would fail with that node.",
  },
  find: (node) =>
    failedEndpoint(node, "network").map(({ url, text, outcome, kubeconfig }) => {
      const subject = `the control plane endpoint ${url.host}`;
      const found = { about: apiComponent, evidence: text };
      const listeners = node.clues.network?.listeners;
      const isUnused = listeners?.every(({ port }) => port !== Number(url.port || 443)) === true;
      if (isUnused && isOwnHost(node, url.hostname))
        return {
          ...found,
          cause: `${subject} does not answer, although the API server does: nothing listens on port ${url.port || 443}`,
          nextStep: `start the load balancer on this node; for haproxy, run \`systemctl enable --now haproxy\``,
        };
      if (outcome !== "not-connected")
        return {
          ...found,
          cause: `${subject} accepts connections but does not pass them on, although the API server answers`,
          nextStep: "check the addresses and health checks of the load balancer's backends",
        };
      return {
        ...found,
        cause: `${subject} does not answer, although the API server does`,
        nextStep: `check that a machine holds that address (keepalived, kube-vip), that its load balancer runs, and that no firewall drops port ${url.port || 443}; if the address is outdated, fix \`server\` in ${kubeconfig}`,
      };
    }),
};

export const endpointCertificate: Cause = {
  code: "endpoint-certificate",
  explanation: {
    meaning: "The control plane endpoint presents a certificate that the cluster's clients do not accept.",
    cause:
      "The load balancer terminates TLS instead of passing it through, or it forwards to another cluster or to a node with a wrong certificate.",
    act: "Set the load balancer to TCP mode, and check each of its backends.",
    avoid: "Do not turn off certificate verification in the kubeconfigs.",
  },
  find: (node) =>
    failedEndpoint(node, "tls").map(({ url, text }) => ({
      about: apiComponent,
      cause: `the control plane endpoint ${url.host} presents a certificate that clients reject, although this node's API server has a valid one`,
      evidence: text,
      nextStep: `see whose certificate it is with \`openssl s_client -connect ${quoteWord(`${url.hostname}:${url.port || 443}`)} </dev/null\`; the load balancer must pass TCP through to this cluster's API servers`,
    })),
};

/** Returns the failed request to the endpoint, if it failed at this hop and the node's own API server answers. */
function failedEndpoint(node: NodeFacts, hop: Hop) {
  if (!isLocalServerUp(node)) return [];
  return rejectionsOf(node).flatMap(({ response, text, ...rejection }) =>
    rejection.hop === hop && response?.check === "endpoint" && URL.canParse(response.server)
      ? [{ url: new URL(response.server), text, outcome: response.outcome, kubeconfig: response.kubeconfig }]
      : [],
  );
}

/** Checks whether a host name or address refers to this node. */
export function isOwnHost({ clues }: NodeFacts, host: string): boolean {
  const { addresses = [], names = [] } = clues.network ?? {};
  const resolved = names.find(({ name }) => name === host)?.addresses ?? [host];
  return host === "localhost" || resolved.some((address) => includesHost(addresses, address));
}
