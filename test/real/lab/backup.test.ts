// Tests backups of real control planes through the CLI: taking, verifying, encrypting and opening them without Quorate, their
// maximum age, and restoring certificates on a node that lost them.

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { findLeader } from "./etcd-lab";
import {
  type KubeadmLab,
  type LabHost,
  labOrSkip,
  openKubeadmLab,
  openSystemdEtcdLab,
  openTimeoutMs,
  type SystemdEtcdLab,
} from "./lab";
import { expectExit, Project } from "./project";

const passphrase = "a passphrase $(with) 'quotes'";

/** Returns the complete backups, oldest first. */
const backupsIn = (directory: string) =>
  existsSync(directory)
    ? readdirSync(directory)
        .filter((name) => !name.startsWith("."))
        .sort()
    : [];

/** Backdates every backup. */
function age(directory: string, hours: number): void {
  for (const name of backupsIn(directory)) {
    const file = join(directory, name, "backup.json");
    const record = JSON.parse(readFileSync(file, "utf8"));
    record.takenAt = new Date(Date.parse(record.takenAt) - hours * 3_600_000).toISOString();
    writeFileSync(file, JSON.stringify(record));
  }
}

/** Runs the commands from a backup's HOW-TO-OPEN.txt on a copy of it, and returns the copy's directory. */
function openByGuide(folder: string): string {
  const guide = readFileSync(join(folder, "HOW-TO-OPEN.txt"), "utf8");
  const commands = guide
    .split("\n")
    .filter((line) => /^ {2}(echo|cp|mkdir|openssl) /.test(line))
    .map((line) => line.trim());
  const out = mkdtempSync(join(tmpdir(), "quorate-opened-"));
  execFileSync("cp", ["-r", `${folder}/.`, out]);
  // openssl would prompt on the terminal, so pass the passphrase in a file.
  writeFileSync(join(out, "answer"), passphrase);
  const script = commands.map((line) => line.replace("openssl enc -d", "openssl enc -d -pass file:answer")).join("\n");
  execFileSync("bash", ["-ec", script], { cwd: out, stdio: "pipe" });
  return out;
}

