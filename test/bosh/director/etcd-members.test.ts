import { expect } from "chai";
import { membersOf } from "../../../src/bosh/director/etcd-members";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import { snapshotMismatchMessage } from "../../../src/etcd/steps/collect-snapshot";
import type { EtcdSaveSnapshotStep } from "../../../src/etcd/steps/save-snapshot";

describe("the etcd members of a BOSH group", () => {
  const path = "/var/vcap/store/etcd-snapshots/c-7.db";
  const step = { kind: "etcdSaveSnapshot", node: "u-1", subject: "etcd", reason: "first", path, at: {} } as unknown;
  const sha256 = "a".repeat(64);

  function open(arrived: string) {
    const calls: unknown[] = [];
    const etcd = {
      kind: "seen",
      value: { snapshots: { kind: "seen", value: { files: [{ path, sha256, isVerified: true }], freeBytes: 1e12 } } },
    };
    const nodes = {
      apply: async ({ kind }: { kind: string }) => {
        calls.push(kind);
        return { kind: "done" };
      },
      observe: async () => ({ kind: "observed", etcd }),
      collect: async (asked: { kind: string; sha256: string }, into: unknown) => {
        calls.push([asked.kind, into]);
        return asked.sha256 === arrived ? { kind: "done" } : { kind: "failed", message: snapshotMismatchMessage };
      },
    } as unknown as NodeAccess;
    return { calls, members: membersOf(nodes, "/kept", () => undefined) };
  }

  it("save a snapshot in a locked step and stream it to a file, like any other node", async () => {
    const { calls, members } = open(sha256);
    expect(await members.storeSnapshot(step as EtcdSaveSnapshotStep)).to.deep.equal({ kind: "kept" });
    expect(calls).to.deep.equal(["etcdSaveSnapshot", ["etcdCollectSnapshot", { path: "/kept/c-7.db" }]]);
  });

  it("discard a snapshot whose checksum does not match", async () => {
    const { members } = open("b".repeat(64));
    const message = snapshotMismatchMessage;
    expect(await members.storeSnapshot(step as EtcdSaveSnapshotStep)).to.deep.equal({ kind: "not-kept", message });
  });
});
