// Lists the files of a node's etcd member, from etcd's effective settings and from the declaration.

import { usualKeyPaths } from "../../certificates/key-paths";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { resolveMember } from "../../etcd/settings";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";

/** Each list has paths on the host. */
export interface EtcdFiles {
  /** The certificates and keys without which etcd does not start. */
  readonly required: readonly string[];
  /** Everything to archive if it exists. This includes the CA's key, which no setting names. */
  readonly wanted: readonly string[];
  readonly caCertificates: readonly string[];
  /** The directories that hold etcd's data or copies of it. */
  readonly dataDirectories: readonly string[];
}

export function etcdFilesOf(etcd: EtcdDeclaration, node: string, observations: readonly NodeObservation[]): EtcdFiles {
  const member = resolveMember(etcd, node);
  if (member === undefined) return { required: [], wanted: [], caCertificates: [], dataDirectories: [] };
  const { client, runner } = member;
  const { running, configured } = valueIn(observedNode(observations, node)?.etcd)?.settings ?? {};
  const settings = [configured, running].filter((found) => found !== undefined);
  const tls = settings.flatMap(({ serverTls, peerTls }) => [serverTls, peerTls]);
  // A restored member starts with the configured settings, which may be newer than those of the running process.
  const next = settings.slice(0, 1).flatMap(({ serverTls, peerTls }) => [serverTls, peerTls]);
  const declaredCas = member.certificates.filter(({ role }) => role.endsWith("ca")).map(({ path }) => path);
  const caCertificates = distinct([...declaredCas, client.ca, ...tls.map(({ ca }) => ca)]);
  const certificates = [...caCertificates, ...member.certificates.map(({ path }) => path)];
  return {
    required: distinct(next.flatMap(({ ca, certificate, key }) => [ca, certificate, key])),
    wanted: distinct([
      ...certificates,
      ...certificates.flatMap(usualKeyPaths),
      ...[client, ...tls].flatMap(({ certificate, key }) => [certificate, key]),
      // BOSH renders a job's scripts. A drop-in in /run, such as the one that pauses etcd, must not outlive a reboot.
      ...settings
        .flatMap(({ files }) => files)
        .filter((path) => runner.kind === "systemd" && !path.startsWith("/run/")),
      runner.kind === "systemd" ? runner.environmentFile : undefined,
    ]),
    caCertificates,
    dataDirectories: distinct([
      ...[member, ...settings].flatMap(({ dataDirectory, walDirectory }) => [dataDirectory, walDirectory]),
      member.archiveDirectory,
      member.walDirectory && `${member.walDirectory}-archive`,
      member.snapshotDirectory,
    ]),
  };
}

function distinct(paths: readonly (string | undefined)[]): readonly string[] {
  return [...new Set(paths.filter((path) => path !== undefined))];
}
