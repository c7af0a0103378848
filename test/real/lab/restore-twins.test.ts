// Staging and production have the same names, peer URLs, CA and cluster ID, and one operator. Staging was once restored from a survivor.

import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { expect } from "chai";
import { acceptFlags } from "../../printed-ids";
import { CopiesSite } from "./copies-site";
import { CountingWriter } from "./counting-writer";
import { kubesprayClient } from "./etcd-sampler";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";

for (const isKubernetes of [true, false])
  describe(`two clusters at the same addresses, ${isKubernetes ? "with" : "without"} Kubernetes`, function () {
    this.timeout(10 * 60_000);
    let lab: SystemdEtcdLab;
    let site: CopiesSite;
    let writer: CountingWriter | undefined;
    let ofStaging: string;

    const etcdctl = async (command: string) => (await lab.etcdctl(command, lab.hosts[0])).trim();
    const owner = () => etcdctl("get owner --print-value-only");
    const clusterId = async () => /"cluster_id":(\d+)/.exec(await etcdctl("endpoint status -w json"))?.[1];
    const keyOf = (project: string) => `--identity ${site.user.at(`${project}.key`)}`;

    async function fill(name: string, keys: number): Promise<void> {
      const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "kube-system", uid: randomUUID() } };
      if (isKubernetes) await etcdctl(`put /registry/namespaces/kube-system '${JSON.stringify(namespace)}'`);
      await etcdctl(`put ${name} x`);
      for (let count = 0; count < keys; count += 1) await etcdctl(`put owner ${name}`);
    }

    async function saveSnapshot(name: string): Promise<void> {
      await etcdctl("snapshot save /root/saved.db");
      fs.writeFileSync(site.user.at(name), Buffer.from(await lab.hosts[0].run("base64 /root/saved.db"), "base64"));
    }

    before(async function () {
      this.timeout(openTimeoutMs + 10 * 60_000);
      lab = labOrSkip(this, await openSystemdEtcdLab());
      site = new CopiesSite(lab);
      const stagingId = await clusterId();
      await fill("staging", 60);
      await site.adopt("staging");
      await site.run("staging", 0, "quorate backup create");
      await saveSnapshot("staging.db");
      await site.loseData(1, 2);
      await site.run("staging", 0, "quorate restore --survivor node1 --yes");
      [ofStaging = ""] = site.copies();

      await lab.reset();
      await site.loseData(0, 1, 2);
      const bootstrap =
        "sed -i s/=existing/=new/ /etc/etcd.env; systemctl start etcd; sed -i s/=new/=existing/ /etc/etcd.env";
      await Promise.all(lab.hosts.map((host) => host.run(bootstrap)));
      await lab.waitHealthy();
      expect(await clusterId()).to.equal(stagingId);
      await fill("production", 1);
    });
    after(async () => {
      await writer?.stop();
      site?.user.remove();
      await lab?.close();
    });

    it("adopts production, although it is below the revision of staging's snapshot", async () => {
      await site.adopt("production");
      writer = new CountingWriter(lab.hosts, kubesprayClient, 200);
      await writer.waitForWrites();
      await writer.stop();
      await site.run("production", 0, "quorate backup create");
      await saveSnapshot("production.db");
    });

    it("does not advise staging's snapshot after a total loss", async () => {
      await site.loseData(0, 1, 2);
      expect(await site.run("production", 3, "quorate preview"))
        .to.contain("quorate restore")
        .and.not.to.contain("/snapshots/");
    });

    it("refuses each of staging's sources on the empty nodes", async () => {
      const store = `--store ${site.user.at("staging-store")}`;
      const sources = [
        `--snapshot ${ofStaging}`,
        `--snapshot ${site.user.at("staging.db")}`,
        store,
        `${store} --files-only`,
      ];
      for (const source of sources)
        expect(await site.run("production", 3, `quorate restore ${source} ${keyOf("staging")} --yes`)).to.match(
          /--accept foreign-source-/,
        );

      const [, revision, sha256] = /r(\d+)-\d+-(\w+)\.db/.exec(ofStaging) ?? [];
      const source = { kind: "snapshot", file: ofStaging, sha256, revision: Number(revision) };
      site.set("production", ["quorate:etcd", "restore"], { name: "night", source });
      const up = `env QUORATE_AGE_IDENTITY_FILE=${site.user.at("staging.key")} quorate up --yes`;
      expect(await site.run("production", 3, up)).to.match(/foreign-source-/);
      site.set("production", ["quorate:etcd", "restore"], undefined);
      for (const host of lab.hosts) await host.run("test ! -e /var/lib/etcd/member");
    });

    it("asks about its own plain snapshot on the empty nodes, unless kube-system shows whose it is", async () => {
      const command = `quorate restore --snapshot ${site.user.at("production.db")} --preview-only`;
      const [accept = ""] =
        /--accept foreign-source-\w+/.exec(await site.run("production", isKubernetes ? 0 : 3, command)) ?? [];
      expect(accept === "").to.equal(isKubernetes);
      await site.run("production", 0, `${command} ${accept}`);
    });

    it("restores production's own data with no question, also after restores have changed its ID", async () => {
      await site.run("production", 0, `quorate restore ${keyOf("production")} --yes`);
      await writer?.expectHeld(lab.etcdctl, lab.hosts);
      await site.loseData(1, 2);
      await site.run("production", 0, "quorate restore --survivor node1 --yes");
      await site.loseData(0, 1, 2);
      await site.run("production", 0, `quorate restore ${keyOf("production")} --preview-only`);
      const own = site.copies().find((file) => file !== ofStaging);
      await Promise.all(lab.hosts.map((host) => host.run("rm -rf /var/lib/etcd-snapshots")));
      expect(await site.run("production", 3, "quorate preview"))
        .to.contain(own)
        .and.not.to.contain(ofStaging);
      await site.run("production", 0, `quorate restore --snapshot ${own} ${keyOf("production")} --yes`);
      await writer?.expectHeld(lab.etcdctl, lab.hosts);
    });

    it("asks without a project too, restores staging's data with that consent, and goes back without another", async () => {
      const command = `quorate restore --snapshot ${ofStaging} ${keyOf("staging")} --roll-back --yes`;
      expect(await site.run(".", 3, `${command} ${site.nodes}`)).to.match(/--accept foreign-source-/);
      const accept = acceptFlags(await site.run("production", 3, command), "foreign-source");
      expect(await owner()).to.equal("production");
      const output = await site.run("production", 0, `${command} ${accept}`);
      expect(await owner()).to.equal("staging");
      const wayBack = /before the restore: (.*)/.exec(output)?.[1] ?? expect.fail(output);
      await site.run("production", 0, `${wayBack.replace("--identity KEY_FILE", keyOf("production"))} --yes`);
      expect(await owner()).to.equal("production");
    });
  });
