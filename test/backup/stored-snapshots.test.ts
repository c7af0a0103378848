// Snapshots on the operator's machine are still found after the declared members change. Snapshots of other clusters are ignored.

import { mkdtempSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { findStoredSnapshots, storedSnapshotsDirectory } from "../../src/backup/snapshot/stored";
import { backupFileName } from "../../src/etcd/assessment";
import type { EtcdDeclaration } from "../../src/etcd/declaration";
import type { EtcdMember } from "../../src/etcd/observation";
import { declare, id, memberOf, membership, nodeNames } from "../etcd/plan/builders";
import { writeSnapshotFile } from "./snapshot-file";

function declaring(...nodes: readonly string[]): EtcdDeclaration {
  const { members } = declare(9);
  return declare(9, "systemd", { members: Object.fromEntries(nodes.map((node) => [node, members[node]])) });
}

describe("findStoredSnapshots", () => {
  const cluster = membership(nodeNames(3));
  let home: string;
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), "quorate-snapshots-"));
  });
  afterEach(() => {
    rmSync(home, { recursive: true });
  });

  function store(under: EtcdDeclaration, members: readonly EtcdMember[]) {
    const named = { revision: 1000, takenAtSeconds: 1, sha256: "a".repeat(64) };
    const file = join(storedSnapshotsDirectory(under, home), backupFileName(named));
    writeSnapshotFile(file, members);
    return { ...named, file };
  }

  it("finds a snapshot by the recorded cluster ID after its node has left the declaration", () => {
    const backup = store(declare(3), cluster.members);
    for (const etcd of [declaring("cp-1", "cp-2"), declaring("cp-6", "cp-7", "cp-8")])
      expect(findStoredSnapshots(etcd, cluster.clusterId, home)).to.deep.equal([backup]);
  });

  it("finds a snapshot by its members, as unconfirmed, when the recorded ID is missing or different", () => {
    const backup = store(declare(3), cluster.members);
    for (const recorded of [undefined, id(77)])
      expect(findStoredSnapshots(declaring("cp-1", "cp-2"), recorded, home)).to.deep.equal([
        { ...backup, isUnconfirmed: true },
      ]);
  });

  it("ignores the snapshot of another cluster from which one machine was moved", () => {
    const other = ["cp-2", "cp-7", "cp-8"];
    store(declaring(...other), membership(other).members);
    expect(findStoredSnapshots(declare(3), cluster.clusterId, home)).to.deep.equal([]);
  });

  it("ignores the snapshot of another BOSH deployment with the same URLs and IDs but other names", () => {
    store(
      declare(3),
      nodeNames(3).map((node) => memberOf(node, { name: `other-${node}` })),
    );
    expect(findStoredSnapshots(declaring("cp-1", "cp-2"), cluster.clusterId, home)).to.deep.equal([]);
  });

  it("ignores a truncated file", () => {
    truncateSync(store(declare(3), cluster.members).file, 8200);
    expect(findStoredSnapshots(declaring("cp-1", "cp-2"), cluster.clusterId, home)).to.deep.equal([]);
  });

  it("searches nowhere else when the directory is declared", () => {
    store(declare(3), cluster.members);
    const etcd = { ...declaring("cp-1", "cp-2"), storedSnapshots: join(home, "own") };
    expect(findStoredSnapshots(etcd, cluster.clusterId, home)).to.deep.equal([]);
  });
});
