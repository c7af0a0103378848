// Detects clients that the API server does not authenticate or does not authorize.

import { quoteWord } from "../../core/quote";
import { shortenMessage } from "../../core/shorten-message";
import { administrators, apiComponent, apiResultsOf, findOutdatedClients } from "../../nodes/api/failures";
import type { Cause } from "../cause";
import { renewalAdvice } from "../certificates/expired";
import type { NodeFacts } from "../node-facts";
import { kubectl, restartCommand, superAdminKubectl } from "./commands";
import { isOwnHost } from "./endpoint";
import { isLocalServerUp, type Rejection, rejectedClients, usesServiceAccounts } from "./rejections";

export const credentialsNotLoaded: Cause = {
  code: "credentials-not-loaded",
  explanation: {
    meaning:
      "The API server rejects a component that still uses the credentials from before its kubeconfig was replaced.",
    cause: "`kubeadm certs renew` rewrites the kubeconfigs, but a component reads its kubeconfig only at startup.",
    act: "Restart the component. `quorate up` does this. Restarting the kubelet does not restart its pods.",
  },
  find: ({ seen }) => {
    const outdated = findOutdatedClients(seen);
    const [first] = outdated;
    if (first === undefined) return [];
    const names = outdated.map(({ component }) => component);
    return [
      {
        about: first.component,
        alsoAbout: names.slice(1),
        cause: `${names.join(" and ")} still ${names.length === 1 ? "uses" : "use"} older credentials than ${outdated.map(({ kubeconfig }) => kubeconfig).join(" and ")}`,
        evidence: shortenMessage(first.evidence),
        nextStep: `restart ${names.length === 1 ? "it" : "them"}: \`${names.map(restartCommand).join("; ")}\``,
      },
    ];
  },
};

export const kubeconfigCaWrong: Cause = {
  code: "kubeconfig-ca-wrong",
  explanation: {
    meaning:
      "A client does not trust the API server, because its kubeconfig has another CA than the one that signed the server's certificate.",
    cause: "The kubeconfig comes from another cluster or from before a CA rotation.",
    act: "Put the cluster's CA into `certificate-authority-data`, or generate the kubeconfig again. Then restart the component.",
    avoid: "Do not set `insecure-skip-tls-verify`.",
  },
  find: (node) => {
    const responses = apiResultsOf(node.seen)?.responses ?? [];
    // If no client trusts the server, the fault is in the server's certificate.
    if (!responses.some(({ outcome }) => outcome === "answered")) return [];
    const isUntrusted = ({ text }: Rejection) =>
      /local issuer|self.signed|signature failure|not trusted|verification failed/.test(text);
    return rejectedClients(node, "tls")
      .filter(isUntrusted)
      .flatMap(({ client, text, response }) => {
        if (response === undefined || (client === "kubectl" && isLocalServerUp(node))) return [];
        const path = response.kubeconfig;
        const ca = node.server("kube-apiserver")?.flag("client-ca-file") ?? "/etc/kubernetes/pki/ca.crt";
        const replace = `sed -i "s#certificate-authority-data: .*#certificate-authority-data: $(base64 -w 0 ${quoteWord(ca)})#" ${quoteWord(path)}`;
        const restart = client === "kubectl" ? "" : ` && ${restartCommand(client)}`;
        const trusted = responses.some((other) => other.outcome === "answered" && other.server === response.server);
        if (!trusted && client !== "kubectl" && !isOwnHost(node, new URL(response.server).hostname)) return [];
        return [
          {
            about: client === "kubectl" ? administrators : client,
            alsoAbout: [apiComponent],
            path,
            cause: `${client} does not trust the API server, because ${path} has another CA`,
            evidence: text,
            nextStep: `put the cluster's CA into it: \`${replace}${restart}\``,
          },
        ];
      });
  },
};

