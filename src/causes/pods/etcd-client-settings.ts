// Detects an API server that waits for a healthy etcd member, because its flags cannot lead to a connection.

import { isIP } from "node:net";
import { hostOfUrl, isSameHost } from "../../core/url";
import type { Cause } from "../cause";
import { listedMembers } from "../etcd/member";
import type { NodeFacts } from "../node-facts";
import { isOwnHost } from "../requests/endpoint";

export const etcdClientSettings: Cause = {
  code: "etcd-client-settings",
  explanation: {
    meaning: "The API server times out while it connects to etcd, although the node's etcd member is healthy.",
    cause:
      "`--etcd-servers` lists no member of the cluster, or a flag for etcd's CA or the client certificate is missing.",
    act: "Restore the `--etcd-*` flags of the API server. kubeadm uses https://127.0.0.1:2379, `etcd/ca.crt` and `apiserver-etcd-client.crt`.",
    avoid: "Do not restart, replace or restore etcd: it is not at fault.",
  },
  find: (node) => {
    const server = node.server("kube-apiserver");
    const endpoints =
      server
        ?.flag("etcd-servers")
        ?.split(",")
        .filter((url) => URL.canParse(url)) ?? [];
    const etcd = node.server("etcd");
    if (server?.isWell !== false || etcd?.isWell !== true || endpoints.length === 0) return [];
    const about = server.name;
    if (endpoints.every((url) => isForeign(node, hostOfUrl(url) ?? "")))
      return [
        {
          about,
          cause: `kube-apiserver connects to etcd at ${endpoints.join(", ")}, where the cluster of this node's member has no member`,
          nextStep: `unless the cluster's data is in that other etcd, set --etcd-servers=${etcd.flag("listen-client-urls")?.split(",")[0] ?? "URL"} in ${server.fileName}`,
        },
      ];
    const clientFlags = etcd.flag("trusted-ca-file") === undefined ? [] : ["etcd-certfile", "etcd-keyfile"];
    const missing = ["etcd-cafile", ...clientFlags].filter((flag) => server.flag(flag) === undefined);
    if (missing.length === 0 || !endpoints.every((url) => url.startsWith("https:"))) return [];
    const flags = missing.map((flag) => `--${flag}`).join(" and ");
    return [
      {
        about,
        cause: `kube-apiserver cannot open a TLS connection to etcd without ${flags}`,
        blames: missing.map((flag) => ({ settings: [`--${flag}`] })),
        nextStep: `set ${flags} in ${server.fileName}; kubeadm's files are etcd/ca.crt, apiserver-etcd-client.crt and apiserver-etcd-client.key in /etc/kubernetes/pki`,
      },
    ];
  },
};

/** Checks for an address that is neither this node's nor a listed member's. A host name could be either. */
function isForeign(node: NodeFacts, host: string): boolean {
  const members = listedMembers(node)?.flatMap(({ peerUrls }) => peerUrls.map((url) => hostOfUrl(url) ?? ""));
  if (members === undefined || node.clues.network === undefined || isIP(host) === 0) return false;
  return !isOwnHost(node, host) && members.every((member) => isIP(member) > 0 && !isSameHost(member, host));
}
