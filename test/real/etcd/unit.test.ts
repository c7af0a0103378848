// Replaces a real etcd member whose unit uses a configuration file, an environment file or flags. The membership must be written where
// etcd reads it. With its old settings, the member would bootstrap a new cluster and accept writes.

import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { recordsOf } from "../../../src/core/probe-output";
import { renderTemplate } from "../../../src/core/template";
import { type EtcdDeclaration, etcdDeclarationSchema } from "../../../src/etcd/declaration";
import type { EtcdDefinition } from "../../../src/etcd/observation";
import { assessEtcd } from "../../../src/etcd/plan/assess";
import { planningOf } from "../../../src/etcd/planning";
import { runnerReaderOf } from "../../../src/etcd/probe/runners";
import { resolveMember } from "../../../src/etcd/settings";
import { startMember } from "../../../src/etcd/steps/start-member";
import { renderEtcdStep } from "../../../src/etcd/text/step-command";
import { etcdClientVariables, etcdRunnerVariables } from "../../../src/etcd/text/variables";
import { observed } from "../../builders";
import { change, fields, healthyViews, membership, noHistory } from "../../etcd/plan/builders";
import { LoopbackCluster } from "./loopback-cluster";
import { useEtcd } from "./use-etcd";

const names = ["cp-0", "cp-1", "cp-2"] as const;
const joining = "cp-2";

