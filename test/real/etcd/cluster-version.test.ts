// The probe reads the cluster version and the last compaction from the database of a stopped member, on real etcd.

import { spawnSync } from "node:child_process";
import { dirname } from "node:path";
import { expect } from "chai";
import { etcdDeclarationSchema } from "../../../src/etcd/declaration";
import { parseMemberData } from "../../../src/etcd/probe/data";
import { etcdSections } from "../../../src/etcd/probe/script";
import { etcdSectionName } from "../../../src/etcd/probe-sections";
import { waitUntil } from "../lab/wait-until";
import { LoopbackCluster } from "./loopback-cluster";
import { useEtcd } from "./use-etcd";

for (const minor of ["3.3", "3.4", "3.5", "3.6", "3.7"] as const)
  describe(`the data section of the probe, on real etcd ${minor}`, function () {
    this.timeout(180_000);
    const binaries = useEtcd(minor);
    let cluster: LoopbackCluster | undefined;
    afterEach(() => cluster?.close());

    it("reads the cluster version and the last compaction of a stopped member", async () => {
      cluster = await LoopbackCluster.create(binaries(), ["cp-0"]);
      cluster.start("cp-0");
      await cluster.untilServing();
      const { name, peerUrl, clientUrl, dataDirectory } = cluster.member("cp-0");
      await waitUntil("the cluster version is decided", async () =>
        (await (await fetch(`${clientUrl}/version`)).text()).includes(`"etcdcluster":"${minor}.0"`),
      );
      for (const command of ["put kept 1", "put deleted 1", "del deleted", "compact --physical 4"])
        expect(cluster.etcdctl(["cp-0"], ...command.split(" ")).exitCode, command).to.equal(0);
      await cluster.stop("cp-0", "SIGTERM");
      const members = { [name]: { name, peerUrl, clientUrl } };
      const client = { command: [binaries().etcdctl] };
      const etcd = etcdDeclarationSchema.parse({ runner: { kind: "systemd" }, members, dataDirectory, client });
      const folder = dirname(dataDirectory);
      const sections = etcdSections({ etcd, manifestDirectory: folder, archiveDirectory: folder, nodes: {} }, name);
      const input = sections.find((section) => section.name === etcdSectionName("data"))?.text ?? "";
      const { stdout, stderr, status } = spawnSync("sh", ["-s"], { input, encoding: "utf8" });
      const data = parseMemberData({ stdout, stderr, exitCode: status ?? undefined, timedOut: false });
      expect(data, stderr).to.include({ state: "present", clusterVersion: `${minor}.0`, compactRevision: 4 });
    });
  });
