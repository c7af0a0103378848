// Models the certificates that kubeadm creates for a control-plane node.
// Source: kubernetes cmd/kubeadm/app/phases (certs/certlist.go, kubeconfig).

import type { CertificatesObservation, ObservedCertificate } from "../certificates/observation";
import { joinHostPort } from "../core/url";

const yearSeconds = 365 * 86_400;
const pki = "/etc/kubernetes/pki";
const client = ["clientAuth"] as const;
const both = ["serverAuth", "clientAuth"] as const;

/** Returns a node's certificates, issued at `nowSeconds`. */
export function kubeadmCertificates(node: string, address: string, nowSeconds: number): CertificatesObservation {
  const authority = (path: string, name: string) => ({
    path: `${pki}/${path}.crt`,
    keyPath: `${pki}/${path}.key`,
    subject: `/CN=${name}`,
    fingerprints: [`of ${name}`],
    notAfterSeconds: nowSeconds + 10 * yearSeconds,
  });
  const authorities = {
    kubernetes: authority("ca", "kubernetes"),
    frontProxy: authority("front-proxy-ca", "front-proxy-ca"),
    etcd: authority("etcd/ca", "etcd-ca"),
  };
  const kubeconfigAt = (name: string) => ({
    path: `/etc/kubernetes/${name}.conf`,
    server: `https://${joinHostPort(address, 6443)}`,
    trusts: authorities.kubernetes.fingerprints,
  });
  const signed = (
    by: keyof typeof authorities,
    fields: Pick<ObservedCertificate, "path" | "subject" | "usages"> & Partial<ObservedCertificate>,
  ): ObservedCertificate => ({
    holder: "file",
    keyPath: fields.path.replace(/\.crt$/, ".key"),
    isPair: true,
    issuer: authorities[by].subject,
    names: [],
    notBeforeSeconds: nowSeconds,
    notAfterSeconds: nowSeconds + yearSeconds,
    authority: authorities[by].path,
    ...fields,
  });
  const kubeconfig = (name: string, subject: string) => {
    const { isPair: _unseen, ...seen } = signed("kubernetes", {
      path: `/etc/kubernetes/${name}.conf`,
      subject,
      usages: [...client],
      holder: "kubeconfig",
      kubeconfig: kubeconfigAt(name),
    });
    return seen;
  };
  const ofMember = [`DNS:${node}`, "DNS:localhost", `IP:${address}`, "IP:127.0.0.1"];
  const kubeletFile = "/var/lib/kubelet/pki/kubelet-client-current.pem";
  return {
    canSign: true,
    authorities: Object.values(authorities),
    certificates: [
      signed("kubernetes", {
        path: `${pki}/apiserver.crt`,
        subject: "/CN=kube-apiserver",
        usages: ["serverAuth"],
        names: [`DNS:${node}`, "DNS:kubernetes", "DNS:kubernetes.default.svc", "IP:10.96.0.1", `IP:${address}`],
      }),
      signed("kubernetes", {
        path: `${pki}/apiserver-kubelet-client.crt`,
        subject: "/CN=kube-apiserver-kubelet-client",
        usages: [...client],
      }),
      signed("etcd", {
        path: `${pki}/apiserver-etcd-client.crt`,
        subject: "/CN=kube-apiserver-etcd-client",
        usages: [...client],
      }),
      signed("frontProxy", {
        path: `${pki}/front-proxy-client.crt`,
        subject: "/CN=front-proxy-client",
        usages: [...client],
      }),
      ...["server", "peer"].map((name) =>
        signed("etcd", { path: `${pki}/etcd/${name}.crt`, subject: `/CN=${node}`, usages: [...both], names: ofMember }),
      ),
      signed("etcd", {
        path: `${pki}/etcd/healthcheck-client.crt`,
        subject: "/CN=kube-etcd-healthcheck-client",
        usages: [...client],
      }),
      signed("kubernetes", {
        path: kubeletFile,
        kubeconfig: kubeconfigAt("kubelet"),
        holder: "bundle",
        keyPath: kubeletFile,
        subject: `/O=system:nodes/CN=system:node:${node}`,
        usages: [...client],
      }),
      kubeconfig("admin", "/O=kubeadm:cluster-admins/CN=kubernetes-admin"),
      kubeconfig("controller-manager", "/CN=system:kube-controller-manager"),
      kubeconfig("scheduler", "/CN=system:kube-scheduler"),
    ],
  };
}