describe("a member under systemd that joins, on real etcd 3.5", function () {
  this.timeout(300_000);
  const etcd = useEtcd("3.5");
  let cluster: LoopbackCluster;
  let folder: string;
  let environmentFile: string;

  beforeEach(async () => {
    cluster = await LoopbackCluster.create(etcd(), names);
    folder = join(cluster.folder, joining);
    environmentFile = join(folder, "etcd.env");
    mkdirSync(join(folder, "bin"));
    for (const name of names) cluster.start(name);
    await cluster.untilServing();
    expect(cluster.etcdctl(["cp-0"], "put", "key", "kept").exitCode).to.equal(0);
    await cluster.stop(joining);
    rmSync(join(cluster.member(joining).dataDirectory, "member"), { recursive: true });
  });

  afterEach(async () => {
    const pid = join(folder, "pid");
    if (existsSync(pid)) spawnSync("kill", ["-9", readFileSync(pid, "utf8").trim()]);
    await cluster.close();
  });

  /** Returns etcd's settings by flag name. They bootstrap a new single-member cluster. */
  function settings(): Readonly<Record<string, string>> {
    const { dataDirectory, clientUrl, peerUrl } = cluster.member(joining);
    return {
      name: joining,
      "data-dir": dataDirectory,
      "listen-client-urls": clientUrl,
      "advertise-client-urls": clientUrl,
      "listen-peer-urls": peerUrl,
      "initial-advertise-peer-urls": peerUrl,
      "initial-cluster": `${joining}=${peerUrl}`,
      "initial-cluster-state": "new",
    };
  }

  /** Installs a fake systemctl that shows and starts one unit. */
  function installUnit(flags: string): void {
    const command = `${etcd().etcd}${flags}`;
    const shown = `ExecStart={ path=${etcd().etcd} ; argv[]=${command} ; ignore_errors=no ; start_time=[n/a] }\nEnvironmentFiles=${environmentFile} (ignore_errors=yes)\nLoadState=loaded`;
    writeFileSync(join(folder, "shown"), shown);
    writeFileSync(
      join(folder, "bin", "systemctl"),
      `#!/bin/bash\ncase $1 in\nshow) cat ${folder}/shown ;;\nrestart) set -a; [ ! -f ${environmentFile} ] || . ${environmentFile}; setsid ${command} >>${folder}/etcd.log 2>&1 </dev/null & echo $! >${folder}/pid ;;\nesac\n`,
    );
    chmodSync(join(folder, "bin", "systemctl"), 0o755);
  }

  const environment = () => ({ ...process.env, PATH: `${join(folder, "bin")}:${process.env.PATH}` });

  function declared(): EtcdDeclaration {
    return etcdDeclarationSchema.parse({
      runner: { kind: "systemd", environmentFile, unit: "quorate-test-etcd.service" },
      members: Object.fromEntries(
        names.map((name) => {
          const { peerUrl, clientUrl } = cluster.member(name);
          return [name, { name, peerUrl, clientUrl }];
        }),
      ),
      dataDirectory: cluster.member(joining).dataDirectory,
      certificates: [],
    });
  }

  function observeDefinition(): EtcdDefinition {
    const at = resolveMember(declared(), joining) ?? expect.fail("no member");
    const variables = { ...etcdClientVariables(at), ...etcdRunnerVariables(at), pausedManifest: "" };
    const script = renderTemplate("etcd/probe/definition", variables);
    const stdout = execFileSync("sh", ["-c", script], { encoding: "utf8", env: environment() });
    const seen = { node: observed(joining, []), definition: recordsOf(stdout), service: "", hasProcess: false };
    return runnerReaderOf(at.runner).readDefinition({ settings: at, ...seen });
  }

  function start(definition: EtcdDefinition) {
    const views = change(healthyViews(membership(names), names), joining, fields({ definition }));
    const input = { etcd: declared(), views, history: noHistory, manifestDirectory: "/m" };
    const whole = { ...input, archiveDirectory: "/a", pods: {}, definitionDrifts: {} };
    const planning = planningOf(whole, assessEtcd(whole.etcd, views, noHistory));
    const members = names.map((name) => ({ name, peerUrl: cluster.member(name).peerUrl }));
    const step = startMember(planning, joining, members, "loopback", "it joins");
    return spawnSync("sh", ["-c", renderEtcdStep(step)], { encoding: "utf8", env: environment() });
  }

  async function replace(): Promise<void> {
    const listed = cluster.etcdctl(["cp-0"], "member", "list").stdout.split("\n");
    const id = listed.find((line) => line.includes(joining))?.split(",")[0] ?? "";
    const added = `--peer-urls=${cluster.member(joining).peerUrl}`;
    expect(cluster.etcdctl(["cp-0"], "member", "remove", id).exitCode).to.equal(0);
    // etcd adds no member until its voters have been connected for five seconds.
    const add = () => cluster.etcdctl(["cp-0"], "member", "add", joining, added).exitCode === 0;
    await cluster.until("a member can be added", add);
  }

  const yaml = (entries: Readonly<Record<string, string>>) =>
    Object.entries(entries)
      // A value may continue on indented lines.
      .map(([key, value]) => (key === "initial-cluster" ? `${key}: >-\n  ${value}` : `${key}: ${value}`))
      .join("\n");
  const variables = (entries: Readonly<Record<string, string>>) =>
    Object.entries(entries)
      .map(([key, value]) => `ETCD_${key.toUpperCase().replaceAll("-", "_")}=${value}`)
      .join("\n");

  for (const { name, make } of [
    {
      name: "a configuration file",
      make: () => {
        writeFileSync(join(folder, "etcd.yml"), yaml(settings()));
        installUnit(` --config-file=${join(folder, "etcd.yml")}`);
      },
    },
    {
      name: "an environment file without a trailing newline",
      make: () => {
        writeFileSync(environmentFile, variables(settings()));
        installUnit("");
      },
    },
  ])
    it(`joins and receives the cluster's data when it is started with ${name}`, async () => {
      make();
      const definition = observeDefinition();
      expect(definition).to.not.have.property("obstacle");
      expect(definition.initialClusterState).to.equal("new");
      await replace();
      const run = start(definition);
      expect(run.status, run.stderr).to.equal(0);
      await cluster.untilServing([joining]);
      expect(cluster.etcdctl([joining], "get", "key", "--print-value-only").stdout).to.equal("kept\n");
      expect(cluster.etcdctl([joining], "member", "list").stdout.trim().split("\n")).to.have.length(3);
      expect(observeDefinition().initialClusterState).to.equal("existing");
    });

  it("reports an obstacle and refuses to start when a flag of the unit overrides the environment file", () => {
    const { "initial-cluster": own = "", ...rest } = settings();
    writeFileSync(environmentFile, variables(rest));
    installUnit(` --initial-cluster=${own}`);
    const definition = observeDefinition();
    expect(definition.obstacle?.detail).to.contain("--initial-cluster, which overrides");
    const run = start(definition);
    expect([run.status, existsSync(join(folder, "pid"))], run.stderr).to.deep.equal([65, false]);
    expect(run.stderr).to.contain("the initial cluster cannot be written where etcd reads it");
  });
});
