// Detects a flag that names the wrong one of kubeadm's certificates. The certificates are then sound, and renewing them would not help.

import { isTrusted } from "../../certificates/rules";
import { memoized } from "../../core/memoized";
import { type Cause, certificateBlock } from "../cause";
import type { NodeFacts } from "../node-facts";
import { type CertificateUse, certificatesOf, certificateUses, isRejected } from "./uses";

/** The files that kubeadm passes, relative to its PKI directory. Source: kubernetes cmd/kubeadm/app/phases/{controlplane,etcd}. */
const kubeadmFiles: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "kube-apiserver": {
    "client-ca-file": "ca.crt",
    "etcd-cafile": "etcd/ca.crt",
    "etcd-certfile": "apiserver-etcd-client.crt",
    "kubelet-client-certificate": "apiserver-kubelet-client.crt",
    "proxy-client-cert-file": "front-proxy-client.crt",
    "requestheader-client-ca-file": "front-proxy-ca.crt",
    "tls-cert-file": "apiserver.crt",
  },
  etcd: {
    "cert-file": "etcd/server.crt",
    "peer-cert-file": "etcd/peer.crt",
    "peer-trusted-ca-file": "etcd/ca.crt",
    "trusted-ca-file": "etcd/ca.crt",
  },
};

const pki = "/etc/kubernetes/pki";

/** Returns each flag that causes a rejection, if kubeadm's file for that flag would not cause it. */
export const findWrongFlags = memoized((node: NodeFacts) =>
  node.servers.flatMap((server) =>
    Object.entries(kubeadmFiles[server.name] ?? {}).flatMap(([flag, file]) => {
      const value = server.flag(flag);
      const path = value && server.onHost(value);
      const expected = `${pki}/${file}`;
      const right = certificatesOf(node).get(expected) ?? [];
      if (path === undefined || path === expected || right.length === 0) return [];
      const isFixedBy = ({ authority, certificate, intermediates, ...use }: CertificateUse) =>
        file.endsWith("ca.crt")
          ? authority?.path === path && isTrusted([certificate, ...intermediates], right)
          : use.path === path && use.about === server.name && isTrusted(right, authority?.certificates ?? []);
      const rejected = certificateUses(node).filter((use) => isRejected(use) && isFixedBy(use));
      return rejected.length === 0 ? [] : [{ server, flag, path, expected, rejected }];
    }),
  ),
);

export const certificateFlagWrong: Cause = {
  code: "certificate-flag-wrong",
  blocksStart: certificateBlock,
  explanation: {
    meaning:
      "A certificate is rejected, because a flag names another certificate or CA than the one that kubeadm created for it.",
    cause: "The manifest was edited. The cluster, etcd and the front proxy each have a CA of their own.",
    act: "Point the flag to kubeadm's file again.",
    avoid: "Do not renew or replace the certificates: they are valid.",
  },
  find: (node) =>
    findWrongFlags(node).map(({ server, flag, path, expected, rejected }) => ({
      about: server.name,
      alsoAbout: rejected.map(({ about }) => about),
      cause: `--${flag} of ${server.name} is ${path} instead of ${expected}, so certificates are rejected`,
      blames: [{ settings: [`--${flag}`] }],
      evidence: rejected.map((use) => `${use.path} is not signed by ${use.authority?.path}`)[0],
      nextStep: `set --${flag}=${expected} in ${server.fileName}${expected.endsWith("ca.crt") ? "" : `, and its key to ${expected.replace(/crt$/, "key")}`}`,
    })),
};
