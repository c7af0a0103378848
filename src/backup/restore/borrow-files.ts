// Makes the archive for a node that has none in the backup, from the archive of another node. It has only what the nodes share.

import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { createGunzip, gzipSync } from "node:zlib";
import { type Header, pack } from "tar-stream";
import { idOf } from "../../certificates/pem";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { sharedFilesOf } from "../../control-plane/plan/certificates/copy-cas";
import { filesOfKind } from "../../control-plane/plan/certificates/declared-credentials";
import { podName } from "../../nodes/pod";
import { podsIn, type Rename, renamed } from "../plan/restore-settings";
import type { ArchivedFiles } from "../repository/file-archive";
import { readTarEntries } from "../repository/tar-entries";
import { finalCertificates } from "./final-certificates";

interface Loan {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly node: string;
  /** The other node's .tar.gz, and its content. */
  readonly packed: Buffer;
  readonly contents: ArchivedFiles;
  readonly renames: readonly Rename[];
}

/** Returns a .tar.gz, which is the same for the same input. Its manifests are there to be read: a restore never writes them. */
export async function borrowFiles({ controlPlane, node, packed, contents, renames }: Loan) {
  const pods = podsIn(contents, controlPlane.manifestDirectory);
  const archived = Object.fromEntries([...pods.values()].map((pod) => [podName(pod), pod]));
  const { authorities } = finalCertificates(contents, []).observation;
  const cas = authorities.map(({ path }) => path);
  const shared = [archived, controlPlane.nodes[node]?.staticPods ?? {}].map((own) => sharedFilesOf(own, cas));
  const edited = shared.flatMap(({ added }) => added);
  const wanted = [
    ...cas,
    ...authorities.flatMap(({ keyPath }) => keyPath ?? []),
    // A key of unknown form may be the other node's own, unless it is the declared one.
    ...filesOfKind(controlPlane, node, "key")
      .filter(
        ([path, { contains, fingerprint }]) => contains ?? fingerprint === idOf(contents.get(path) ?? Buffer.alloc(0)),
      )
      .map(([path]) => path),
    ...shared.flatMap(({ others, settings }) => [...others, ...settings]),
    ...edited,
    ...pods.keys(),
  ].filter((path) => contents.has(path));
  // A file shares its buffer with the links that lead to it.
  const isAmong = (paths: readonly string[], path: string): boolean =>
    contents.has(path) && paths.some((other) => contents.get(other) === contents.get(path));
  const kept = [...contents.keys()].filter((path) => isAmong(wanted, path));

  const headers = new Map<string, Header>();
  await readTarEntries(Readable.from([packed]).pipe(createGunzip()), (path, header) => {
    headers.set(path, header);
    return {};
  });
  const tar = pack();
  for (const [path, { name, type, linkname, mode, uid, gid, uname, gname, mtime }] of headers) {
    // guard: borrow-own-credentials
    if (!kept.some((file) => `${file}/`.startsWith(`${path}/`))) continue;
    const header = { name, mode, uid, gid, uname, gname, mtime };
    const content = contents.get(path);
    if (type === "directory" || type === "symlink") tar.entry({ ...header, type, linkname });
    else if (content !== undefined)
      tar.entry(header, isAmong(edited, path) ? renamed(content.toString(), renames) : content);
  }
  tar.finalize();
  const archive = gzipSync(await buffer(tar));
  return { packed: archive, sha256: createHash("sha256").update(archive).digest("hex") };
}
