// Logs in to a real sshd with a declared private key.

import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { typescriptHook } from "../../../../src/engine/child-process";
import { expectExit, Project } from "../../lab/project";
import { waitUntil } from "../../lab/wait-until";
import { unreachable, useOperator } from "./operator";

describe("ssh access with a privateKey", function () {
  this.timeout(240_000);
  const operator = useOperator();
  const { sshd } = operator;
  let count = 0;

  /** Generates a key and makes it the only authorized one. Returns its text, and deletes its file. */
  function newKey(options: readonly string[] = ["-t", "ed25519"], passphrase = ""): string {
    const file = join(sshd.root, `key-${count++}`);
    execFileSync("ssh-keygen", ["-q", ...options, "-N", passphrase, "-f", file]);
    fs.copyFileSync(`${file}.pub`, join(sshd.root, "authorized"));
    const text = fs.readFileSync(file, "utf8");
    fs.rmSync(file);
    return text;
  }
  const partOf = (key: string) => key.split("\n")[4] ?? "";
  const filesWith = (key: string, ...paths: string[]) =>
    spawnSync("grep", ["-rlaF", "-f", "-", ...paths], { input: partOf(key), encoding: "utf8" }).stdout;
  const masters = () => sshd.processesWith("ControlPersist", sshd.configFile);
  function master() {
    const [pid] = masters();
    const words = fs.readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
    const directory = /ControlPath=(\S*)\//.exec(words.join(" "))?.[1] ?? expect.fail("no control socket");
    return { pid, directory, keyPath: words[words.indexOf("-i") + 1] ?? "" };
  }

  for (const format of ["RFC4716", "PEM", "PKCS8"]) {
    const options = ["-t", "ecdsa", "-m", format];
    it(`logs in with a key from ssh-keygen -m ${format}, even with Windows line ends and no final newline`, async () => {
      const nodes = operator.open({ privateKey: newKey(options).replaceAll("\n", "\r\n").trim() });
      expect((await nodes.observe("cp-0")).kind).to.equal("observed");
    });

    it(`refuses such a key (${format}) if it has a passphrase`, () => {
      expect(() => operator.open({ privateKey: newKey(options, "passphrase") })).to.throw("ssh-keygen -p");
    });
  }

  it("refuses a path, a public key, a truncated key, and a key together with identityFile", () => {
    for (const privateKey of ["", "~/.ssh/id_ed25519", sshd.hostKey, newKey().slice(0, 200)])
      expect(() => operator.open({ privateKey })).to.throw("must be the whole text");
    expect(() => operator.open({ privateKey: newKey(), identityFile: "id" })).to.throw("cannot be combined");
  });

  it("tells a damaged key from a key that is not authorized", async () => {
    const [former, current] = [newKey(), newKey()];
    const failure = async (privateKey: string) => unreachable(await operator.open({ privateKey }).observe("cp-0"));
    expect((await failure(former)).message).to.contain("Permission denied");
    expect((await failure(current.replace(partOf(current), "AAAA"))).message).to.contain("cannot read the declared");
  });

  it("logs in to a jump host with the operator's key, and to the node with the declared one", async () => {
    const privateKey = newKey();
    // The operator's key can forward connections, but cannot run a probe.
    fs.appendFileSync(join(sshd.root, "authorized"), `command="false" ${fs.readFileSync(join(sshd.root, "user.pub"))}`);
    sshd.configure(["Host bastion", "  HostName 127.0.0.1", `  Port ${sshd.port}`]);
    const nodes = operator.open({ privateKey, jumpHost: "bastion" });
    expect(await nodes.apply(operator.step)).to.have.property("kind", "done");
  });

  it("keeps the key out of files, arguments and variables, logs in again with it, and releases it", async () => {
    const privateKey = newKey();
    const nodes = operator.open({ privateKey });
    await nodes.observe("cp-0");
    const { pid, directory, keyPath } = master();
    expect(filesWith(privateKey, directory, `/proc/${pid}/cmdline`, `/proc/${pid}/environ`)).to.equal("");
    expect(filesWith(privateKey, keyPath)).to.contain(keyPath);
    process.kill(Number(pid), "SIGKILL");
    expect((await nodes.observe("cp-0")).kind).to.equal("observed");
    await nodes.close();
    expect([keyPath, directory].filter((path) => fs.existsSync(path))).to.deep.equal([]);
  });

  it("leaves no file and no process after kill -9", async () => {
    const declared = operator.controlPlaneOf({ "cp-0": { host: "127.0.0.1", port: sshd.port, privateKey: newKey() } });
    const program = `const { openSshNodes } = require(${JSON.stringify(require.resolve("../../../../src/adapters/open-ssh-node"))});
      setInterval(() => {}, 1000);
      openSshNodes(JSON.parse(fs.readFileSync(0, "utf8"))).observe("cp-0").then(({ kind }) => console.log(kind));`;
    const child = spawn(process.execPath, ["--require", typescriptHook, "-e", program]);
    try {
      child.stdin.end(JSON.stringify(declared));
      expect(String(await once(child.stdout, "data"))).to.equal("observed\n");
      const { directory, keyPath } = master();
      child.kill("SIGKILL");
      await waitUntil(
        "nothing is left",
        async () => masters().length === 0 && ![directory, keyPath].some(fs.existsSync),
      );
    } finally {
      child.kill("SIGKILL");
    }
  });

  it("works for a stack's commands, and appears in none of their output and files", async () => {
    const privateKey = newKey();
    const project = new Project("prod");
    try {
      const access = { kind: "ssh", host: "127.0.0.1", port: sshd.port, configFile: sshd.configFile };
      const config = {
        "quorate:topology": "kubeadm",
        "quorate:nodes": { "cp-0": { access } },
        "quorate:services": {},
        "quorate:manifestDirectory": fs.mkdtempSync(join(sshd.root, "manifests-")),
        "quorate:archiveDirectory": join(sshd.root, "archive"),
      };
      fs.writeFileSync(join(project.folder, "stacks/Pulumi.prod.yaml"), stringify({ config }));
      await project.initStack("prod");
      await project.succeed("config", "set", "-s", "prod", "--secret", "quorate:privateKey", "--", privateKey);
      let printed = expectExit(await project.up("--diff", "--verbose", "--report", "report.html"), 0);
      for (const command of ["preview --json", "runbook", "doctor --verbose --bundle bundle.tgz"]) {
        const before = sshd.logins;
        const { output } = await project.run(...command.split(" "), "-s", "prod");
        expect(sshd.logins, output).to.be.greaterThan(before);
        printed += output;
      }
      execFileSync("tar", ["-xzf", "bundle.tgz"], { cwd: project.folder });
      expect(printed).not.to.contain(partOf(privateKey));
      expect(filesWith(privateKey, project.folder)).to.equal("");
    } finally {
      project.remove();
    }
  });
});
