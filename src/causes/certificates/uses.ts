// Lists which component presents each certificate and which CA verifies it. All certificate checks build on this list.

import type { X509Certificate } from "node:crypto";
import { readCertificates } from "../../certificates/pem";
import { isTrusted } from "../../certificates/rules";
import { memoized } from "../../core/memoized";
import { hostOfUrl, includesHost } from "../../core/url";
import { valueIn } from "../../nodes/observation";
import type { NodeFacts, ServerFacts } from "../node-facts";

interface CaBundle {
  readonly path: string;
  readonly certificates: readonly X509Certificate[];
  /** True if the file contains more CAs than are listed here. */
  readonly isTruncated?: boolean;
}

/** One use of a certificate. */
export interface CertificateUse {
  /** The component that fails without the certificate. */
  readonly about: string;
  /** The certificate file, or the kubeconfig that embeds the certificate. */
  readonly path: string;
  readonly certificate: X509Certificate;
  /** The intermediate certificates that are presented with it. */
  readonly intermediates: readonly X509Certificate[];
  readonly keyPath: string | undefined;
  /** The CA bundle that verifies the certificate. Undefined if unknown. */
  readonly authority: CaBundle | undefined;
  /** The hosts that clients use to reach the server that presents the certificate. */
  readonly hosts: readonly string[];
}

/**
 * The certificate and key flags of each server. `authority` says where to find the CA that verifies the certificate: it lists
 * [server, flag] pairs in order of preference.
 */
const pairs = {
  "kube-apiserver": [
    { certificate: "tls-cert-file", key: "tls-private-key-file", authority: undefined, about: "kube-apiserver" },
    {
      certificate: "etcd-certfile",
      key: "etcd-keyfile",
      authority: [["etcd", "trusted-ca-file"]],
      about: "kube-apiserver",
    },
    {
      certificate: "kubelet-client-certificate",
      key: "kubelet-client-key",
      authority: [["kube-apiserver", "client-ca-file"]],
      about: "kube-apiserver",
    },
    {
      certificate: "proxy-client-cert-file",
      key: "proxy-client-key-file",
      authority: [["kube-apiserver", "requestheader-client-ca-file"]],
      about: "kube-apiserver",
    },
  ],
  etcd: [
    {
      certificate: "cert-file",
      key: "key-file",
      // On a node without an API server, assume that the other members trust the same CA as this one.
      authority: [
        ["kube-apiserver", "etcd-cafile"],
        ["etcd", "trusted-ca-file"],
      ],
      about: "etcd",
    },
    {
      certificate: "peer-cert-file",
      key: "peer-key-file",
      authority: [["etcd", "peer-trusted-ca-file"]],
      about: "etcd",
    },
  ],
} as const;

/** Returns the certificates in each file on the node, by path. */
export const certificatesOf = memoized(
  ({ clues }: NodeFacts): ReadonlyMap<string, readonly X509Certificate[]> =>
    new Map((clues.certificates?.certificates ?? []).map(({ path, pem }) => [path, readCertificates(pem)])),
);

export const certificateUses = memoized((node: NodeFacts): readonly CertificateUse[] => {
  const { kubeconfigs } = node;
  const files = certificatesOf(node);
  const at = (server: ServerFacts | undefined, flag: string) => {
    const path = server?.flag(flag);
    return path === undefined ? undefined : server?.onHost(path);
  };
  const authorityAt = (path: string | undefined) => {
    const found = path === undefined ? undefined : files.get(path);
    if (path === undefined || found === undefined || found.length === 0) return undefined;
    const isTruncated = node.clues.certificates?.certificates.find((file) => file.path === path)?.isTruncated === true;
    return { path, certificates: found, isTruncated };
  };
  const apiServer = node.server("kube-apiserver");
  const apiHosts = kubeconfigs.flatMap(({ server }) => hostOfUrl(server) ?? []);
  const [kubeconfig] = kubeconfigs.filter(({ authority }) => authority !== "");
  const hostsFor = (flag: string): readonly string[] => {
    if (flag === "tls-cert-file") return apiHosts;
    return flag === "cert-file" ? etcdHosts(node) : [];
  };
  // A site's own unit may trust one CA for its clients, and have its server certificate from another.
  const installation = valueIn(node.seen.etcdInstallation);
  const serverCa = installation?.runner.kind === "systemd" ? authorityAt(installation.files?.serverCa) : undefined;
  const authorityFor = (certificate: string, side: string, flag: string) =>
    (certificate === "cert-file" && side === "etcd" ? serverCa : undefined) ?? authorityAt(at(node.server(side), flag));
  const served = Object.entries(pairs).flatMap(([name, serverPairs]) =>
    serverPairs.flatMap(({ certificate, key, authority, about }): CertificateUse[] => {
      const server = node.server(name);
      const path = at(server, certificate);
      const [first, ...between] = (path === undefined ? undefined : files.get(path)) ?? [];
      if (path === undefined || first === undefined) return [];
      const trusted =
        authority === undefined
          ? kubeconfig && { path: kubeconfig.path, certificates: readCertificates(kubeconfig.authority) }
          : authority.map(([side, flag]) => authorityFor(certificate, side, flag)).find((ca) => ca !== undefined);
      const hosts = hostsFor(certificate);
      return [
        {
          about,
          path,
          certificate: first,
          intermediates: between,
          keyPath: at(server, key),
          authority: trusted,
          hosts: [...new Set(hosts)],
        },
      ];
    }),
  );
  const clients = kubeconfigs.flatMap((config): CertificateUse[] => {
    const path = config.certificate === "" ? config.certificatePath : config.path;
    const [first, ...between] =
      config.certificate === "" ? (files.get(path) ?? []) : readCertificates(config.certificate);
    if (first === undefined) return [];
    const authority = authorityAt(at(apiServer, "client-ca-file"));
    const about = userOf(node, config.path) ?? "people";
    return [{ about, path, certificate: first, intermediates: between, keyPath: undefined, authority, hosts: [] }];
  });
  return [...served, ...clients];
});

/** Checks whether the CA that verifies a certificate is known, and has not signed it. */
export function isRejected({ certificate, intermediates, authority }: CertificateUse): boolean {
  if (authority === undefined || authority.isTruncated === true) return false;
  return !isTrusted([certificate, ...intermediates], authority.certificates);
}

/** Returns the hosts that this node's API server uses to reach the local etcd member. */
function etcdHosts(node: NodeFacts): readonly string[] {
  const urls = node.server("kube-apiserver")?.flag("etcd-servers")?.split(",") ?? [];
  const hosts = urls.flatMap((url) => hostOfUrl(url) ?? []);
  // If there are several hosts, only this node's addresses refer to the local member.
  return hosts.length === 1 ? hosts : hosts.filter((host) => includesHost(node.clues.network?.addresses, host));
}

/** Returns the component that uses a kubeconfig: a server or the kubelet. Undefined for an administrator's kubeconfig. */
export function userOf({ servers }: NodeFacts, path: string): string | undefined {
  const server = servers.find(({ args }) => args.some((word) => word.endsWith(`=${path}`)));
  return server?.name ?? (path.endsWith("/kubelet.conf") ? "kubelet" : undefined);
}
