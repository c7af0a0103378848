// Replaces a real etcd member whose data directory is a mount point. The old data is archived on the same disk.

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { skip } from "../../skip";
import { LoopbackNodes } from "./loopback-nodes";
import { converge, readKeys, writeKeys } from "./loopback-run";
import { useEtcd } from "./use-etcd";

describe("a data directory that is a mount point, on real etcd 3.5", function () {
  this.timeout(240_000);
  const etcd = useEtcd("3.5");
  let lab: LoopbackNodes;
  beforeEach(async function () {
    if (process.getuid?.() !== 0) skip(this, "only root can mount a file system");
    lab = await LoopbackNodes.start(etcd());
  });
  afterEach(async () => {
    await lab?.stop("cp-2");
    spawnSync("umount", ["-l", lab.data("cp-2")]);
    await lab.close();
  });

  it("keeps the old data on that disk, and the member rejoins with every key", async () => {
    writeKeys(lab);
    const keys = readKeys(lab, "cp-0");
    await lab.stop("cp-2");
    const data = lab.data("cp-2");
    const aside = join(lab.folder("cp-2"), "aside");
    renameSync(join(data, "member"), aside);
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=300m,mode=0700", "quorate-test", data]);
    execFileSync("cp", ["-a", aside, join(data, "member")]);
    rmSync(join(data, "member", "wal"), { recursive: true });

    const { ran, plan } = await converge(lab);
    expect(plan.assessment.clusterState.kind, ran.join(", ")).to.equal("healthy");
    expect(readKeys(lab, "cp-2")).to.equal(keys);
    const kept = join(data, ".quorate-archive");
    const [old = ""] = readdirSync(kept).filter((name) => !name.startsWith("condemned"));
    expect(existsSync(join(kept, old, "member", "snap", "db"))).to.equal(true);
    expect(existsSync(join(lab.folder("cp-2"), "archive"))).to.equal(false);
  });
});
