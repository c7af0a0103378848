import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { expect } from "chai";
import { freePort } from "../../free-port";
import { unreachable, useOperator } from "./operator";

describe("openSshNodes against a real sshd", function () {
  this.timeout(60_000);
  const operator = useOperator();

  describe("a node that responds", () => {
    it("is observed and changed over one shared connection, which close() terminates", async () => {
      const before = operator.sshd.logins;
      const nodes = operator.open();
      expect((await nodes.observe("cp-0")).kind).to.equal("observed");
      expect(await nodes.apply(operator.step)).to.have.property("kind", "done");
      const observation = await nodes.observe("cp-0");
      if (observation.kind !== "observed" || observation.manifests.kind !== "seen") throw new Error("not observed");
      expect(observation.manifests.value.map((file) => [file.fileName, file.mode, file.content.kind])).to.deep.equal([
        ["kube-scheduler.yaml", "0600", "pod"],
      ]);
      expect(operator.sshd.logins - before).to.equal(1);
      expect(operator.sshd.processesWith("ControlPersist", operator.sshd.configFile)).to.have.length(1);
      await nodes.close();
      await nodes.close();
      expect(operator.sshd.processesWith("ControlPersist", operator.sshd.configFile)).to.deep.equal([]);
    });

    it("has its control socket in a directory of mode 0700, with a path under 104 bytes, removed at the end", async () => {
      const nodes = operator.open();
      await nodes.observe("cp-0");
      const [pid] = operator.sshd.processesWith("ControlPersist", operator.sshd.configFile);
      const words = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
      const directory = words.map((word) => /^ControlPath=(.*)\/[^/]*%C$/.exec(word)?.[1]).find(Boolean) ?? "";
      const socket = readdirSync(directory).find((name) => /^0-[0-9a-f]{40}$/.test(name)) ?? "";
      expect(statSync(directory).mode & 0o777).to.equal(0o700);
      expect(Buffer.byteLength(join(directory, socket)) + 17).to.be.lessThan(104);
      await nodes.close();
      expect(existsSync(directory)).to.equal(false);
    });

    it("is reconnected after its control master died", async () => {
      const nodes = operator.open();
      const before = operator.sshd.logins;
      await nodes.observe("cp-0");
      for (const pid of operator.sshd.processesWith("ControlPersist", operator.sshd.configFile))
        process.kill(pid, "SIGKILL");
      expect((await nodes.observe("cp-0")).kind).to.equal("observed");
      expect(operator.sshd.logins - before).to.equal(2);
    });

    it("is probed again when the connection dies while it is probed", async () => {
      const nodes = operator.open();
      await nodes.observe("cp-0");
      const mark = join(operator.sshd.root, "killed");
      // The first probe kills its own connection. The second finds the marker and continues.
      operator.sshd.shim(
        "hostname",
        `if mkdir ${mark} 2>/dev/null; then kill -9 ${operator.sshd.sessionProcesses.join(" ")}; fi; exec /bin/hostname "$@"`,
      );
      expect((await nodes.observe("cp-0")).kind).to.equal("observed");
      expect(existsSync(mark)).to.equal(true);
    });

    it("is distinguished from another node with the same host and port", async () => {
      const same = { host: "127.0.0.1", port: operator.sshd.port };
      // The declaration rejects two names for one machine, so the second node uses an ssh config alias.
      operator.sshd.configure(["Host other", "  HostName 127.0.0.1", `  Port ${operator.sshd.port}`]);
      const controlPlane = operator.controlPlaneOf({ "cp-0": same, "cp-1": { host: "other" } });
      const nodes = operator.openAll(controlPlane);
      const seen = await Promise.all(["cp-0", "cp-1"].map((node) => nodes.observe(node)));
      expect(seen.map(({ node, kind }) => [node, kind])).to.deep.equal([
        ["cp-0", "observed"],
        ["cp-1", "observed"],
      ]);
    });

    it("is probed within the limit on parallel connections", async () => {
      const names = ["a", "b", "c", "d", "e"];
      const log = join(operator.sshd.root, "overlap");
      operator.sshd.configure(
        names.flatMap((name) => [`Host ${name}`, "  HostName 127.0.0.1", `  Port ${operator.sshd.port}`]),
      );
      operator.sshd.shim("hostname", `echo + >> ${log}; /bin/hostname; echo - >> ${log}`);
      const controlPlane = operator.controlPlaneOf(Object.fromEntries(names.map((name) => [name, { host: name }])));
      const nodes = operator.openAll(controlPlane, 2);
      const seen = await Promise.all(names.map((name) => nodes.observe(name)));
      expect(seen.map(({ kind }) => kind)).to.deep.equal(names.map(() => "observed"));
      let running = 0;
      const counts = readFileSync(log, "utf8")
        .trim()
        .split("\n")
        .map((sign) => (running += sign === "+" ? 1 : -1));
      expect(Math.max(...counts)).to.be.within(1, 2);
    });

    it("is unreachable, with its output, when it cannot run the probe", async () => {
      operator.sshd.shim("timeout", "echo This account is not available.; exit 1");
      const seen = unreachable(await operator.open().observe("cp-0"));
      expect(seen.message).to.equal("connected to cp-0, but could not run the probe: This account is not available.");
    });
  });

  describe("a node that does not respond", () => {
    it("is unreachable at level dns when its name is unknown", async () => {
      const seen = unreachable(await operator.open({ host: "no-such-host.invalid" }).observe("cp-0"));
      expect(seen.level).to.equal("dns");
      expect(seen.message).to.contain("cp-0 (no-such-host.invalid) is unreachable").and.contain("Could not resolve");
    });

    it("is unreachable at level connect when the port is closed", async () => {
      const seen = unreachable(await operator.open({ port: await freePort() }).observe("cp-0"));
      expect([seen.level, /Connection refused/.test(seen.message)]).to.deep.equal(["connect", true]);
    });

    it("is unreachable at level timeout when the port is open but silent", async () => {
      const silent = createServer().listen(0, "127.0.0.1");
      await once(silent, "listening");
      const address = silent.address();
      const port = typeof address === "object" && address !== null ? address.port : 0;
      const seen = unreachable(await operator.open({ port }).observe("cp-0"));
      silent.close();
      expect(seen.level).to.equal("timeout");
    });

    it("is unreachable at level auth when the key is rejected", async () => {
      const key = join(operator.sshd.root, "unauthorized");
      if (!existsSync(key)) spawnSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
      operator.sshd.configure(["Host *", `  IdentityFile ${key}`]);
      writeFileSync(
        operator.sshd.configFile,
        readFileSync(operator.sshd.configFile, "utf8").replace(`${operator.sshd.root}/user\n`, `${key}\n`),
      );
      const seen = unreachable(await operator.open().observe("cp-0"));
      expect([seen.level, /Permission denied/.test(seen.message)]).to.deep.equal(["auth", true]);
    });

    it("leaves a step interrupted, with the reason", async () => {
      const outcome = await operator.open({ port: await freePort() }).apply(operator.step);
      expect(outcome.kind).to.equal("interrupted");
      expect(outcome).to.have.property("message").that.contains("Connection refused");
    });
  });

  // The test may run as root, which needs no sudo, so `id` and `sudo` are shims.
  describe("sudo", () => {
    beforeEach(() => operator.sshd.shim("id", 'if [ "$*" = -u ]; then echo 1000; else exec /usr/bin/id "$@"; fi'));

    it("makes a node unreachable at level sudo when it requires a password", async () => {
      operator.sshd.shim("sudo", 'echo "sudo: a password is required" >&2; exit 1');
      const seen = unreachable(await operator.open().observe("cp-0"));
      expect(seen.level).to.equal("sudo");
      expect(seen.message).to.contain("sudo on cp-0 needs a password").and.contain("QUORATE_SUDO_PASSWORD");
      expect((await operator.open().apply(operator.step)).kind).to.equal("failed");
    });

    it("makes a node unreachable at level sudo when it denies the user", async () => {
      operator.sshd.shim(
        "sudo",
        'echo "Sorry, user ops is not allowed to execute /usr/bin/timeout as root on cp-0." >&2; exit 1',
      );
      expect(unreachable(await operator.open().observe("cp-0")).level).to.equal("sudo");
    });

    it("makes a node unreachable at level sudo when it is not installed", async () => {
      operator.sshd.shim("sudo", 'echo "sh: 1: exec: sudo: not found" >&2; exit 127');
      expect(unreachable(await operator.open().observe("cp-0")).level).to.equal("sudo");
    });

    it("is run with -n for a non-root user, unless the declaration disables it", async () => {
      const calls = join(operator.sshd.root, "sudo-calls");
      operator.sshd.shim("sudo", `echo "$1 $2" >> ${calls}; shift 2; exec "$@"`);
      expect((await operator.open().observe("cp-0")).kind).to.equal("observed");
      expect(readFileSync(calls, "utf8")).to.equal("-n --\n");
      expect((await operator.open({ sudo: false }).observe("cp-0")).kind).to.equal("observed");
      expect(readFileSync(calls, "utf8")).to.equal("-n --\n");
    });
  });
});
