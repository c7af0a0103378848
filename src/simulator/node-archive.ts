// Simulates the files that a backup takes from a node: how they are archived, lost and written back. A certificate has no content in the
// simulation, so its checksum follows from its facts.

import type { ObservedCertificate } from "../certificates/observation";
import { knownFields } from "../core/known-fields";
import { sha256Of } from "../nodes/files/record";
import { fileAt, putFile, removeFile } from "../nodes/world/disk";
import { type NodeArchive, nodeOf, type World, withNode } from "./world";

const etcdCaPath = "/etc/kubernetes/pki/etcd/ca.crt";

const archivedPath = /^\/(etc\/kubernetes|var\/lib\/kubelet)\//;
const noCertificates: NodeArchive["certificates"] = { canSign: true, authorities: [], certificates: [] };

export function archiveOf(world: World, name: string): NodeArchive {
  const { files: paths, certificates = noCertificates } = nodeOf(world, name);
  const plain = Object.keys(paths)
    .filter((path) => archivedPath.test(path) && paths[path]?.kind === "file")
    .map((path) => {
      const { sha256 = sha256Of(path), text, mode } = fileAt(world, name, path);
      return [path, { sha256, ...knownFields({ text, mode }) }] as const;
    });
  const signerOf = ({ authority }: Pick<ObservedCertificate, "authority">) =>
    certificates.authorities.find(({ path }) => path === authority)?.fingerprints;
  const pairs = [
    ...certificates.authorities.map((ca) => ({ ...ca, facts: ca.fingerprints })),
    ...certificates.certificates.map((leaf) => ({ ...leaf, facts: [leaf.notAfterSeconds, signerOf(leaf)] })),
  ].flatMap(({ path, keyPath = path, facts }) =>
    [path, keyPath].map((file) => [file, { sha256: sha256Of(JSON.stringify([file, facts])) }] as const),
  );
  const files = Object.fromEntries([...plain, ...pairs]);
  return { sha256: sha256Of(JSON.stringify([name, files, world.timeMs])), files, certificates };
}

/** Writes these files of an archive to the node. */
export function installArchive(world: World, name: string, archive: NodeArchive, paths: readonly string[]): World {
  const written = Object.entries(archive.files)
    .filter(([path]) => paths.includes(path))
    .reduce((next, [path, content]) => putFile(next, name, path, content), world);
  const { certificates: own = noCertificates } = nodeOf(world, name);
  const merge = <T extends { readonly path: string }>(old: readonly T[], archived: readonly T[]): readonly T[] => [
    ...old.filter(({ path }) => !paths.includes(path)),
    ...archived.filter(({ path }) => paths.includes(path)),
  ];
  const authorities = merge(own.authorities, archive.certificates.authorities);
  const caAt = (all: typeof authorities, at?: string) => all.find(({ path }) => path === at)?.fingerprints.join();
  const kept = own.certificates.map((certificate) => {
    const { authority, ...unsigned } = certificate;
    return caAt(own.authorities, authority) === caAt(authorities, authority) ? certificate : unsigned;
  });
  const certificates = merge(kept, archive.certificates.certificates);
  return withNode(written, name, { certificates: { ...own, authorities, certificates } });
}

/** Deletes the archived files of a node whose paths match. */
export function eraseFiles(world: World, name: string, pattern: RegExp = archivedPath): World {
  return Object.keys(archiveOf(world, name).files)
    .filter((path) => pattern.test(path))
    .reduce((next, path) => removeFile(next, name, path), world);
}

/** Identifies the etcd CA on the node's disk. */
export function etcdCaOn(world: World, name: string): string | undefined {
  const { authorities = [] } = nodeOf(world, name).certificates ?? {};
  return authorities.find(({ path }) => path === etcdCaPath)?.fingerprints.join();
}
