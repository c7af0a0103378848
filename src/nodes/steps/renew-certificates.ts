// Signs certificates of a node anew, by the authority that the node has. What read the old ones when it started is started anew.

import { daySeconds, type Move, type RenewedCertificate } from "../../certificates/renewal";
import { replaceWordEdit } from "../../core/quote";
import { silent } from "../../core/step-kind";
import type { NodeWorld } from "../simulated-node";
import { nodeOf, nodeTimeMs, withNode } from "../world/node-world";
import { startService, stopService } from "../world/services";
import type { NodeStepBase, NodeStepKind } from "./step-kind";

export interface RenewCertificatesStep extends NodeStepBase {
  readonly kind: "renewCertificates";
  readonly certificates: readonly RenewedCertificate[];
  readonly archiveDirectory: string;
  /** Are they those of the node's member of etcd? All others: of its kubelet, its API server and their clients. */
  readonly isOfEtcd: boolean;
  /**
   * The kubelet, and programs of static pods; or the unit of etcd. The service is stopped and they are ended before any file is replaced:
   * whatever ends this step in between leaves a stopped service, which is seen, and never a program that runs on with an old certificate.
   * Absent: who uses these certificates reads them at each connection, as etcd does while its authority stays the same.
   */
  readonly restarted?: { readonly service: string; readonly programs: readonly string[] };
  /** The node's own move: how its kubelet is set up may name the old address. */
  readonly moved?: Move;
}

/** Where new certificates lie until they are installed. On the node, readable by root only. */
const stageDirectory = "/var/lib/quorate/certificates-staged";

/** Where installers write how the kubelet is started: kubeadm, its packages, kubespray. */
const kubeletSettings = [
  "/var/lib/kubelet/kubeadm-flags.env",
  "/etc/default/kubelet",
  "/etc/sysconfig/kubelet",
  "/etc/kubernetes/kubelet.env",
];

/** Archives of replaced certificates that stay. */
const archivesKept = 5;

/** Linux knows a process by so many characters of its name. */
const processNameMax = 15;

export const renewCertificates: NodeStepKind<
  RenewCertificatesStep,
  "signCertificates" | "stopCertificateUsers" | "installCertificates" | "startCertificateUsers"
> = {
  kind: "renewCertificates",
  effects: ["signCertificates", "stopCertificateUsers", "installCertificates", "startCertificateUsers"],
  subject: ({ isOfEtcd }) => (isOfEtcd ? "etcd" : "node"),
  reach: ({ restarted }) =>
    restarted === undefined ? { kind: "nothing" } : { kind: "service-started", service: restarted.service },
  describe: ({ certificates, restarted }) => {
    const [first] = certificates;
    const what = certificates.length === 1 ? `${first?.path}` : `${certificates.length} certificates`;
    return restarted === undefined
      ? `sign ${what} anew`
      : `sign ${what} anew, and restart what uses ${certificates.length === 1 ? "it" : "them"}`;
  },
  variables: ({ certificates, restarted, moved }) => ({
    stageDirectory,
    firstPruned: archivesKept + 1,
    paths: certificates.map(({ path }) => path).join(" "),
    oldFiles: [
      ...new Set(
        certificates.flatMap(({ path, isNew, trustedIn, leadsTo }) =>
          [...(isNew === undefined ? [path] : []), trustedIn ?? [], leadsTo?.kubeconfig ?? []].flat(),
        ),
      ),
    ],
    isRestarting: restarted !== undefined,
    service: restarted?.service ?? "",
    signed: certificates.map((certificate, index) => ({
      ...certificate,
      newCertificate: `${stageDirectory}/${index}`,
      newKey: `${stageDirectory}/${index}.key`,
      newKubeconfig: `${stageDirectory}/${index}.conf`,
      isKubeconfig: certificate.holder === "kubeconfig",
      isMissing: certificate.isNew !== undefined,
      isTrustedAnew: certificate.trustedIn !== undefined,
      trustedIn: certificate.trustedIn ?? "",
      isLedElsewhere: certificate.leadsTo !== undefined,
      ledKubeconfig: certificate.leadsTo?.kubeconfig ?? "",
      ledTo: certificate.leadsTo?.server ?? "",
      ...kubeconfigOf(certificate),
      extensions: extensionsOf(certificate),
    })),
    isMoved: moved !== undefined,
    kubeletSettings,
    formerAddress: moved?.from ?? "",
    addressEdit: moved === undefined ? "" : replaceWordEdit(moved),
    processes: (restarted?.programs ?? []).map((name) => name.slice(0, processNameMax)),
  }),
  guide: ({ certificates }) => ({
    title: "Sign certificates anew",
    expected: silent,
    verification: {
      command:
        certificates
          .filter(({ holder }) => holder !== "kubeconfig")
          .slice(0, 1)
          .map(({ path }) => `openssl x509 -noout -enddate -in ${path}`)
          .concat("kubeadm certs check-expiration")[0] ?? "",
      shows: "an end that is not near",
    },
    stop: "Stop if a command ends with an error: no file was replaced then, unless the kubelet is stopped. The old ones are in the archive directory.",
  }),
  act(world, step, effect) {
    const { node, restarted } = step;
    if (effect === "installCertificates") return { world: install(world, step) };
    if (restarted === undefined) return { world };
    if (effect === "stopCertificateUsers") return { world: stopService(world, node, restarted.service) };
    return effect === "startCertificateUsers" ? startService(world, node, restarted.service) : { world };
  },
};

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
    return [{ ...own, ...span, usages: [...own.usages] as never[], issuer, authority: authority.path, ...isNew }];
  });
  return withNode(world, node, { certificates: { ...seen, certificates: [...renewed, ...added] } });
}

/** A new kubeconfig up to the authority's certificate, and on to its own. */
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

/** As kubeadm has them. Source: kubernetes cmd/kubeadm/app/util/pkiutil/pki_helpers.go (NewSignedCert). */
function extensionsOf({ names, usages }: RenewedCertificate): readonly string[] {
  return [
    "basicConstraints=critical,CA:FALSE",
    "keyUsage=critical,digitalSignature,keyEncipherment",
    "authorityKeyIdentifier=keyid",
    ...(usages.length > 0 ? [`extendedKeyUsage=${usages.join(",")}`] : []),
    ...(names.length > 0 ? [`subjectAltName=${names.join(",")}`] : []),
  ];
}
