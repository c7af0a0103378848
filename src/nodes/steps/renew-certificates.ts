// The step that renews a node's certificates with the node's own CA, and restarts the processes that load them only at startup.

import { type AddressChange, daySeconds, type RenewedCertificate } from "../../certificates/renewal";
import { countText } from "../../core/count";
import { onNode } from "../../core/disturbance";
import { quoteWord, replaceWordEdit } from "../../core/quote";
import { noOutputExpected } from "../../core/step-kind";
import type { NodeWorld } from "../simulated-node";
import { nodeOf, nodeTimeMs, withNode } from "../world/node-world";
import { startService, stopService } from "../world/services";
import type { NodeStepBase, NodeStepKind } from "./step-kind";

export interface RenewCertificatesStep extends NodeStepBase {
  readonly kind: "renewCertificates";
  readonly certificates: readonly RenewedCertificate[];
  readonly archiveDirectory: string;
  /** True for the etcd member's certificates. False for the certificates of the kubelet, the API server and their clients. */
  readonly isOfEtcd: boolean;
  /**
   * What to restart: either the kubelet (`service`) and the containers of static pods (`programs`), or etcd's unit.
   * They are stopped before any file is replaced. An interrupted step therefore leaves a stopped service, which the next run detects.
   * It never leaves a process that keeps running with an old certificate.
   * Absent if the processes reload the certificates on each connection. etcd does that, as long as its CA stays the same.
   */
  readonly restarted?: { readonly service: string; readonly programs: readonly string[] };
  /** The node's address change. The kubelet's configuration may contain the old address. */
  readonly moved?: AddressChange;
}

/** The directory on the node where new certificates are staged before installation. Readable only by root. */
const stageDirectory = "/var/lib/quorate/certificates-staged";

/** The files where kubeadm, its packages and kubespray store the kubelet's flags. */
const kubeletSettings = [
  "/var/lib/kubelet/kubeadm-flags.env",
  "/etc/default/kubelet",
  "/etc/sysconfig/kubelet",
  "/etc/kubernetes/kubelet.env",
];

/** The number of archives of replaced certificates to keep. */
const archivesKept = 5;

export const renewCertificates: NodeStepKind<
  RenewCertificatesStep,
  "signCertificates" | "stopCertificateUsers" | "installCertificates" | "startCertificateUsers"
> = {
  kind: "renewCertificates",
  effects: ["signCertificates", "stopCertificateUsers", "installCertificates", "startCertificateUsers"],
  needs: ["clues-certificates", "manifests", "containers", "services"],
  subject: ({ isOfEtcd }) => (isOfEtcd ? "etcd" : "node"),
  disturbs: (step) => [
    ...onNode(step, "access", ...step.certificates.map(({ path }) => path)),
    ...onNode(step, "process", step.restarted?.service, ...(step.restarted?.programs ?? [])),
    ...onNode(step, "pods", step.restarted?.service),
  ],
  describe: ({ certificates, restarted }) => {
    const [first] = certificates;
    const what =
      certificates.length === 1 ? `${first?.isNew?.kubeconfig ?? first?.path}` : `${certificates.length} certificates`;
    const renew = `renew ${what} for ${describeLifetimes(certificates)}`;
    return restarted === undefined
      ? renew
      : `${renew} and restart the components that use ${certificates.length === 1 ? "it" : "them"}`;
  },
  variables: ({ certificates, restarted, moved }) => ({
    stageDirectory,
    firstPruned: archivesKept + 1,
    paths: certificates.map(({ path }) => path).join(" "),
    oldFiles: [...new Set(certificates.flatMap(replacedPaths))],
    isRestarting: restarted !== undefined,
    service: restarted?.service ?? "",
    discarded: certificates.filter(({ isSelfSigned }) => isSelfSigned).flatMap(({ path, keyPath }) => [keyPath, path]),
    signed: certificates
      .filter(({ isSelfSigned }) => !isSelfSigned)
      .map((certificate, index) => ({
        ...certificate,
        newCertificate: `${stageDirectory}/${index}`,
        newKey: `${stageDirectory}/${index}.key`,
        newKubeconfig: `${stageDirectory}/${index}.conf`,
        isKubeconfig: certificate.holder === "kubeconfig",
        isMissing: certificate.isNew !== undefined,
        updatesTrustedCa: certificate.trustedIn !== undefined,
        trustedIn: certificate.trustedIn ?? "",
        updatesServer: certificate.leadsTo !== undefined,
        serverKubeconfig: certificate.leadsTo?.kubeconfig ?? "",
        newServer: certificate.leadsTo?.server ?? "",
        ...newFilesOf(certificate),
        ...kubeconfigOf(certificate),
        extensions: extensionsOf(certificate),
      })),
    isMoved: moved !== undefined,
    kubeletSettings,
    formerAddress: moved?.from ?? "",
    addressEdit: moved === undefined ? "" : replaceWordEdit(moved),
    pods: restarted?.programs ?? [],
  }),
  guide: ({ certificates }) => ({
    title: "Renew certificates",
    expected: noOutputExpected,
    verification: {
      command:
        certificates
          .filter(({ holder }) => holder !== "kubeconfig")
          .slice(0, 1)
          .map(({ path }) => `openssl x509 -noout -enddate -in ${quoteWord(path)}`)
          .concat("kubeadm certs check-expiration")[0] ?? "",
      shows: "an expiry date well in the future",
    },
    stop: "Stop if a command fails. Unless the kubelet was stopped, no file has been replaced. The old files are in the archive directory.",
  }),
  act(world, step, effect) {
    const { node, restarted } = step;
    if (effect === "installCertificates") return { world: install(world, step) };
    if (restarted === undefined) return { world };
    if (effect === "stopCertificateUsers") return { world: stopService(world, node, restarted.service) };
    return effect === "startCertificateUsers" ? startService(world, node, restarted.service) : { world };
  },
};

