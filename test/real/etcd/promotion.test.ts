// Runs the promotion's script on real etcd, and counts the hashes in each member's own metrics.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import { expect } from "chai";
import { etcdDeclarationSchema } from "../../../src/etcd/declaration";
import { resolveMember } from "../../../src/etcd/settings";
import type { EtcdStep } from "../../../src/etcd/steps";
import { renderEtcdStep } from "../../../src/etcd/text/step-command";
import { LoopbackCluster } from "./loopback-cluster";
import { useEtcd } from "./use-etcd";

const names = ["cp-0", "cp-1"];

for (const minor of ["3.4", "3.5"] as const)
  describe(`the promotion of a learner, on real etcd ${minor}`, function () {
    this.timeout(120_000);
    const binaries = useEtcd(minor);
    let cluster: LoopbackCluster;

    beforeEach(async () => {
      cluster = await LoopbackCluster.create(binaries(), names);
      cluster.start("cp-0", { cluster: cluster.initialCluster(["cp-0"]) });
      await cluster.untilServing(["cp-0"]);
      for (const key of ["a", "b", "c"]) expect(cluster.etcdctl(["cp-0"], "put", key, "1").exitCode).to.equal(0);
    });
    afterEach(() => cluster?.close());

    /** Adds, starts and promotes cp-1. Returns what the step printed. */
    async function promote(): Promise<string> {
      const learner = cluster.member("cp-1");
      const added = cluster.etcdctl(["cp-0"], "member", "add", "cp-1", "--learner", `--peer-urls=${learner.peerUrl}`);
      const [, memberId] = /Member +(\w+) added/.exec(added.stdout) ?? expect.fail(added.stderr);
      cluster.start("cp-1", { state: "existing" });
      const { name, peerUrl, clientUrl } = cluster.member("cp-0");
      const declared = { members: { [name]: { name, peerUrl, clientUrl } }, client: { command: [binaries().etcdctl] } };
      const at = resolveMember(etcdDeclarationSchema.parse({ runner: { kind: "systemd" }, ...declared }), name);
      const base = { kind: "etcdPromoteMember", node: name, subject: "cp-1", reason: "test" };
      const script = renderEtcdStep({ ...base, at, memberId, promotedClientUrl: learner.clientUrl } as EtcdStep);
      return (await promisify(execFile)("sh", ["-c", script])).stdout;
    }

    async function scansOf(name: string): Promise<number> {
      const metrics = await (await fetch(`${cluster.member(name).clientUrl}/metrics`)).text();
      return Number(/^etcd_mvcc_hash_rev_duration_seconds_count (\d+)/m.exec(metrics)?.[1]);
    }

    it("compares the members with one scan each while a client writes", async () => {
      const client = [binaries().etcdctl, `--endpoints=${cluster.member("cp-0").clientUrl}`];
      const loop = 'n=0; while :; do ETCDCTL_API=3 "$@" put key $((n += 1)); done';
      const writer = spawn("sh", ["-c", loop, "sh", ...client], { stdio: ["ignore", "pipe", "ignore"] });
      try {
        await once(writer.stdout.resume(), "data");
        expect(await promote()).to.match(/^equal hashes at revision \d+$/m);
        expect(await Promise.all(names.map(scansOf))).to.deep.equal([1, 1]);
      } finally {
        writer.kill();
      }
    });

    it("compares the members if nothing was written after the last compaction", async () => {
      expect(cluster.etcdctl(["cp-0"], "compact", "--physical", "4").exitCode).to.equal(0);
      expect(await promote()).to.equal("equal hashes at revision 4\n");
    });
  });
