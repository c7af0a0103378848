// Runs the probe's hash section on real etcd. Two observations at different revisions must have a hash in common.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { expect } from "chai";
import { renderTemplate } from "../../../src/core/template";
import { etcdDeclarationSchema } from "../../../src/etcd/declaration";
import { answered, type EtcdHash } from "../../../src/etcd/observation";
import { parseHash } from "../../../src/etcd/probe/answers";
import { resolveMember } from "../../../src/etcd/settings";
import { etcdClientVariables } from "../../../src/etcd/text/variables";
import { LoopbackCluster } from "./loopback-cluster";
import { useEtcd } from "./use-etcd";

for (const minor of ["3.3", "3.4", "3.5", "3.6"] as const) {
  describe(`the hash section of the probe, on real etcd ${minor}`, function () {
    this.timeout(60_000);
    const etcd = useEtcd(minor);
    let cluster: LoopbackCluster | undefined;

    afterEach(async () => {
      await cluster?.close();
      cluster = undefined;
    });

    for (const compacted of [0, 15])
      it(`reports a hash at an earlier revision that later writes do not change: ${compacted === 0 ? "never compacted" : `compacted at ${compacted}`}`, async () => {
        const lab = await LoopbackCluster.create(etcd(), ["cp-0"]);
        cluster = lab;
        lab.start("cp-0");
        await lab.untilServing();
        const write = (count: number) => {
          for (let key = 0; key < count; key += 1)
            expect(lab.etcdctl(["cp-0"], "put", `key${key % 7}`, `${Date.now()} ${key}`).exitCode).to.equal(0);
        };
        write(24);
        if (compacted > 0) expect(lab.etcdctl(["cp-0"], "compaction", String(compacted)).exitCode).to.equal(0);
        const before = observeHash(lab);
        write(2);
        const after = observeHash(lab);
        expect([before.revision, after.revision]).to.deep.equal([25, 27]);
        expect(before.hash).to.not.equal(after.hash);
        expect(before.earlier).to.deep.include({ revision: compacted === 0 ? 20 : compacted + 1 });
        expect(after.earlier).to.deep.equal(before.earlier);
      });

    it("reports the hashed revision while a client writes continuously", async () => {
      const lab = await LoopbackCluster.create(etcd(), ["cp-0"]);
      cluster = lab;
      lab.start("cp-0");
      await lab.untilServing();
      const client = [lab.binaries.etcdctl, `--endpoints=${lab.member("cp-0").clientUrl}`];
      const loop = 'n=0; while ETCDCTL_API=3 "$@" put key $((n += 1)); do :; done';
      const writer = spawn("sh", ["-c", loop, "sh", ...client], { stdio: ["ignore", "pipe", "ignore"] });
      try {
        await once(writer.stdout.resume(), "data");
        const seen = Array.from({ length: 5 }, () => observeHash(lab));
        expect(new Set(seen.map(({ revision }) => revision)).size).to.be.above(1);
        for (const { hash, revision } of seen) {
          const { stdout } = lab.etcdctl(["cp-0"], "endpoint", "hashkv", "--rev", String(revision), "-w", "json");
          expect(stdout).to.contain(`"hash":${hash},`);
        }
      } finally {
        writer.kill();
      }
    });
  });
}

function observeHash(lab: LoopbackCluster): EtcdHash {
  const { dataDirectory, clientUrl, peerUrl } = lab.member("cp-0");
  const settings = resolveMember(
    etcdDeclarationSchema.parse({
      runner: { kind: "systemd" },
      members: { "cp-0": { name: "cp-0", peerUrl, clientUrl } },
      client: { command: [lab.binaries.etcdctl] },
      dataDirectory,
    }),
    "cp-0",
  );
  if (settings === undefined) throw new Error("no member");
  const script = renderTemplate("etcd/probe/hash", etcdClientVariables(settings));
  const stdout = execFileSync("sh", ["-c", script], { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
  const hash = answered(parseHash({ stdout, stderr: "", exitCode: 0, timedOut: false }));
  if (hash === undefined) throw new Error(`no hash in ${stdout}`);
  return hash;
}
