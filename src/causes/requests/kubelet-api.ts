// Detects an API server that cannot use the kubelet's API, which serves logs, exec and port forwarding.

import { apiComponent } from "../../nodes/api/failures";
import type { Cause } from "../cause";
import { kubectl } from "./commands";
import { rejectionAt } from "./rejections";

/** In the order of the request's path. Sources: kubernetes pkg/kubelet/server/server.go, pkg/kubelet/client, Go crypto/tls. */
const hops: readonly (readonly [error: RegExp, reason: string, nextStep: string])[] = [
  [
    /no preferred addresses found|lookup \S+/,
    "the Node has no address of a preferred type that resolves",
    "set --kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname in kube-apiserver.yaml, and check that `kubectl get nodes -o wide` shows an INTERNAL-IP",
  ],
  [
    /No agent available|konnectivity|dial unix/,
    "the tunnel of --egress-selector-config-file does not work",
    "start the Konnectivity server and its agents, or remove --egress-selector-config-file from kube-apiserver.yaml",
  ],
  [
    /connection refused|no route to host|i\/o timeout|network is unreachable/,
    "nothing accepts connections at the Node's address and kubelet port",
    "check `address`, `port` and `enableServer` in the kubelet's configuration, its --node-ip, and the firewall",
  ],
  [
    /tls: internal error/,
    "the kubelet has no serving certificate, because its request (serverTLSBootstrap) has not been approved and signed",
    `find this node's kubelet-serving request with \`${kubectl} get csr\`, check it, and approve it with \`kubectl certificate approve NAME\``,
  ],
  [
    /x509: /,
    "the API server does not accept the kubelet's serving certificate",
    "give the kubelet a certificate for its address from the CA in --kubelet-certificate-authority (`serverTLSBootstrap: true`, then approve its request); kubeadm's kubelets are self-signed by default, and then that flag must not be set",
  ],
  [
    /tls: (handshake failure|protocol version)/,
    "the two have no TLS version or cipher suite in common",
    "correct tlsCipherSuites or tlsMinVersion in the kubelet's configuration, then run `systemctl restart kubelet`",
  ],
  [
    /^HTTP 401|tls: (bad certificate|unknown certificate authority|certificate required)/,
    "the kubelet does not accept the API server's client certificate",
    "check that kube-apiserver.yaml sets --kubelet-client-certificate and --kubelet-client-key, and that authentication.x509.clientCAFile in the kubelet's configuration is their CA",
  ],
  [
    /^HTTP 403/,
    "the API server's user is not allowed to use the kubelet's API",
    "check that kube-apiserver.yaml sets --kubelet-client-certificate, and bind the user in the error to the ClusterRole system:kubelet-api-admin",
  ],
];

export const kubeletUnreachable: Cause = {
  code: "kubelet-unreachable",
  explanation: {
    meaning:
      "`kubectl logs`, `exec` and `port-forward` fail, because the API server cannot use the kubelet's API. Pods keep running.",
    cause:
      "The Node's address is wrong, the kubelet has no valid serving certificate, or it does not accept the API server's client certificate.",
    act: "Fix the hop that the finding names. `kubectl get --raw /api/v1/nodes/NAME/proxy/healthz` tests the path.",
  },
  find: (node) =>
    rejectionAt(node, "kubelet").flatMap(({ text }) => {
      const [, reason, nextStep] = hops.find(([error]) => error.test(text)) ?? [];
      if (nextStep === undefined) return [];
      return [
        {
          about: apiComponent,
          cause: `\`kubectl logs\` and \`kubectl exec\` fail: ${reason}`,
          evidence: text,
          nextStep,
        },
      ];
    }),
};
