import { expect } from "chai";
import { parse } from "yaml";
import { renderBackupGuide } from "../../../src/backup/text/guide";
import { etcdRestoreSchema } from "../../../src/etcd/declaration";

describe("renderBackupGuide", () => {
  const dataSha256 = "ab".repeat(32);
  const guide = renderBackupGuide({
    version: 1,
    takenAt: "2026-11-21T10:15:00.000Z",
    clusterId: "cb7ad23f783f5d77",
    revision: 1000,
    isEncrypted: true,
    missingNodes: [],
    files: [{ name: "snapshot.db.enc", role: "snapshot", node: "cp-1", sha256: "cd".repeat(32), dataSha256, bytes: 5 }],
  });

  it("offers the restore command before the declaration", () => {
    expect(guide.split("quorate:etcd")[0]).to.contain("  quorate restore /path/to/this/directory");
  });

  it("includes a restore declaration that lacks only the path of the file", () => {
    const [yaml = ""] = /^ {4}restore:\n(?: {6}.*\n)+/m.exec(guide) ?? [];
    const restore = etcdRestoreSchema.parse(parse(yaml).restore);
    expect(restore).to.deep.equal({
      name: "from-2026-11-21-10-15",
      source: { kind: "snapshot", file: "/path/to/snapshot.db", sha256: dataSha256, revision: 1000 },
    });
  });
});
