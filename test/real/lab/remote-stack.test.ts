// A hand-written program with an s3:// backend and a second provider, on three real hosts with etcd under systemd.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { s3Backend } from "../../stack/own-stack";
import { needPulumi } from "../clis/pulumi-cli";
import { useS3 } from "../etcd/s3-server";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, Project } from "./project";

describe("a hand-written program with an s3:// backend and a second provider", function () {
  this.timeout(10 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  const server = useS3("minio");

  const file = (name: string) => path.join(project.folder, name);
  const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const wipe = (member: LabHost) => member.run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
  const pulumi = async (...args: readonly string[]) => expectExit(await project.startPulumi(args).ended, 0);
  const quorate = (...args: readonly string[]) => project.succeed(...args, "-s", project.stack);
  const history = async () => JSON.parse(await quorate("history", "--json"));
  const expectData = async () => {
    for (const member of lab.hosts)
      expect((await lab.etcdctl("get state --print-value-only", member)).trim(), member.name).to.equal("kept");
  };
  // The command has the control plane's name, so that a restore which targets by name would run it.
  const writeProgram = (note: string) =>
    fs.writeFileSync(
      file("stacks/index.ts"),
      `import * as command from "@pulumi/command";
      import * as quorate from "quorate";

      const hosts = ${JSON.stringify(lab.hosts.map(({ name, address }) => ({ name, address })))};
      const perHost = (value) => Object.fromEntries(hosts.map((host, index) => [host.name, value(host, index)]));
      new quorate.ControlPlane("main", {
        nodes: perHost(({ name }) => ({ access: { kind: "ssh", host: name, configFile: "${lab.sshConfig}" } })),
        etcd: {
          runner: { kind: "systemd" },
          members: perHost(({ address }, index) => ({
            name: "etcd" + (index + 1),
            peerUrl: "https://" + address + ":2380",
            clientUrl: "https://" + address + ":2379",
          })),
          owner: "root:root",
          token: "k8s_etcd",
          storedSnapshots: "${file("snapshots")}",
        },
        backupPolicy: { store: { kind: "directory", path: "${file("store")}" }, unencrypted: true },
      });
      const provider = new command.Provider("second");
      new command.local.Command("main", { create: "echo ${note} > ${file("note")}" }, { provider });`,
    );

  before(async function () {
    needPulumi(this);
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ etcdVersion: "3.5" }));
    project = new Project("prod");
    const homes = { PULUMI_HOME: file("home"), XDG_STATE_HOME: file("home") };
    Object.assign(project.environment, s3Backend(await server().newBucket()), homes);
    writeProgram("applied");
    await lab.etcdctl("put state kept", host(0));
    await pulumi("stack", "init", project.stack);
    await pulumi("up", "--yes", "--skip-preview");
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("shows a wiped member, repairs it with pulumi up, and lists that run", async () => {
    await wipe(host(1));
    const preview = await pulumi("preview");
    const wiped = lab.hosts.filter(({ name }) => new RegExp(`${name}: etcd member \\S+ has no data`).test(preview));
    expect(wiped, preview).to.deep.equal([host(1)]);
    await pulumi("up", "--yes", "--skip-preview");
    await expectData();
    const runs = await history();
    expect(runs).to.have.length(2);
    expect(runs[0].verdict).to.contain(`repaired ${host(1).name}`);
    expect(await quorate("show", runs[0].id)).to.contain("Add member etcd2");
  });

  it("backs up, restores and examines the cluster, and leaves another resource's change pending", async () => {
    writeProgram("pending");
    expect(await quorate("backup", "create")).to.contain("is stored and verified");
    await Promise.all(lab.hosts.map(wipe));
    // The same run puts a missing file back.
    await host(2).run("rm /etc/ssl/etcd/ssl/ca.pem");
    expect(await quorate("restore", "--yes"))
      .to.contain("etcd was restored")
      .and.contain("etcd needs /etc/ssl/etcd/ssl/ca.pem, which is missing");
    await host(2).run("test -s /etc/ssl/etcd/ssl/ca.pem");
    await expectData();
    expect(fs.readFileSync(file("note"), "utf8")).to.equal("applied\n");
    expect(await quorate("doctor"))
      .to.contain(host(0).name)
      .and.not.contain("could not compare");
    expect((await history()).map(({ command }) => command)).to.deep.equal(["restore", "up", "up"]);
  });
});
