// An unprivileged user of a node must not be able to influence a probe or step that runs as root. The tests create a real user.

import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { Frame } from "../../../src/adapters/session/frame";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { renderProbe } from "../../../src/control-plane/probe/script";
import { renderStepScript } from "../../../src/control-plane/text/step-script";
import { resolveMember } from "../../../src/etcd/settings";
import type { EtcdStep } from "../../../src/etcd/steps";
import { renderEtcdStep } from "../../../src/etcd/text/step-command";
import { schedulerStep } from "../../builders";
import { declare } from "../../etcd/plan/builders";
import { skip } from "../../skip";

const boundary = "c".repeat(32);
const operator = { user: "alice", host: "desk" };
const user = `quorate-${randomBytes(4).toString("hex")}`;

describe("another user of the node", function () {
  this.timeout(120_000);
  let root: string;
  /** The other user's directory. */
  let home: string;
  let children: ChildProcess[];

  before(function () {
    if (process.getuid?.() !== 0 || spawnSync("useradd", ["-M", "-s", "/bin/sh", user]).status !== 0)
      skip(this, "creating a user requires root");
  });

  after(() => void spawnSync("userdel", ["-f", user]));

  beforeEach(() => {
    children = [];
    // Other users cannot enter the test run's directory.
    root = mkdtempSync("/tmp/quorate-stranger-");
    chmodSync(root, 0o755);
    home = join(root, "home");
    mkdirSync(home);
    execFileSync("chown", [user, home]);
  });

  afterEach(() => {
    for (const child of children) child.kill("SIGKILL");
    rmSync(root, { recursive: true, force: true });
  });

  const trace = () => join(root, "trace");

  /** Creates programs that record which user ran them. */
  function plant(folder: string, ...names: readonly string[]): void {
    for (const name of names) {
      const path = join(folder, name);
      writeFileSync(path, `#!/bin/sh\necho "$0 as $(/usr/bin/id -un)" >>${trace()}\n`, { mode: 0o755 });
      execFileSync("chown", [user, path]);
    }
  }

  const data = () => join(root, "etcd");

  /** Renders the probe, including diagnostics. */
  function probe(): string {
    const member = { name: "cp-0", peerUrl: "http://127.0.0.1:1", clientUrl: "http://127.0.0.1:2" };
    const controlPlane = controlPlaneSchema.parse({
      nodes: { "cp-0": { access: { kind: "local" }, services: { kubelet: {}, etcd: { manager: "monit" } } } },
      manifestDirectory: join(root, "manifests"),
      archiveDirectory: join(root, "archive"),
      etcd: { runner: { kind: "static-pod" }, members: { "cp-0": member }, dataDirectory: data() },
    });
    return renderProbe(controlPlane, "cp-0", boundary, true);
  }

  /** Runs `prepare` and then a script as root, in a new mount namespace in which etcd's tools are hidden. */
  function runAsRoot(script: string, prepare = ":", path = process.env.PATH): string {
    const hide =
      'for tool in etcd etcdctl etcdutl; do file=$(command -v $tool) && mount --bind /dev/null "$file"; done';
    const commands = `${hide}; mount -t tmpfs -o mode=755 none /run; mkdir -m 1777 /run/lock; ${prepare}; PATH=$0 exec sh -s`;
    const result = spawnSync("unshare", ["--mount", "sh", "-c", commands, path ?? ""], {
      input: script,
      encoding: "utf8",
      env: { PATH: process.env.PATH },
    });
    expect(result.stdout, result.stderr).to.contain(`@${boundary} `);
    return result.stdout;
  }

  it("cannot get a probe or step to run their programs from any location", () => {
    plant(home, "etcdctl", "etcdutl", "etcd", "crictl", "ctr", "monit", "systemctl", "flock", "hostname", "cp");
    plant(home, "journalctl", "openssl", "ss", "ip", "getent", "awk", "sed", "iptables-save", "nft", "df", "pidof");
    const shared = join(root, "shared");
    mkdirSync(shared);
    plant(shared, "etcdctl", "crictl");
    const image = "/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/7/fs/usr/local/bin";
    const prepare = `mkdir -p /var/lib/containerd; mount -t tmpfs none /var/lib/containerd; mkdir -p ${image}; cp -p ${home}/etcd* ${image}`;
    const path = `${home}:${shared}:/usr/sbin:/usr/bin:/sbin:/bin`;
    const output = runAsRoot(probe(), prepare, path);
    const step = schedulerStep(root);
    mkdirSync(step.manifestDirectory, { recursive: true });
    expect(runAsRoot(renderStepScript(step, operator, boundary), prepare, path)).to.contain("result done 0");
    expect(existsSync(trace()) && readFileSync(trace(), "utf8")).to.equal(false);
    expect(output).to.contain(`refusing to run ${shared}/etcdctl as root: ${shared}/etcdctl is owned by ${user}`);
  });

  it("cannot pass a process off as etcd with its name and arguments, or get its binary run", async () => {
    const program = join(home, "etcd");
    copyFileSync("/bin/bash", program);
    chmodSync(program, 0o755);
    mkdirSync(join(data(), "member", "snap"), { recursive: true });
    writeFileSync(join(data(), "member", "snap", "db"), "x");
    const words = [
      "-c",
      "mkdir -p snap; exec 3<>snap/db; echo ready; read line",
      "--name=cp-0",
      `--data-dir=${data()}`,
    ];
    const child = spawn("setpriv", [`--reuid=${user}`, "--clear-groups", program, ...words], { cwd: home });
    children.push(child);
    await new Promise((resolve) => child.stdout.once("data", resolve));
    const output = runAsRoot(probe());
    expect(output).to.not.contain("GNU bash");
    expect(output).to.not.match(/^pid /m);
    expect(output).to.match(/^directory declared \S+ incomplete /m);
  });

  it("cannot get a root-owned file read by naming it as the configuration of a fake kubelet", async () => {
    const secret = join(root, "secret");
    writeFileSync(secret, "kind: swordfish\n", { mode: 0o600 });
    const program = join(home, "kubelet");
    copyFileSync("/bin/sh", program);
    const words = ["-c", "echo ready; read line", "kubelet", `--config=${secret}`];
    const child = spawn("setpriv", [`--reuid=${user}`, "--clear-groups", program, ...words], { cwd: home });
    children.push(child);
    await new Promise((resolve) => child.stdout.once("data", resolve));
    const output = runAsRoot(probe());
    const decoded = output.split(/\s+/).map((word) => Buffer.from(word, "base64").toString("utf8"));
    expect(decoded.join("\n")).to.not.contain("swordfish").and.not.contain(secret);
  });

  it("cannot block a rebuild with a fake API server, whereas a real one blocks it and is reported", () => {
    const name = `api-${randomBytes(4).toString("hex")}`;
    const inPod = (uid: string) =>
      `0::/kubepods.slice/kubepods-pod${uid}.slice/cri-containerd-${"4f".repeat(32)}.scope`;
    const [staticPod, madePod] = [inPod("7e".repeat(16)), inPod("0a1b2c3d_0a1b_0a1b_0a1b_0a1b2c3d4e5f")];
    const stop = (cgroup: string, wait = "+ 120") => {
      const at = resolveMember(declare(1, "monit"), "cp-0") ?? expect.fail("no member");
      const places = { manifestDirectory: join(root, "manifests"), pausedDirectory: join(root, "paused") };
      const writers = [{ kind: "static-pod", pod: name }];
      const step = { kind: "etcdStopWriters", node: "cp-0", subject: "cp-0", reason: "a test", at, writers, ...places };
      // Skip the wait, because these processes do not exit.
      let text = renderEtcdStep(step as EtcdStep);
      for (const [old, now] of [
        [wait, "+ 0"],
        ['cat "$1/cgroup"', `echo ${cgroup}`],
      ] as const) {
        expect(text).to.contain(old);
        text = text.replace(old, now);
      }
      return spawnSync("sh", ["-c", text], { encoding: "utf8" });
    };
    const start = (program: string, ...as: readonly string[]) => {
      const child = spawn("setpriv", [...as, program, "60"], { stdio: "ignore" });
      children.push(child);
      const comm = () => readFileSync(`/proc/${child.pid}/comm`, "utf8").trim();
      // A process that has exited has no executable, so this throws instead of looping forever.
      while (comm() !== name) readlinkSync(`/proc/${child.pid}/exe`);
      return child.pid;
    };
    const asUser = [`--reuid=${user}`, "--clear-groups"];
    const [own, link, real] = [join(home, name), join(root, "link", name), join(root, name)];
    copyFileSync("/bin/sleep", own);
    execFileSync("chown", [user, own]);
    mkdirSync(join(root, "link"));
    symlinkSync("/bin/sleep", link);
    start(own, ...asUser);
    start(link, ...asUser);
    expect(stop(staticPod)).to.include({ status: 0, stderr: "" });
    copyFileSync("/bin/sleep", real);
    const served = start(real, ...asUser);
    for (const cgroup of ["0::/user.slice/user-7.slice/session-1.scope", "0::/system.slice/cron.service", madePod])
      expect(stop(cgroup), cgroup).to.include({ status: 0, stderr: "" });
    expect(stop(staticPod))
      .to.include({ status: 1 })
      .and.property("stderr")
      .contain(`process ${served} of user ${user}.`);
    children.pop()?.kill("SIGKILL");
    const rooted = start(link, "--nnp");
    expect(stop(madePod).status).to.equal(0);
    expect(stop("0::/").stderr).to.contain(`process ${rooted} of user root.`);
  });

  it("cannot block recovery by holding the lock, or make root write through it", async () => {
    const precious = join(root, "precious");
    writeFileSync(precious, "kept");
    const step = schedulerStep(root);
    mkdirSync(step.manifestDirectory, { recursive: true });
    const script = renderStepScript(step, operator, boundary);
    const asUser = `setpriv --reuid=${user} --clear-groups`;
    expect(runAsRoot(script, `${asUser} ln -s ${precious} /run/lock/quorate.lock`)).to.contain("result done 0");
    const held = `${asUser} flock /run/lock/quorate.lock sh -c "touch ${home}/held; exec sleep 60" >/dev/null 2>&1 & until [ -e ${home}/held ] || ! kill -0 $!; do :; done; trap "kill $!" EXIT`;
    expect(runAsRoot(script, held.replace("exec sleep 60", "exec timeout 20 cat /dev/zero"))).to.contain(
      "result done 0",
    );
    expect(readFileSync(precious, "utf8")).to.equal("kept");
  });

  it("respects the lock of an older quorate, which uses another path", () => {
    const step = schedulerStep(root);
    const older = "echo bob >/run/lock/quorate.lock; exec 7</run/lock/quorate.lock; flock 7";
    expect(runAsRoot(renderStepScript(step, operator, boundary), older))
      .to.contain("bob")
      .and.to.contain("result locked 75");
  });

  it("can serve as the operator's account with the sudoers line from the guide", function () {
    if (!existsSync("/usr/bin/sudo")) skip(this, "sudo is not installed");
    const line = /^.* ALL=\(root\) NOPASSWD: .*$/m.exec(
      readFileSync(join(__dirname, "../../../docs/how-to/jump-hosts-and-sudo.md"), "utf8"),
    )?.[0];
    writeFileSync(join(root, "sudoers"), `${line?.replace(/^\S+/, user)}\n`, { mode: 0o440 });
    const step = schedulerStep(root);
    mkdirSync(step.manifestDirectory, { recursive: true });
    writeFileSync(
      join(home, "command"),
      new Frame({ secondsMax: 60, sudo: "without-password", isInteractive: false }).command,
    );
    const asOperator = (command: string) =>
      spawnSync(
        "unshare",
        [
          "--mount",
          "sh",
          "-c",
          `mount --bind ${root}/sudoers /etc/sudoers; mount -t tmpfs none /run; exec setpriv --reuid=${user} --clear-groups sh -c '${command}'`,
        ],
        { input: renderStepScript(step, operator, boundary), encoding: "utf8", cwd: home },
      );
    const result = asOperator(`. ${home}/command`);
    expect(result.stdout, result.stderr).to.contain("result done 0");
    expect(asOperator("sudo -n id").status).to.not.equal(0);
  });
});