describe("backups of three kubespray-style members under systemd", function () {
  this.timeout(10 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  let directory: string;

  const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const declare = (change: Readonly<Record<string, unknown>> = {}) => {
    const nodes = lab.hosts.map(({ name }) => [
      name,
      { access: { kind: "ssh", host: name, user: "root", configFile: lab.sshConfig } },
    ]);
    const members = lab.hosts.map(({ name, address }, index) => [
      name,
      { name: `etcd${index + 1}`, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` },
    ]);
    const etcd = {
      runner: { kind: "systemd" },
      members: Object.fromEntries(members),
      client: { fileCommand: ["/usr/local/bin/etcdutl"] },
    };
    const config: Readonly<Record<string, unknown>> = {
      topology: "backup",
      nodes: Object.fromEntries(nodes),
      etcd,
      directory,
      keep: 2,
      ...change,
    };
    const entries = Object.entries(config).filter(([, value]) => value !== undefined);
    const text = stringify({ config: Object.fromEntries(entries.map(([key, value]) => [`quorate:${key}`, value])) });
    writeFileSync(join(project.folder, "stacks/Pulumi.site.yaml"), text);
  };

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    await lab.writeKeys(200);
    // kubespray creates this directory, and the symlink that kubeadm expects.
    for (const each of lab.hosts) {
      await each.run(
        "mkdir -p /etc/kubernetes/ssl && ln -sfn ssl /etc/kubernetes/pki && chmod 750 /etc/kubernetes/ssl && printf key > /etc/kubernetes/ssl/ca.key && chmod 600 /etc/kubernetes/ssl/ca.key && printf cert > /etc/kubernetes/ssl/ca.crt",
      );
    }
    project = new Project("site");
    directory = join(project.folder, "kept");
    declare();
    await project.succeed("stack", "init", "site");
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("previews the first backup without taking it", async () => {
    const output = expectExit(await project.preview("--expect-no-changes"), 7);
    expect(output).to.match(/a backup is due: .*\(newest verified backup: none\)/);
    expect(output).to.match(/snapshot from node\d, a healthy follower/);
    expect(backupsIn(directory)).to.deep.equal([]);
  });

  it("takes a backup from a follower, and has nothing to do afterwards", async () => {
    const output = expectExit(await project.up(), 0);
    const [name = ""] = backupsIn(directory);
    const folder = join(directory, name);
    expect(readdirSync(folder).sort()).to.deep.equal([
      "HOW-TO-OPEN.txt",
      "backup.json",
      "pki-node1.tar.gz",
      "pki-node2.tar.gz",
      "pki-node3.tar.gz",
      "snapshot.db",
    ]);
    for (const file of readdirSync(folder)) expect(statSync(join(folder, file)).mode & 0o777, file).to.equal(0o600);
    expect(output).to.contain(`saved and verified backup ${folder}`);
    const source = /(node\d): (?:download|save) a snapshot/.exec(output)?.[1] ?? expect.fail(output);
    expect((await findLeader(lab.etcdctl, lab.hosts)).name).to.not.equal(source);
    expectExit(await project.preview("--expect-no-changes"), 0);
  });

  it("can be opened with only its guide, and contains the keys, the certificates and their symlink", async () => {
    const [name = ""] = backupsIn(directory);
    const opened = openByGuide(join(directory, name));
    try {
      const tree = join(opened, "pki-node1");
      for (const file of ["etc/ssl/etcd/ssl/ca-key.pem", "etc/etcd.env", "etc/kubernetes/ssl/ca.key"]) {
        expect(existsSync(join(tree, file)), file).to.equal(true);
      }
      expect(execFileSync("readlink", [join(tree, "etc/kubernetes/pki")], { encoding: "utf8" })).to.equal("ssl\n");
      const snapshot = readFileSync(join(opened, "snapshot.db")).toString("base64");
      const status = await host(0).run(
        "base64 -d > /root/opened.db && /usr/local/bin/etcdutl snapshot status /root/opened.db -w json",
        { input: snapshot },
      );
      expect(JSON.parse(status).totalKey).to.be.at.least(200);
    } finally {
      rmSync(opened, { recursive: true, force: true });
    }
  });

  it("counts a backup that is too old as a difference", async () => {
    age(directory, 25);
    const old = expectExit(await project.preview("--expect-no-changes"), 7);
    expect(old).to.match(/older than 24 h \(newest verified backup: 20/);
  });

  it("encrypts without exposing the passphrase in arguments, state or output, and can be decrypted with openssl", async () => {
    const sealed = join(project.folder, "sealed");
    declare({ directory: sealed });
    await project.succeed("config", "set", "--stack", "site", "--secret", "quorate:passphrase", passphrase);
    const run = project.start(["up", "--stack", "site", "--yes", "--skip-preview"]);
    const seen = new Set<string>();
    const watch = setInterval(() => {
      const listing = execFileSync("ps", ["-eo", "args="], { encoding: "utf8", maxBuffer: 50_000_000 });
      for (const line of listing.split("\n")) if (line.includes("with) 'quotes")) seen.add(line);
    }, 50);
    const end = await run.ended;
    clearInterval(watch);
    expectExit(end, 0);
    expect([...seen]).to.deep.equal([]);
    expect(end.output).not.to.contain("$(with)");
    for (const folder of [join(project.folder, "state"), sealed]) {
      const found = spawnSync("grep", ["-rlF", "$(with)", folder], { encoding: "utf8" });
      expect(found.stdout, folder).to.equal("");
    }
    expectExit(await project.preview("--expect-no-changes"), 0);
    const [name = ""] = backupsIn(sealed);
    expect(
      readFileSync(join(sealed, name, "snapshot.db.enc"))
        .subarray(0, 8)
        .toString(),
    ).to.equal("Salted__");
    const opened = openByGuide(join(sealed, name));
    expect(readFileSync(join(opened, "pki-node2/etc/kubernetes/ssl/ca.key"), "utf8")).to.equal("key");
    rmSync(opened, { recursive: true, force: true });
  });

  it("restores lost certificates on the first node, overwrites nothing, and is idempotent", async () => {
    const sealed = join(project.folder, "sealed");
    const backup = join(sealed, backupsIn(sealed)[0] ?? "");
    const answer = join(project.folder, "answer");
    writeFileSync(answer, `${passphrase}\n`, { mode: 0o600 });
    const restore = (...more: readonly string[]) =>
      project.run("restore-pki", "-n", "node1=root@node1", "--backup", backup, "--ssh-config", lab.sshConfig, ...more);
    const before = await host(0).run("cd / && find etc/kubernetes etc/ssl/etcd | sort | xargs stat -c '%n %a %U %F'");
    await host(0).run("rm -rf /etc/kubernetes /etc/ssl/etcd");
    expect((await restore()).output).to.contain("the backup is encrypted, but no passphrase was given");
    writeFileSync(`${answer}.wrong`, "another one\n");
    expectExit(await restore("--passphrase-file", `${answer}.wrong`), 1);
    expect((await host(0).ssh("test -e /etc/kubernetes")).exitCode, "nothing is changed by a refusal").to.equal(1);

    const output = expectExit(await restore("--passphrase-file", answer), 0);
    expect(output).to.contain("node1: restored from the backup of");
    expect(await host(0).run("cd / && find etc/kubernetes etc/ssl/etcd | sort | xargs stat -c '%n %a %U %F'")).to.equal(
      before,
    );
    expect(await host(0).run("readlink /etc/kubernetes/pki && cat /etc/kubernetes/pki/ca.key")).to.equal("ssl\nkey");
    expect((await host(0).ssh("test -e /var/lib/quorate/pki-staged")).exitCode).to.equal(1);
    await host(0).run("systemctl restart etcd");
    await lab.waitHealthy();

    const stamps = () => host(0).run("find /etc/kubernetes /etc/ssl/etcd -printf '%p %T@ %i\\n' | sort");
    const restored = await stamps();
    expectExit(await restore("--passphrase-file", answer), 0);
    expect(await stamps()).to.equal(restored);

    await host(0).run("printf other > /etc/kubernetes/ssl/ca.crt; rm /etc/kubernetes/ssl/ca.key");
    const refused = expectExit(await restore("--passphrase-file", answer), 1);
    expect(refused).to.contain(
      "refused: these files already exist with different content; move them away first: /etc/kubernetes/ssl/ca.crt",
    );
    expect((await host(0).ssh("test -e /etc/kubernetes/ssl/ca.key")).exitCode, "not even what is missing").to.equal(1);
    await host(0).run("printf cert > /etc/kubernetes/ssl/ca.crt");
    expectExit(await restore("--passphrase-file", answer), 0);
  });

  it("is taken without an unreachable node, and fails with an error that names the node", async () => {
    const third = host(2);
    await third.powerOff();
    declare({ directory: join(project.folder, "two") });
    const two = await project.up();
    expect(two.exitCode, two.output).not.to.equal(0);
    expect(two.output).to.contain("node node3: could not back up certificates and keys");
    expect(backupsIn(join(project.folder, "two"))).to.have.length(1);
    await third.powerOn();
    await lab.waitHealthy();
  });
});

describe("backups of a kubeadm control plane", function () {
  this.timeout(10 * 60_000);
  let lab: KubeadmLab;
  let project: Project;
  let directory: string;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    const [host] = lab.hosts;
    if (host === undefined) throw new Error("the lab has no host");
    project = new Project("lab");
    directory = join(project.folder, "kept");
    const access = { kind: "ssh", host: "cp-0", user: "root", configFile: lab.sshConfig };
    const member = { name: "cp-0", peerUrl: `https://${host.address}:2380`, clientUrl: `https://${host.address}:2379` };
    const config = {
      "quorate:topology": "backup",
      "quorate:nodes": { "cp-0": { access } },
      "quorate:etcd": { runner: { kind: "static-pod" }, members: { "cp-0": member } },
      "quorate:directory": directory,
    };
    writeFileSync(join(project.folder, "stacks/Pulumi.lab.yaml"), stringify({ config }));
    await project.succeed("stack", "init", "lab");
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("contains the cluster's objects and keys, and is not due again", async () => {
    await lab.kubectl("create configmap kept --from-literal=answer=42");
    const output = expectExit(await project.up(), 0);
    expect(output).to.match(/cp-0: (download|save) a snapshot/);
    const opened = openByGuide(join(directory, backupsIn(directory)[0] ?? ""));
    expect(readFileSync(join(opened, "snapshot.db")).includes("/registry/configmaps/default/kept")).to.equal(true);
    for (const file of ["pki/ca.key", "pki/etcd/ca.key", "pki/sa.key", "pki/front-proxy-ca.key", "admin.conf"]) {
      expect(existsSync(join(opened, "pki-cp-0/etc/kubernetes", file)), file).to.equal(true);
    }
    rmSync(opened, { recursive: true, force: true });
    expectExit(await project.preview("--expect-no-changes"), 0);
  });
});
