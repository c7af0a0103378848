// Opens the archive that a restore uses for a node: the node's own, or the shared part of another node's.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { processScratch } from "../../adapters/private-directory";
import { idOf } from "../../certificates/pem";
import type { Lender } from "../../control-plane/backup-files";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { identityOf } from "../../control-plane/plan/certificates/names";
import { inputError } from "../../core/errors";
import { mapStrings } from "../../core/json";
import type { RestoreFiles } from "../../etcd/restore-files";
import type { NodeObservation } from "../../nodes/observation";
import type { ArchiveListing } from "../plan/restore-files";
import { identityIn, type Rename, renamed } from "../plan/restore-settings";
import { type ArchivedFiles, readArchive } from "../repository/file-archive";
import { listArchive } from "./archive-listing";
import { borrowFiles } from "./borrow-files";
import { finalCertificates } from "./final-certificates";

type Source = RestoreFiles["archives"][string];

export interface Archive {
  readonly listing: ArchiveListing;
  readonly contents: ArchivedFiles;
}

export interface NodeArchive extends Archive, Pick<Source, "file" | "sha256"> {
  /** All files of the archived node. */
  readonly original: ArchivedFiles;
  readonly renames: readonly Rename[];
  readonly lender?: Lender;
}

/** Returns undefined if the node has no archive. @throws RecoveryError "input" if an archive is damaged. */
export async function openNodeArchive(
  controlPlane: ControlPlaneDeclaration,
  archives: RestoreFiles["archives"],
  node: string,
  observations: readonly NodeObservation[],
): Promise<NodeArchive | undefined> {
  const open = async ([name, source]: readonly [string, Source]) => {
    const packed = readChecked(source);
    const archive = await unpack(packed, source.file);
    const now = identityOf(controlPlane, name, observations);
    const then = identityIn(archive.contents, controlPlane.manifestDirectory, source.from ?? name);
    const certificates = source.from === undefined ? undefined : finalCertificates(archive.contents, []).observation;
    const kubeletName = certificates?.certificates.flatMap(
      ({ subject }) => /CN=system:node:([^/]+)/.exec(subject)?.[1] ?? [],
    )[0];
    const pairs = [
      { from: then.address, to: now?.address },
      { from: source.from && (kubeletName ?? source.from), to: now?.name ?? name },
    ];
    const renames = pairs.flatMap(({ from, to }) => (from && to && from !== to ? [{ from, to }] : []));
    return { name, source, packed, archive, now, certificates, kubeletName, renames };
  };
  if (archives[node] === undefined) return undefined;
  const all = await Promise.all(Object.entries(archives).map(open));
  const own = all.find(({ name }) => name === node);
  if (own === undefined) return undefined;
  const inUse = all.flatMap(({ now }) => [now?.name, now?.address]);
  const ofOthers = all.flatMap((other) => (other === own ? [] : other.renames));
  const renames = [...own.renames, ...ofOthers.filter(({ from }) => !inUse.includes(from))];
  const { source, packed, archive, certificates, kubeletName } = own;
  const common = { original: archive.contents, renames };
  if (source.from === undefined || certificates === undefined) return { ...archive, ...source, ...common };

  const borrowed = await borrowFiles({ controlPlane, node, packed, contents: archive.contents, renames });
  const file = join(processScratch(), `${borrowed.sha256}.tar.gz`);
  if (!existsSync(file)) writeFileSync(file, borrowed.packed, { mode: 0o600 });
  const rename = <T>(value: T): T => mapStrings(value, (text) => renamed(text, renames)) as T;
  const models = certificates.certificates.map((certificate) => ({
    ...certificate,
    subject: rename(certificate.subject),
    names: rename(certificate.names),
    ...(certificate.kubeconfig && {
      kubeconfig: { ...certificate.kubeconfig, server: rename(certificate.kubeconfig.server) },
    }),
  }));
  const lender = { node: source.from, kubeletName, certificates: { ...certificates, certificates: models } };
  return { ...(await unpack(borrowed.packed, file)), file, sha256: borrowed.sha256, ...common, lender };
}

function readChecked({ file, sha256 }: Source): Buffer {
  const hint = "check `etcd.restore.source.files.archives`";
  if (!existsSync(file)) throw inputError(`${file} not found`, { hint });
  const packed = readFileSync(file);
  // guard: restore-archive-wrong-checksum
  if (idOf(packed) !== `sha256:${sha256}`) throw inputError(`${file} does not have the declared checksum`, { hint });
  return packed;
}

export async function unpack(packed: Buffer, name: string): Promise<Archive> {
  const open = () => Readable.from([packed]).pipe(createGunzip());
  return { listing: await listArchive(open(), name), contents: await readArchive(name, open()) };
}
