// Turns a healthy node's key material, certificates and kubeconfigs into declared entries. The entries contain no secret.

import { kubeletServingPair } from "../../certificates/key-paths";
import { type CertificatesObservation, type KeyMaterial, materialAt } from "../../certificates/observation";
import { issuedFault } from "../../certificates/plan/issued";
import { isCaCertificatePath } from "../../certificates/rules";
import type { JsonObject } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { memoized } from "../../core/memoized";
import { includesUrl } from "../../core/url";
import { effectiveSettingsOf } from "../../etcd/effective-settings";
import type { DeclaredFiles, FileDeclaration } from "../../nodes/files/declaration";
import { type ObservedNode, valueIn } from "../../nodes/observation";
import { commandLineOf, containersIn, hostPathOf, podName } from "../../nodes/pod";
import { apiServerUrl, type KeyEntry } from "../plan/certificates/declared-credentials";

type IssuedFile = Extract<FileDeclaration, { kind: "issued" }>;
type Readers = Pick<IssuedFile, "pods" | "services">;

/** The files that no flag names, but that the operator and Quorate use. kubeadm advises to move super-admin.conf off the node. */
const clientFiles = /\/(admin\.conf|etcd\/healthcheck-client\.crt)$/;

/** Returns the node's `key` and `issued` entries. Leaves out damaged files, and copies that no program reads. */
export function declareCredentials(node: ObservedNode): DeclaredFiles {
  const seen = valueIn(node.certificates);
  if (seen?.credentials === undefined) return {};
  const pods = (valueIn(node.manifests) ?? []).flatMap(({ content }) => (content.kind === "pod" ? [content.pod] : []));
  const readers = (path: string) => readersOf(path, node, pods, seen);
  const clients = valueIn(node.etcdInstallation)?.files?.clients.slice(0, 1) ?? [];
  const ownServer = apiServerUrl(pods.find((pod) => podName(pod) === "kube-apiserver"));
  const all = issuedEntries(seen, ownServer).map(([path, entry]) => [path, { ...entry, ...readers(path) }] as const);
  const present = [...seen.credentials.materials, ...seen.credentials.kubeconfigs].map(({ path }) => path);
  const complete = { ...seen, credentials: { ...seen.credentials, present } };
  const facts = { entries: Object.fromEntries(all), seen: complete, ownServer, servers: [] };
  const issued = all
    .filter(
      ([path, { pods, services }]) =>
        (pods ?? services) !== undefined || clientFiles.test(path) || clients.some((own) => own.certificate === path),
    )
    .filter(([path, entry]) => issuedFault(path, entry, facts) === undefined);
  const signers = issued.map(([, { authority }]) => authority);
  const cas = seen.authorities.filter(({ path }) => isCaCertificatePath(path) || signers.includes(path));
  const serviceAccountFiles = pods.flatMap((pod) => filesOf(pod, /^--service-account-[a-z-]*key-file=/));
  const paths = [...cas.flatMap(({ path, keyPath }) => [path, keyPath]), ...serviceAccountFiles];
  const keys = seen.credentials.materials
    .filter(({ path, contains }) => paths.includes(path) || (contains === "encryption" && readers(path).pods))
    .map((material) => [material.path, { ...keyEntry(material, seen), ...readers(material.path) }] as const);
  return Object.fromEntries<FileDeclaration>([...keys, ...issued]);
}

function keyEntry(
  { contains, ids, keyNames, keyDigests, otherResources }: KeyMaterial,
  { credentials }: CertificatesObservation,
): KeyEntry {
  const retired = keyNames && credentials?.storedKeys?.filter((name) => !keyNames.includes(name));
  return {
    kind: "key",
    contains,
    fingerprint: ids.join(","),
    ...knownFields({ keyDigests: orNone(keyDigests), otherResources, retiredKeys: orNone(retired) }),
  };
}

function issuedEntries(seen: CertificatesObservation, ownServer = ""): readonly (readonly [string, IssuedFile])[] {
  const entries = seen.certificates.flatMap((certificate): readonly (readonly [string, IssuedFile])[] => {
    const { path, holder, keyPath, subject, names, usages, authority, kubeconfig } = certificate;
    const base = { kind: "issued", subject, ...knownFields({ usages: orNone(usages), authority }) } as const;
    const file = [path, { ...base, ...knownFields({ names: orNone(names) }), keyPath }] as const;
    if (kubeconfig === undefined) return [file];
    const server = includesUrl([ownServer], kubeconfig.server) ? undefined : kubeconfig.server;
    const user = { ...base, kubeconfig: true, ...knownFields({ server }) };
    return holder === "kubeconfig" ? [[path, user]] : [file, [kubeconfig.path, { ...user, certificatePath: path }]];
  });
  const { path, keyPath } = kubeletServingPair;
  // Source: client-go util/cert (GenerateSelfSignedCertKey) names the certificate HOST@TIME.
  const host = /^(.+)@\d+$/.exec(materialAt(seen, path, "certificate")?.commonName ?? "")?.[1];
  if (host === undefined) return entries;
  return [...entries, [path, { kind: "issued", subject: `/CN=${host}`, keyPath, selfSigned: true }]];
}

function readersOf(
  path: string,
  node: ObservedNode,
  pods: readonly JsonObject[],
  seen: CertificatesObservation,
): Readers {
  const installation = valueIn(node.etcdInstallation);
  const runner = installation?.runner;
  const settings = effectiveSettingsOf(installation);
  const kubelet = seen.certificates.find(({ kubeconfig }) => kubeconfig?.path === "/etc/kubernetes/kubelet.conf");
  const ofKubelet = [kubeletServingPair.path, kubelet?.path, kubelet?.kubeconfig?.path, kubelet?.authority];
  const ofEtcd = [settings?.serverTls, settings?.peerTls].flatMap((tls) => Object.values(tls ?? {}));
  const services = [
    ...(ofKubelet.includes(path) ? ["kubelet"] : []),
    ...(runner?.kind === "systemd" && ofEtcd.includes(path) ? [runner.unit.replace(/\.service$/, "")] : []),
  ];
  const names = pods.filter((pod) => allFilesOf(pod).includes(path)).map(podName);
  return knownFields({ pods: orNone([...new Set(names)].sort()), services: orNone(services) });
}

/** Returns the host's paths of the files in the arguments that start with `flag`. */
function filesOf(pod: JsonObject, flag: RegExp): readonly string[] {
  return containersIn(pod)
    .flatMap(commandLineOf)
    .filter((arg) => flag.test(arg))
    .flatMap((arg) => arg.replace(flag, "").split(/[,:]/))
    .flatMap((path) => hostPathOf(pod, path) ?? []);
}

const allFilesOf = memoized((pod: JsonObject) => filesOf(pod, /^(--?[\w-]+=)?(?=\/)/));

function orNone<T>(list: T[] | undefined): T[] | undefined {
  return list?.length === 0 ? undefined : list;
}
