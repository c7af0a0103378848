// `quorate undelete` finds a deletion in the history, the journal and the backups of a real cluster, with and without a project.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { journalReach } from "../../../src/backup/journal/reach";
import { openStore } from "../../../src/backup/repository/open-store";
import { waitUntil } from "../lab/lab";
import type { RunningCommand } from "../lab/project";
import { untilReached } from "./stream-site";
import { useUndeleteSite } from "./undelete-site";

describe("undelete's search for a deletion", function () {
  this.timeout(6 * 60_000);
  const { site, folder, kubernetes, kubectl, field, compact, saveSnapshot, withKubeconfig, fromSnapshot, inProject } =
    useUndeleteSite();
  let stream: RunningCommand | undefined;
  const store = () => openStore({ kind: "directory", path: site().storeDirectory }, {});
  const backUp = () => site().project.succeed("backup", "create", "--stack", "site");
  const password = async (namespace: string) => atob(await field(`-n ${namespace} secret/db`, ".data.password"));
  const setPassword = (namespace: string, value: string) =>
    kubectl(`-n ${namespace} patch secret db -p '{"stringData":{"password":"${value}"}}'`);

  async function createNamespace(name: string): Promise<void> {
    await kubectl(`create namespace ${name}`);
    await kubectl(`-n ${name} create secret generic db --from-literal=password=old`);
  }

  async function stopStream(): Promise<void> {
    stream?.child.kill("SIGTERM");
    await stream?.ended;
  }
  afterEach(stopStream);

  it("restores the state just before the deletion from the journal, after a compaction, a backup and other deletions", async () => {
    await createNamespace("shop");
    await createNamespace("other");
    stream = site().project.start(["backup", "stream", "--stack", "site"]);
    await waitUntil("the journal has a backup", async () => (await journalReach(store())).ranges.length > 0, {
      deadlineMs: 120_000,
    });
    await setPassword("shop", "new");
    await kubectl("-n shop create configmap newer");
    await kubectl(`-n shop patch secret db -p '{"metadata":{"finalizers":["example.com/hold"]}}'`);
    await kubectl("delete namespace shop --wait=false");
    await waitUntil("the deletion is under way", async () => !(await kubectl("-n shop get cm")).includes("newer"));
    await compact();
    await backUp();
    await kubectl(`-n shop patch secret db -p '{"metadata":{"finalizers":null},"stringData":{"password":"wiped"}}'`);
    await kubectl("wait --for=delete namespace/shop --timeout=120s");
    await untilReached(store());
    await compact();
    await kubectl("-n other delete secret db");
    const args = ["-n", "shop", "--preview-only", "--store", site().storeDirectory];
    expect(await withKubeconfig(1, args)).to.contain("--identity");
    expect(await withKubeconfig(0, [...args, "--identity", site().keyFile])).to.contain("3 objects would come back.");
    expect(await inProject(0, "-n", "shop")).to.contain("just before the deletion of Namespace shop at 20");
    expect(await password("shop")).to.equal("new");
    expect(await kubectl("-n shop get cm -o name")).to.contain("newer");
    expect(await inProject(0, "-n", "shop")).to.contain("Nothing to bring back");
  });

  it("says what is stale and exits with 2 if only an older backup has the objects", async () => {
    await createNamespace("gap");
    await backUp();
    await setPassword("gap", "new");
    await kubectl("delete namespace gap");
    await compact();
    await backUp();
    const output = await inProject(2, "-n", "gap");
    expect(output)
      .to.match(/STALE OR PARTIAL: .* as of 20.*, from backup/)
      .and.to.contain("not exactly the state");
    expect(await password("gap")).to.equal("old");
  });

  it("exits with 2 if a gap in the records may hide a later deletion", async () => {
    await createNamespace("hidden");
    await kubectl("-n hidden delete secret db");
    await backUp();
    await kubectl("-n hidden create secret generic db --from-literal=password=new");
    await kubectl("-n hidden delete secret db");
    await compact();
    const output = await inProject(2, "secret/db", "-n", "hidden", "--preview-only");
    expect(output).to.match(/STALE OR PARTIAL: nothing is recorded from 20/);
  });

  it("lists several deletions with their times, changes nothing, and reverts the chosen one", async () => {
    await createNamespace("twice");
    await kubectl("-n twice delete secret db");
    await kubectl("-n twice create secret generic db --from-literal=password=regenerated");
    await kubectl("-n twice delete secret db");
    const listed = [...(await fromSnapshot(3, "-n", "twice")).matchAll(/--deletion (\d+): Secret twice\/db at 20/g)];
    expect(listed).to.have.length(2);
    expect(await kubectl("-n twice get secrets -o name")).to.equal("");
    await fromSnapshot(0, "-n", "twice", "--deletion", listed[0]?.[1] ?? "");
    expect(await password("twice")).to.equal("old");
  });

  it("brings back a Helm release as deployed, with its cluster-scoped objects", async () => {
    await createNamespace("chart");
    const record = "-n chart secret sh.helm.release.v1.web.v1";
    await kubectl(
      "-n chart create secret generic sh.helm.release.v1.web.v1 --type helm.sh/release.v1 --from-literal=release=x",
    );
    await kubectl(`label ${record} owner=helm name=web status=deployed`);
    await kubectl("create clusterrole web --verb get --resource pods");
    const objects = "-n chart secret/db clusterrole/web";
    await kubectl(`annotate ${objects} meta.helm.sh/release-name=web meta.helm.sh/release-namespace=chart`);
    // The writes of `helm uninstall`.
    await kubectl(`label ${record} --overwrite status=uninstalling`);
    await setPassword("chart", "wiped");
    await kubectl(`delete ${objects}`);
    await kubectl(`delete ${record}`);
    await fromSnapshot(0, "-n", "chart");
    expect([await field(record, ".metadata.labels.status"), await password("chart")]).to.deep.equal([
      "deployed",
      "old",
    ]);
    await kubectl("get clusterrole web");
  });

  it("uses a gzipped snapshot from before the deletion, with a token or an exec plugin", async () => {
    await createNamespace("cron");
    writeFileSync(join(folder(), "cron.db.gz"), gzipSync(readFileSync(await saveSnapshot())));
    await kubectl("-n cron delete secret db");
    const token = await kubectl("create token default");
    const status = { apiVersion: "client.authentication.k8s.io/v1", kind: "ExecCredential", status: { token } };
    const exec = {
      apiVersion: status.apiVersion,
      interactiveMode: "Never",
      command: "echo",
      args: [JSON.stringify(status)],
    };
    const run = (exitCode: number, user: object) => {
      const config = { ...parse(readFileSync(kubernetes().kubeconfig, "utf8")), users: [{ name: "admin", user }] };
      writeFileSync(join(folder(), "user.conf"), stringify(config));
      const args = ["secret/db", "-n", "cron", "--snapshot", "cron.db.gz", "--encryption-config", "encryption.yaml"];
      return withKubeconfig(exitCode, args, "user.conf");
    };
    expect(await run(1, { exec: { ...exec, command: "false" } })).to.contain("nothing was changed");
    expect(await run(2, { exec }))
      .to.contain("STALE OR PARTIAL")
      .and.to.contain("Brought back 1 object");
    expect(await password("cron")).to.equal("old");
    expect(await run(2, { token })).to.contain("Nothing to bring back");
  });
});
