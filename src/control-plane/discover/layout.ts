// Derives the paths of an etcd declaration from each node's effective settings. A value is left out if it is the runner's default, and
// is declared once if all members share it.

import { posix } from "node:path";
import { mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { hostOfUrl } from "../../core/url";
import { adaptToNode } from "../../etcd/change-members";
import type { EtcdDeclarationInput } from "../../etcd/declaration";
import { absolutePath, type EtcdCertificateFile } from "../../etcd/declared-fields";
import { separateWalOf } from "../../etcd/directories";
import { etcdRunnerKinds } from "../../etcd/runners";
import { systemdSchema } from "../../etcd/runners/systemd";
import { apiServerUnitOf, type Installations, type Installed, unitOf } from "./installations";

type Members = EtcdDeclarationInput["members"];
type Member = Members[string];

interface Choices {
  /** Which of each node's client certificates to use. */
  readonly clientIndex: number;
  /** The nodes whose member is known to work. */
  readonly serving: readonly string[];
}

/** Returns the declaration of these members, with their paths. */
export function declareLayout(
  found: Installations,
  members: Members,
  { clientIndex, serving }: Choices,
): EtcdDeclarationInput {
  const { runner, installed } = found;
  const model = installed.find(({ node }) => serving.includes(node)) ?? installed[0];
  if (model === undefined) return { runner, members };
  const commonUnit = runner.kind === "systemd" ? systemdSchema.parse(runner).unit : undefined;
  const layouts = mapValues(members, (member, node) => {
    const copied = copyFrom(model, node, member);
    const own = installed.find((other) => other.node === node) ?? copied;
    // The Pod of a broken node is captured from a healthy one, so its directories must be too.
    const isReplaced = runner.kind === "static-pod" && serving.length > 0 && !serving.includes(node);
    const { certificates, ...client } = tlsOf(own, member, installed, clientIndex);
    return {
      unit: unitOf(own) === commonUnit ? undefined : unitOf(own),
      paths: { ...directoriesOf(isReplaced || own.effective.dataDirectory === undefined ? copied : own), certificates },
      client: { ...toolsOf(own.files?.etcdctl === undefined ? copied : own), ...client },
    };
  });
  const paths = sharedFields(Object.values(layouts).map((layout) => layout.paths));
  const client = sharedFields(Object.values(layouts).map((layout) => layout.client));
  const asClient = (fields: object) => Object.keys(fields).length > 0 && { client: fields };
  const writer = apiServerUnitOf(found);
  return {
    runner,
    ...paths,
    ...asClient(client),
    ...(writer !== undefined && { writers: [{ kind: "service", manager: "systemd", name: writer }] }),
    members: mapValues(members, (member, node) => ({
      ...member,
      ...knownFields({ unit: layouts[node]?.unit }),
      ...without(layouts[node]?.paths, paths),
      ...asClient(without(layouts[node]?.client, client)),
    })),
  };
}

/** Guesses the layout of a node that is unreachable or has lost its settings. */
function copyFrom(model: Installed, node: string, { name, peerUrl }: Member): Installed {
  const address = hostOfUrl(peerUrl) ?? "";
  // A name without a number, such as "etcd", may be part of any path.
  const rename = (value: Installed, like: string, to: string) =>
    /\d|-/.test(like)
      ? adaptToNode(value, { node: to, like, address }, hostOfUrl(model.effective.peerUrls[0] ?? ""))
      : value;
  const copy = rename(rename(model, model.node, node), model.effective.name ?? "", name);
  // Default paths follow the node's name in any case.
  const isUsual = hasUsualCertificates(model);
  return { ...copy, node: isUsual && !hasUsualCertificates({ ...copy, node }) ? model.node : node };
}

function directoriesOf({ runner, effective }: Installed) {
  const usual = etcdRunnerKinds[runner.kind].defaults.dataDirectory;
  const { dataDirectory = usual, walDirectory } = effective;
  return {
    dataDirectory: declarable(dataDirectory, usual),
    walDirectory: declarable(separateWalOf({ dataDirectory, walDirectory })),
  };
}

function toolsOf({ runner, files }: Installed) {
  const { command } = etcdRunnerKinds[runner.kind].defaults;
  const etcdctl = declarable(files?.etcdctl, command);
  return { etcdctl, etcdutl: declarable(files?.etcdutl, `${posix.dirname(etcdctl ?? command)}/etcdutl`) };
}

function tlsOf(own: Installed, { clientUrl }: Member, all: readonly Installed[], clientIndex: number) {
  const { node, effective, files } = own;
  const { defaults } = etcdRunnerKinds[own.runner.kind];
  const served = servedCertificates(own);
  if (!clientUrl.startsWith("https:")) return { certificates: served.length === 0 ? undefined : served };
  const isUsual = hasUsualCertificates(own);
  // If the installer's client certificate is missing or invalid on one node, that is a fault and not a layout.
  const hasUsualClient = (other: Installed) =>
    other.files?.clients.some(({ certificate }) => certificate === defaults.certificate(other.node)) ?? true;
  if (isUsual && clientIndex === 0 && (own.runner.kind !== "systemd" || all.some(hasUsualClient))) return {};
  const client = files?.clients[clientIndex] ?? files?.clients.at(-1);
  const { certificate, key } = client ?? effective.serverTls;
  const isChecked = client?.ca !== undefined && !served.some(({ path }) => path === certificate);
  return {
    // etcdctl and openssl also accept the server certificate itself as the one to trust.
    ca: declarable(serverCaOf(own) ?? effective.serverTls.certificate, defaults.ca),
    certificate: declarable(certificate, defaults.certificate(node)),
    key: declarable(key, defaults.key(node)),
    certificates: isChecked ? [...served, { role: "client", path: client.certificate } as const] : served,
  };
}

/** Checks whether the runner's default list describes this etcd. */
function hasUsualCertificates(own: Installed): boolean {
  const { node, runner, effective, files, pid } = own;
  const { serverTls, peerTls } = effective;
  const usual = etcdRunnerKinds[runner.kind].defaults.certificates(node).map(({ path }) => path);
  const peerFiles = runner.kind === "monit" ? [] : [peerTls.ca, peerTls.certificate];
  const used = [serverTls.ca, serverTls.certificate, ...peerFiles].filter((path) => path !== undefined);
  if (used.every((path) => usual.includes(path))) return true;
  // kubeadm and BOSH generate these settings. If only some of them differ and etcd does not work with them, they are a fault.
  const works = pid !== undefined && files?.serverCa === serverTls.ca;
  return runner.kind !== "systemd" && !works && used.some((path) => usual.includes(path));
}

function serverCaOf({ effective, files }: Installed): string | undefined {
  return files?.serverCa ?? effective.serverTls.ca;
}

/** Lists the certificates that etcd presents, and their CAs. */
function servedCertificates(own: Installed): EtcdCertificateFile[] {
  const { serverTls, peerTls } = own.effective;
  const ca = serverTls.certificate === undefined ? peerTls.ca : serverCaOf(own);
  const isShared = peerTls.certificate === serverTls.certificate && peerTls.ca === ca;
  const files = [
    ["ca", ca],
    ["peer-ca", peerTls.ca === ca ? undefined : peerTls.ca],
    ["server", serverTls.certificate],
    ["peer", isShared || peerTls.ca === undefined ? undefined : peerTls.certificate],
  ] as const;
  return files.flatMap(([role, path]) => (path !== undefined && declarable(path) ? { role, path } : []));
}

/** Returns the path, unless it is the default or is not valid in a declaration. */
function declarable(path: string | undefined, usual?: string): string | undefined {
  return path === usual ? undefined : absolutePath.safeParse(path).data;
}

function sharedFields(all: readonly Readonly<Record<string, unknown>>[]): object {
  const isShared = ([field, value]: [string, unknown]) =>
    all.every((other) => JSON.stringify(other[field]) === JSON.stringify(value));
  return Object.fromEntries(Object.entries(knownFields(all[0] ?? {})).filter(isShared));
}

function without(fields: object | undefined, shared: object): object {
  return Object.fromEntries(Object.entries(knownFields(fields ?? {})).filter(([field]) => !(field in shared)));
}