/** Returns the files that the renewal of a certificate writes. */
export function replacedPaths({
  path,
  keyPath,
  isNew,
  isSelfSigned,
  trustedIn,
  leadsTo,
}: RenewedCertificate): readonly string[] {
  const key = (isNew ?? isSelfSigned) ? keyPath : undefined;
  return [path, key, isNew?.kubeconfig, trustedIn, leadsTo?.kubeconfig].filter((file) => file !== undefined);
}

function describeLifetimes(certificates: readonly RenewedCertificate[]): string {
  const lifetimes = certificates.map(({ days }) => days);
  const shortest = Math.min(...lifetimes);
  const longest = Math.max(...lifetimes);
  return `${shortest === longest ? "" : `${shortest} to `}${countText(longest, "day")}`;
}

function install<W extends NodeWorld>(world: W, { node, certificates }: RenewCertificatesStep): W {
  const seen = nodeOf(world, node).certificates;
  if (seen === undefined) return world;
  const notBeforeSeconds = Math.floor(nodeTimeMs(world, node) / 1000);
  const renewed = seen.certificates.map((old) => {
    const own = certificates.find(({ path }) => path === old.path);
    if (own === undefined) return old;
    const notAfterSeconds = notBeforeSeconds + own.days * daySeconds;
    const { leadsTo } = own;
    const kubeconfig =
      old.kubeconfig === undefined || leadsTo === undefined
        ? {}
        : { kubeconfig: { ...old.kubeconfig, server: leadsTo.server } };
    return {
      ...old,
      ...kubeconfig,
      subject: own.subject,
      names: [...own.names],
      notBeforeSeconds,
      notAfterSeconds,
      authority: own.authority.path,
    };
  });
  const added = certificates.flatMap(({ isNew, days, authority, ...own }) => {
    if (isNew === undefined || renewed.some(({ path }) => path === own.path)) return [];
    const issuer = seen.authorities.find(({ path }) => path === authority.path)?.subject ?? "";
    const span = { notBeforeSeconds, notAfterSeconds: notBeforeSeconds + days * daySeconds };
    const trusts = seen.authorities.find(({ path }) => path === authority.path)?.fingerprints ?? [];
    const { server, kubeconfig: path = own.path } = isNew;
    const user = server === undefined ? { isPair: true } : { kubeconfig: { path, server, trusts } };
    return [{ ...own, ...span, usages: [...own.usages] as never[], issuer, authority: authority.path, ...user }];
  });
  return withNode(world, node, { certificates: { ...seen, certificates: [...renewed, ...added] } });
}

/** Returns how the files of a new certificate are created. */
function newFilesOf({ path, holder, isNew = {} }: RenewedCertificate) {
  const { owner = "", mode = holder === "file" ? "0644" : "0600", kubeconfig = "" } = isNew;
  return {
    isFile: holder === "file",
    isBundle: holder === "bundle",
    rotatedPrefix: /^(.*\/kubelet-client-)current\.pem$/.exec(path)?.[1] ?? "",
    kubeconfigPath: holder === "kubeconfig" ? path : kubeconfig,
    owner,
    mode,
    keyOwner: isNew.keyOwner ?? owner,
    // A program that does not run as root may read root's files through its group.
    keyMode: isNew.keyMode ?? (/^root:(?!root$)/.test(owner) ? "0640" : "0600"),
  };
}

/** Returns the fixed parts of a new kubeconfig: the text before the CA data, and the text before the client certificate. */
function kubeconfigOf({ subject, isNew }: RenewedCertificate) {
  const name = JSON.stringify(/\/CN=(.*)$/.exec(subject)?.[1] ?? "user");
  return {
    cluster: [
      "apiVersion: v1",
      "kind: Config",
      "current-context: kubernetes",
      "contexts:",
      "- name: kubernetes",
      `  context: {cluster: kubernetes, user: ${name}}`,
      "clusters:",
      "- name: kubernetes",
      "  cluster:",
      `    server: ${JSON.stringify(isNew?.server ?? "")}`,
      "",
    ].join("\n"),
    user: `users:\n- name: ${name}\n  user:\n`,
  };
}

/** Returns the same X.509 extensions that kubeadm sets. Source: kubernetes cmd/kubeadm/app/util/pkiutil/pki_helpers.go (NewSignedCert). */
function extensionsOf({ names, usages }: RenewedCertificate): readonly string[] {
  return [
    "basicConstraints=critical,CA:FALSE",
    "keyUsage=critical,digitalSignature,keyEncipherment",
    "authorityKeyIdentifier=keyid",
    ...(usages.length > 0 ? [`extendedKeyUsage=${usages.join(",")}`] : []),
    ...(names.length > 0 ? [`subjectAltName=${names.join(",")}`] : []),
  ];
}
