// Saving a snapshot must not crash a healthy voter. Runs real etcd on a disk that one more copy of the database would fill.

import { expect } from "chai";
import { resolveMember } from "../../../src/etcd/settings";
import type { EtcdSaveSnapshotStep } from "../../../src/etcd/steps/save-snapshot";
import { skip } from "../../skip";
import { LoopbackNodes } from "./loopback-nodes";
import { converge, readKeys, writeKeys } from "./loopback-run";
import { leaderOf, wipeStopped } from "./real-fault";
import { useEtcd } from "./use-etcd";

const megabytes = 450;

describe("a healthy voter without disk space for a copy of its database", function () {
  this.timeout(300_000);
  const etcd = useEtcd("3.5");
  let lab: LoopbackNodes;
  beforeEach(async function () {
    if (process.getuid?.() !== 0) skip(this, "only root can mount a file system");
    lab = await LoopbackNodes.start(etcd(), "", { node: "cp-1", megabytes });
    writeKeys(lab);
    for (let put = 0; put < 90; put += 1) lab.cluster.etcdctl(["cp-0"], "put", `big${put}`, "x".repeat(1_000_000));
  });
  afterEach(() => lab?.close());

  it("keeps serving while another member is replaced, because the snapshot is saved on the next voter", async () => {
    if (leaderOf(lab) === "cp-1") {
      const id = /, *([0-9a-f]+), /.exec(lab.cluster.etcdctl(["cp-2"], "endpoint", "status").stdout)?.[1] ?? "";
      lab.cluster.etcdctl(["cp-1"], "move-leader", id);
    }
    const before = lab.pidOf("cp-1");
    await wipeStopped(lab, "cp-0");
    const { ran, plan } = await converge(lab);
    expect(plan.assessment.clusterState.kind, ran.join(", ")).to.equal("healthy");
    expect(ran[0]).to.equal("SaveSnapshot cp-2");
    expect(lab.pidOf("cp-1")).to.equal(before);
    expect(readKeys(lab, "cp-1")).to.match(/value-49/);
  });

  it("refuses a snapshot step that was planned while there was enough space", async () => {
    const at = resolveMember(lab.declaration(), "cp-1");
    if (at === undefined) throw new Error("no member");
    const path = `${at.snapshotDirectory}/abc-r1.db`;
    const base = { node: "cp-1", reason: "test", subject: "snapshot", at } as const;
    const step: EtcdSaveSnapshotStep = {
      kind: "etcdSaveSnapshot",
      ...base,
      path,
      databaseBytes: 90_000_000,
      fileTool: "etcdutl",
    };
    expect(() => lab.apply(step)).to.throw(/refused: a snapshot needs/);
    expect(lab.cluster.etcdctl(["cp-1"], "put", "after", "1").exitCode).to.equal(0);
  });
});
