// Detects an API server that connects to etcd at an address where etcd is not listening.

import { hostOfUrl, includesHost, isLoopbackHost, mayServe } from "../../core/url";
import type { Cause } from "../cause";

export const etcdElsewhere: Cause = {
  code: "etcd-elsewhere",
  explanation: {
    meaning: "The API server cannot start, because etcd is not listening at the address in `--etcd-servers`.",
    cause: "The address, port or scheme is wrong in `--etcd-servers`, or in etcd's `--listen-client-urls`.",
    act: "Make the two flags match. kubeadm configures the API server with https://127.0.0.1:2379.",
    avoid: "Do not point the API server at another cluster's etcd: all objects would appear to be gone.",
  },
  find: (node) => {
    const server = node.server("kube-apiserver");
    const listens = node.server("etcd")?.flag("listen-client-urls")?.split(",");
    const endpoints = server?.flag("etcd-servers")?.split(",");
    if (server === undefined || server.isWell || listens === undefined || endpoints === undefined) return [];
    const isLocal = (host = "") => isLoopbackHost(host) || includesHost(node.clues.network?.addresses, host);
    // A remote etcd member is checked on its own node.
    const wrong = endpoints.find(
      (url) => isLocal(hostOfUrl(url)) && !listens.some((listener) => mayServe(listener, url)),
    );
    if (wrong === undefined) return [];
    return [
      {
        about: server.name,
        cause: `kube-apiserver connects to etcd at ${wrong}, but etcd listens on ${listens.join(", ")}`,
        blames: [{ value: wrong }],
        nextStep: `fix --etcd-servers in ${server.fileName}, or etcd's --listen-client-urls`,
      },
    ];
  },
};