export const credentialsRejected: Cause = {
  code: "credentials-rejected",
  explanation: {
    meaning: "The API server does not accept a client's credentials (HTTP 401).",
    cause:
      "The credentials come from another cluster, or the API server's `--client-ca-file` does not contain their CA.",
    act: "Read the reason in the API server's log. If every client is rejected, fix `--client-ca-file`. Otherwise renew the client's certificate.",
  },
  find: (node) => {
    const rejected = rejectedClients(node, "authentication");
    const [first] = rejected;
    if (first === undefined) return [];
    const file = first.response?.kubeconfig;
    const hasOwnFault = rejected.length === 1 && file !== undefined;
    return [
      {
        ...aboutClients(rejected),
        cause: `the API server rejects the credentials of ${rejected.map(({ client }) => client).join(", ")}`,
        evidence: first.text,
        nextStep: hasOwnFault
          ? renewalAdvice(file)
          : `check --client-ca-file in kube-apiserver.yaml; the API server logs the reason: \`grep -h 'Unable to authenticate' /var/log/pods/kube-system_kube-apiserver-*/*/*.log | tail -n 3\``,
      },
    ];
  },
};

export const permissionDenied: Cause = {
  code: "permission-denied",
  explanation: {
    meaning: "The API server knows a client, but does not allow its requests (HTTP 403).",
    cause: "A built-in ClusterRole or its binding was deleted or edited, or `--authorization-mode` lacks Node or RBAC.",
    act: "Fix `--authorization-mode`, or restart one API server: it recreates the built-in roles and bindings at startup.",
    avoid: "Do not bind cluster-admin to a component.",
  },
  find: (node) => {
    const denied = rejectedClients(node, "authorization");
    const [first] = denied;
    if (first === undefined) return [];
    const cause = `the API server denies the requests of ${denied.map(({ client }) => client).join(", ")}`;
    // Without the Node authorizer, no kubelet may do its work.
    const lacksNode =
      first.client === "kubelet" && node.server("kube-apiserver")?.flag("authorization-mode") === "RBAC";
    const blames = lacksNode ? [{ of: "kube-apiserver", settings: ["--authorization-mode"] }] : [];
    return [{ ...aboutClients(denied), cause, evidence: first.text, nextStep: permissionAdvice(node, first), blames }];
  },
};

function aboutClients(rejections: readonly Rejection[]) {
  const [about = administrators, ...alsoAbout] = rejections.map(({ client }) =>
    client === "kubectl" ? administrators : client,
  );
  return { about, alsoAbout };
}

function permissionAdvice(node: NodeFacts, { client, text }: Rejection): string {
  const server = node.server("kube-apiserver");
  const modes = server?.flag("authorization-mode")?.split(",");
  const needed = client === "kubelet" ? "Node" : "RBAC";
  if (modes?.includes(needed) === false) return `set --authorization-mode=Node,RBAC in ${server?.fileName}`;
  const user = /User \\*"([^"\\]+)/.exec(text)?.[1];
  if (client === "kubectl")
    return `on the first control-plane node, run \`${superAdminKubectl} get namespaces\`: if they are all new, etcd has lost its data and needs a restore; otherwise bind the administrators again: \`${superAdminKubectl} create clusterrolebinding kubeadm:cluster-admins --clusterrole=cluster-admin --group=kubeadm:cluster-admins\``;
  const own = node.server(client);
  if (user === "system:kube-controller-manager" && !usesServiceAccounts(node))
    return `set --use-service-account-credentials=true in ${own?.fileName}: the built-in roles are bound to the controllers' service accounts`;
  if (client !== "kubelet" && (user === `system:${client}` || user?.startsWith("system:serviceaccount:kube-system:")))
    return `restart one API server, which recreates the built-in roles and bindings unless they are annotated with autoupdate=false: \`${restartCommand("kube-apiserver")}\``;
  const asUser =
    user === undefined ? "" : `; list its rights with \`${kubectl} auth can-i --list --as ${quoteWord(user)}\``;
  return `check that the kubeconfig of ${client} has that component's own user${asUser}`;
}
