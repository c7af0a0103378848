// Detects a component that sends its requests to an HTTP proxy instead of the API server.

import { apiComponent } from "../../nodes/api/failures";
import type { Cause } from "../cause";
import { rejectedClients } from "./rejections";

export const proxyInTheWay: Cause = {
  code: "proxy-in-the-way",
  explanation: {
    meaning: "A component cannot reach the API server, because it sends its requests to an HTTP proxy.",
    cause:
      "`HTTPS_PROXY` is set, and `NO_PROXY` lacks the API server's address. kubeadm copies these variables into the manifests.",
    act: "Add the API server's address to `NO_PROXY`, or remove the proxy. Then restart the component.",
  },
  find: (node) =>
    rejectedClients(node, "proxy").map(({ client, text }) => ({
      about: client,
      alsoAbout: [apiComponent],
      cause: `${client} sends its requests for the API server to an HTTP proxy, which does not pass them on`,
      evidence: text,
      blames: ["HTTPS_PROXY", "https_proxy"].map((value) => ({ value })),
      nextStep:
        client === "kubelet"
          ? "find where HTTPS_PROXY is set with `systemctl show-environment; systemctl cat kubelet`, add the API server's address to NO_PROXY there, then run `systemctl daemon-reload && systemctl restart kubelet`"
          : `add the API server's address to NO_PROXY in the \`env\` of ${node.pod(client)?.fileName}, or remove HTTPS_PROXY from it`,
    })),
};
