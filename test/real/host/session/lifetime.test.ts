// Checks when a session on a real sshd stays open, when it ends, and that it leaves nothing on the node.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect } from "chai";
import { openSshNodes } from "../../../../src/adapters/open-ssh-node";
import { SshConnection } from "../../../../src/adapters/open-ssh-node/connection";
import { SshLinkPool } from "../../../../src/adapters/open-ssh-node/link-pool";
import { SessionLink } from "../../../../src/adapters/session/session-link";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import { packageRoot } from "../../../../src/core/package-root";
import { skip } from "../../../skip";
import { ReuseCheck, reusedSections } from "../../reuse";
import { useOperator } from "../open-ssh-node/operator";
import { processesWithVariable, untilNothingIsLeft } from "./traces";

/** Prints the session's temporary directory, which holds the section's output. */
const whereSection = { name: "where", deadlineSeconds: 30, text: 'dirname "$(readlink /proc/$$/fd/1)"' };

describe("the lifetime of a session on a real sshd", function () {
  this.timeout(120_000);
  const operator = useOperator();
  const access = () =>
    ({ kind: "ssh", host: "127.0.0.1", port: operator.sshd.port, configFile: operator.sshd.configFile }) as const;
  const links: SessionLink[] = [];
  const children: ChildProcess[] = [];

  afterEach(async () => {
    for (const child of children.splice(0)) child.kill("SIGKILL");
    await Promise.all(links.splice(0).map((link) => link.close()));
  });

  function openLink(silenceSeconds = 60): SessionLink {
    const link = new SessionLink("cp-0", new SshConnection("cp-0", access(), operator.sshd.root, 0), {
      timeoutSeconds: 10,
      silenceSeconds,
    });
    links.push(link);
    return link;
  }

  async function where(link: Pick<SessionLink, "runSections">) {
    const answer = await link.runSections({ sections: [whereSection], timeoutSeconds: 10 });
    const section = "kind" in answer ? undefined : answer.sections.get("where");
    if ("kind" in answer || section?.kind !== "ended") return expect.fail(JSON.stringify(answer));
    return { directory: section.stdout.trim(), connection: answer.connection };
  }

  /** Starts another operator that opens a session and a channel, runs `then`, and never closes them. */
  async function startOperator(then: string) {
    const program = `
      const { SshConnection } = require("./src/adapters/open-ssh-node/connection.ts");
      const { SessionLink } = require("./src/adapters/session/session-link.ts");
      const ssh = new SshConnection("cp-0", ${JSON.stringify(access())}, ${JSON.stringify(operator.sshd.root)}, 0);
      const link = new SessionLink("cp-0", ssh, { timeoutSeconds: 10, silenceSeconds: 4 });
      link.runSections({ sections: [${JSON.stringify(whereSection)}], timeoutSeconds: 10 }).then(async ({ sections }) => {
        const timer = setTimeout(() => undefined, 60_000);
        const channel = await link.openChannel("echo started; exec cat", 3600);
        await require("node:events").once(channel.output, "data");
        clearTimeout(timer);
        console.log(sections.get("where").stdout.trim());
        ${then}
      });`;
    const child = spawn(process.execPath, ["--require", "./src/engine/typescript.js", "-e", program], {
      cwd: packageRoot,
      stdio: ["ignore", "pipe", "inherit"],
    });
    children.push(child);
    const exited = once(child, "exit");
    const [directory] = (await once(createInterface({ input: child.stdout }), "line")) as [string];
    expect(directory).to.contain("/quorate-session.");
    return { child, directory, exited };
  }

  const stay = "setInterval(() => undefined, 1000);";
  const sshProcesses = () => operator.sshd.processesWith("ControlPath=", operator.sshd.configFile);

  it("has left nothing when close() returns", async () => {
    const link = openLink();
    const { directory } = await where(link);
    expect(processesWithVariable(`HOME=${operator.sshd.root}\0`)).not.to.be.empty;
    await link.close();
    expect([
      existsSync(directory),
      processesWithVariable(`HOME=${operator.sshd.root}\0`),
      sshProcesses(),
    ]).to.deep.equal([false, [], []]);
  });

  it("does not keep a finished process alive, and ends with it", async () => {
    const { directory, exited } = await startOperator("");
    expect(await exited).to.deep.equal([0, null]);
    await untilNothingIsLeft(operator.sshd.root, [directory]);
  });

  it("ends when the operator is killed", async () => {
    const { child, directory } = await startOperator(stay);
    child.kill("SIGKILL");
    await untilNothingIsLeft(operator.sshd.root, [directory]);
  });

  async function expectEndAfterSilence(): Promise<void> {
    const { directory } = await startOperator(stay);
    const frozen = sshProcesses();
    expect(frozen).to.have.length(2);
    for (const pid of frozen) process.kill(pid, "SIGSTOP");
    await untilNothingIsLeft(operator.sshd.root, [directory]).finally(() => {
      for (const pid of frozen) process.kill(pid, "SIGKILL");
    });
  }

  it("ends, with its other channels, when the link goes silent", expectEndAfterSilence);

  it("ends in the same way behind a jump host and sudo", async function () {
    if (process.getuid?.() !== 0 || !existsSync("/usr/bin/sudo")) skip(this, "needs root and sudo");
    const { sshd } = operator;
    sshd.configure(["Host jump", "  HostName 127.0.0.1", `  Port ${sshd.port}`, "Host 127.0.0.1", "  ProxyJump jump"]);
    // Root may use the real sudo without a rule, but Quorate calls it only for other users.
    sshd.shim("id", "echo 1000");
    const link = openLink();
    const logins = sshd.logins;
    const run = await link.run('printf %s "$SUDO_USER"', 60);
    expect(["stdout" in run && String(run.stdout), sshd.logins - logins]).to.deep.equal(["root", 2]);
    await link.close();
    await expectEndAfterSilence();
  });

  it("stays open while it is idle, and while a step takes, longer than a silent link may", async () => {
    const link = openLink(4);
    const before = await where(link);
    // A channel of its own, so that the session is idle meanwhile.
    expect(await link.run("sleep 7", 60, {})).to.include({ exitCode: 0 });
    expect(await link.run("sleep 7", 60)).to.include({ exitCode: 0 });
    expect(await where(link)).to.deep.equal(before);
  });

  it("is replaced when its directory was removed, and a step then runs once", async () => {
    const link = openLink();
    const before = await where(link);
    rmSync(before.directory, { recursive: true });
    const run = await link.run(`mkdir ${join(operator.sshd.root, "once")}`, 60);
    expect(run).to.include({ exitCode: 0 });
    expect((await where(link)).connection).not.to.equal(before.connection);
  });

  it("is shared by the users of a pool until the last one closes it", async () => {
    const pool = new SshLinkPool();
    const logins = operator.sshd.logins;
    const take = () => pool.take("cp-0", access(), { timeoutSeconds: 10 });
    const [first, second] = [take(), take()];
    const before = await where(first);
    await first.close();
    expect([await where(second), operator.sshd.logins - logins]).to.deep.equal([before, 1]);
    await second.close();
    expect([existsSync(before.directory), sshProcesses()]).to.deep.equal([false, []]);
  });

  it("keeps sections for the next declaration, unless that changes their script", async () => {
    mkdirSync(join(operator.sshd.root, "kubernetes/manifests"), { recursive: true });
    const pool = new SshLinkPool();
    const open = (services: object) =>
      openSshNodes(
        controlPlaneSchema.parse({
          nodes: { "cp-0": { access: { ...access(), sudo: false }, services } },
          manifestDirectory: join(operator.sshd.root, "kubernetes/manifests"),
        }),
        { pool },
      );
    const [refresh, update] = [open({}), open({ "quorate-absent": {} })];
    try {
      await new ReuseCheck(refresh, "cp-0").untilReused("residue", "services");
      const check = new ReuseCheck(update, "cp-0");
      expect(reusedSections(await check.observe()))
        .to.include("residue")
        .and.not.include("services");
      await check.expectFresh();
    } finally {
      await Promise.all([refresh.close(), update.close()]);
    }
  });

  describe("with MaxSessions 1", () => {
    before(() => operator.sshd.restart(["MaxSessions 1"]));
    after(() => operator.sshd.restart([]));

    it("logs in again for each further channel", async () => {
      const link = openLink();
      const logins = operator.sshd.logins;
      const [first, second] = await Promise.all([where(link), where(link)]);
      expect(second.connection).to.equal(first.connection);
      const channel = await link.openChannel("exec cat", 60);
      if ("kind" in channel) return expect.fail(channel.message);
      channel.input.write("hello");
      expect(String(await once(channel.output, "data"))).to.equal("hello");
      expect(await link.run("exit 3", 60, {})).to.include({ exitCode: 3 });
      expect(await link.run("exit 4", 60)).to.include({ exitCode: 4 });
      expect(operator.sshd.logins - logins).to.equal(4);
      await link.close();
      await untilNothingIsLeft(operator.sshd.root, [first.directory, second.directory]);
    });
  });
});
