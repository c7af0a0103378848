// Detects certificates that have expired or are not yet valid.

import type { X509Certificate } from "node:crypto";
import type { ValidityFault } from "../../certificates/fault";
import { describeFault, toMinute } from "../../certificates/fault-text";
import { commonNameOf, factsOf } from "../../certificates/pem";
import { checkValidity } from "../../certificates/rules";
import { advice, configKey, quorate } from "../../core/advice";
import { quoteWord } from "../../core/quote";
import { type Cause, type CauseFinding, certificateBlock } from "../cause";
import { depthOf } from "../dependencies";
import { kubeletCredentialsMissing, rotatedCertificate } from "../kubelet/credentials-missing";
import { certificatesOf, certificateUses } from "./uses";

export const certificateExpired: Cause = {
  code: "certificate-expired",
  blocksStart: certificateBlock,
  isOutsideFiles: true,
  explanation: {
    meaning: "A certificate has expired or is not yet valid, so connections that use it are rejected.",
    cause:
      "kubeadm's certificates are valid for one year, and only an upgrade renews them automatically. A wrong clock has the same effect.",
    act: "Declare `quorate:certificates: {}` and run `quorate up` to renew all certificates in a safe order. To renew by hand, run `kubeadm certs renew all` on each control-plane node, then restart the static pods one node at a time.",
    avoid:
      "If a server is still running with an old certificate, do not restart it until the new certificate is in place.",
  },
  find: (node) => {
    const { timeSeconds } = node;
    if (timeSeconds === undefined) return [];
    const used = certificateUses(node).flatMap(({ about, path, certificate }): readonly CauseFinding[] => {
      const fault = checkValidity(factsOf(certificate), timeSeconds);
      if (fault === undefined) return [];
      if (path === rotatedCertificate && kubeletCredentialsMissing.find(node, []).length > 0) return [];
      const cause = `${path}: the certificate of ${subjectOf(certificate)} ${describeFault(fault, toMinute)}`;
      return [{ ...kindOf(fault), about, path, cause, nextStep: renewalAdvice(path) }];
    });
    const authorities = [...certificatesOf(node)].flatMap(([path, [authority, another]]): readonly CauseFinding[] => {
      // Skip a file with several certificates: a bundle may keep an expired CA next to the new one.
      if (authority?.ca !== true || another !== undefined) return [];
      const fault = checkValidity(factsOf(authority), timeSeconds);
      if (fault === undefined) return [];
      const cause = `${path}: CA ${subjectOf(authority)} ${describeFault(fault, toMinute)}; all certificates that it signed are rejected`;
      const nextStep =
        'create a new CA and reissue all certificates: see "Manual rotation of CA certificates" on kubernetes.io';
      return [{ ...kindOf(fault), about: "kube-apiserver", path, cause, nextStep }];
    });
    return foldExpired([...new Map([...authorities, ...used].map((found) => [found.cause, found])).values()]);
  },
};

/** Returns a separate finding kind for a certificate that is not valid yet. Unlike an expired one, it becomes valid with time. */
function kindOf({ kind }: ValidityFault): { readonly kind?: string } {
  return kind === "not-yet-valid" ? { kind: "certificate-not-yet-valid" } : {};
}

/** File name -> kubeadm's name for the certificate. Source: kubernetes cmd/kubeadm/app/phases/certs/renewal/manager.go. */
const kubeadmNames: Readonly<Record<string, string>> = {
  "apiserver.crt": "apiserver",
  "apiserver-kubelet-client.crt": "apiserver-kubelet-client",
  "apiserver-etcd-client.crt": "apiserver-etcd-client",
  "front-proxy-client.crt": "front-proxy-client",
  "etcd/server.crt": "etcd-server",
  "etcd/peer.crt": "etcd-peer",
  "etcd/healthcheck-client.crt": "etcd-healthcheck-client",
  "admin.conf": "admin.conf",
  "super-admin.conf": "super-admin.conf",
  "controller-manager.conf": "controller-manager.conf",
  "scheduler.conf": "scheduler.conf",
};

/** Returns kubeadm's name for the certificate at a path, or undefined if kubeadm does not renew it. */
export function kubeadmNameOf(path: string): string | undefined {
  return kubeadmNames[path.replace(/^\/etc\/kubernetes\/(pki\/)?/, "")];
}

/** Folds kubeadm's certificates into one finding if many have expired. They are issued together, and one command renews them. */
function foldExpired(found: readonly CauseFinding[]): readonly CauseFinding[] {
  const expired = found
    .filter(({ kind, path = "" }) => kind === undefined && kubeadmNameOf(path) !== undefined)
    .sort((a, b) => depthOf(a.about) - depthOf(b.about));
  const [first, ...others] = expired;
  if (first === undefined || others.length < 2) return found;
  const folded = {
    ...first,
    cause: `${first.cause}; ${others.length} more of kubeadm's certificates have also expired`,
    evidence: `also expired: ${others.map(({ path }) => path).join(", ")}`,
    nextStep: advice`run \`kubeadm certs renew all\` on this node, then restart its static pods; or declare ${configKey("certificates", "{}")} and run ${quorate("up")}`,
  };
  return [folded, ...found.filter((finding) => !expired.includes(finding))];
}

/** Returns the next step to renew the certificate at a path. */
export function renewalAdvice(path: string): string {
  const name = kubeadmNameOf(path);
  if (name !== undefined)
    return `run \`kubeadm certs renew ${quoteWord(name)}\` on this node, then restart the component that uses it`;
  if (path.startsWith("/var/vcap/"))
    return "rotate the certificate through the BOSH director, which manages it (TKGI: `tkgi rotate-certificates`)";
  if (path.startsWith("/etc/ssl/etcd/"))
    return "renew it with kubespray: `ansible-playbook cluster.yml --tags etcd-secrets`";
  if (path.includes("kubelet"))
    return "renew the node's other expired certificates first, then create a new kubelet certificate (NAME is the node's name): `kubeadm kubeconfig user --org system:nodes --client-name system:node:NAME > /etc/kubernetes/kubelet.conf && systemctl restart kubelet`";
  return "issue a new certificate from its CA";
}

function subjectOf(certificate: X509Certificate): string {
  return commonNameOf(certificate) ?? (certificate.subject ?? "").replaceAll("\n", ", ");
}
