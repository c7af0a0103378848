// Streams a real kubeadm cluster's writes, rolls the cluster back to a time that only the journal has, and keeps streaming.

import { join } from "node:path";
import { expect } from "chai";
import { journalReach } from "../../../src/backup/journal/reach";
import { openStore } from "../../../src/backup/repository/open-store";
import { StreamProcess } from "../etcd/stream-site";
import { declareStackedEtcd, kubeadmProject } from "./kubeadm-etcd";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";
import { declareBackups } from "./restore-project";

describe("backup stream on a kubeadm node", function () {
  this.timeout(7 * 60_000);
  let lab: KubeadmLab;
  let project: Project;
  let stream: StreamProcess | undefined;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    project = await kubeadmProject(lab);
    declareStackedEtcd(project, lab);
  });
  after(async () => {
    await stream?.stop("SIGKILL");
    project?.remove();
    await lab?.close();
  });

  it("restores a time between two backups, and begins a new chain", async () => {
    const store = { kind: "directory", path: join(project.folder, "store") } as const;
    const key = ["--stack", project.stack, "--identity", await declareBackups(project, store)];
    /** Returns a time after this call that the journal can restore. */
    const reachedTime = () => {
      const nowMs = Date.now();
      return waitUntil("the journal reaches the present", async () => {
        const { ranges } = await journalReach(openStore(store, {}));
        return ranges.find(({ fromMs, untilMs }) => untilMs > Math.max(fromMs, nowMs))?.untilMs;
      });
    };
    stream = new StreamProcess(project.start(["backup", "stream", "--stack", project.stack, "--json"]).child);
    await stream.until("backup");
    await lab.kubectl("create configmap kept --from-literal=a=b");
    const at = new Date(await reachedTime()).toISOString();
    await lab.kubectl("delete configmap kept");
    await lab.kubectl("create configmap later");
    await project.succeed("backup", "create", "--stack", project.stack);
    await reachedTime();
    expect(await project.succeed("backup", "verify", "--journal", ...key)).to.contain("key by key");

    const seen = stream.lines.length;
    expectExit(await project.run("restore", "--at", at, "--roll-back", "--yes", ...key), 0);
    await lab.waitHealthy();
    expect(await lab.kubectl("get configmaps -o name"))
      .to.contain("configmap/kept")
      .and.not.to.contain("later");
    await stream.until("gap", seen);
    await stream.until("backup", seen);
    expect(await stream.stop("SIGTERM")).to.equal(0);
  });
});
