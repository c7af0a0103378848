// One operator runs `init` and commits. A colleague clones the project to another path, and repairs a wiped member from a machine
// whose only network is the lab's.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { needPulumi } from "../clis/pulumi-cli";
import { packTarball, Workstation } from "../workstation";
import type { EtcdLab } from "./etcd-lab";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs } from "./lab";

/** Starts a process in a new network namespace with one link, to the lab's bridge. The namespace ends when its input is closed. */
async function joinLabNetwork(lab: EtcdLab): Promise<ChildProcess> {
  const subnet = (lab.hosts[0]?.address ?? expect.fail()).replace(/\.\d+$/, "");
  const bridge = `qlab${subnet.split(".")[2]}`;
  const holder = spawn("unshare", ["--net", "sh", "-c", "echo ready; exec cat"]);
  await once(holder.stdout, "data");
  const cable = `qws${holder.pid}`;
  const script = `
    ip link add ${cable} master ${bridge} up type veth peer name eth0 netns ${holder.pid}
    nsenter --target ${holder.pid} --net sh -ec 'ip link set lo up; ip address add ${subnet}.250/24 dev eth0; ip link set eth0 up'`;
  try {
    execFileSync("sh", ["-ec", script]);
  } catch (error) {
    holder.stdin.end();
    throw error;
  }
  return holder;
}

describe("a project cloned on a colleague's machine", function () {
  this.timeout(10 * 60_000);
  let lab: EtcdLab;
  let author: Workstation;
  let colleague: Workstation;
  let network: ChildProcess | undefined;
  const inClone = (command: string, exitCode = 0) => colleague.run(`cd 'on call/clone' && ${command}`, exitCode);

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    author = new Workstation();
    colleague = new Workstation();
    const tarball = packTarball(author.home);
    network = await joinLabNetwork(lab);
    for (const machine of [author, colleague]) {
      machine.runOnline(`npm install -g ${tarball}`);
      fs.cpSync(lab.sshConfig, machine.at(".ssh/site"));
      machine.wrapper = ["nsenter", "--target", String(network.pid), "--net"];
    }
  });
  after(async () => {
    network?.stdin?.end();
    author?.remove();
    colleague?.remove();
    await lab?.close();
  });

  async function wipeMember(index: number): Promise<void> {
    await (lab.hosts[index] ?? expect.fail()).run("systemctl stop etcd && rm -rf /var/lib/etcd/*");
  }

  it("is written by init, which lists every file", () => {
    const nodes = lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ");
    const output = author.run(`quorate init site ${nodes} --ssh-config ~/.ssh/site`);
    const listed = [...output.matchAll(/^(?:wrote|linked) (\S+)/gm)].map(([, file = ""]) =>
      path.relative(author.home, file),
    );
    expect(listed).to.have.members(author.run("find site ! -type d").trim().split("\n"));
    author.run("cd site && quorate stack init prod && quorate up --yes");
    author.commit("site");
    colleague.run(`git clone -q ${author.at("site")} 'on call/clone'`);
    author.remove();
    expect(colleague.run("ip -4 route").trim()).to.match(/^172\.28\.\d+\.0\/24 dev eth0 .*$/);
  });

  it("repairs a wiped member with no step between the clone and quorate", async () => {
    await wipeMember(2);
    inClone("quorate stack init prod");
    inClone("quorate preview --expect-no-changes", 7);
    expect(inClone("quorate up --yes --skip-preview")).to.contain("etcd kept quorum");
    await lab.waitHealthy();
  });

  it("still works after npm install and npm ci, which change no committed file", () => {
    for (const command of ["install", "ci"]) inClone(`npm ${command} && quorate preview --expect-no-changes`);
    expect(inClone("git status --short")).to.equal("");
  });

  it("repairs a wiped member with the Pulumi CLI, if installed", async function () {
    needPulumi(this);
    await wipeMember(1);
    inClone("rm -rf node_modules && npm ci && pulumi up --yes --skip-preview");
    await lab.waitHealthy();
    inClone("quorate preview --expect-no-changes");
  });
});
