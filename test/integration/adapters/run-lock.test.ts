// The lock that a run holds on a node, with real shells and a real flock.

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { localTransport } from "../../../src/adapters/local-node";
import { outcomeOf } from "../../../src/adapters/script-run";
import { SessionLink } from "../../../src/adapters/session/session-link";
import { decodeText, finishedSection, recordsOf, valuesOf } from "../../../src/core/probe-output";
import { renderTemplate, shellText } from "../../../src/core/template";
import { parseLock } from "../../../src/nodes/probe/host";
import { waitUntil } from "../../real/lab/wait-until";

for (const shell of ["dash", "bash"]) {
  describe(`the lock of a run, in ${shell}`, function () {
    this.timeout(120_000);
    let root: string;
    let links: SessionLink[];

    beforeEach(() => {
      root = mkdtempSync(join(tmpdir(), "quorate-run-lock-"));
      links = [];
    });
    afterEach(async () => {
      writeFileSync(join(root, "go"), "");
      await Promise.all(links.map((link) => link.close()));
      await untilFree();
      rmSync(root, { recursive: true });
    });

    function open(runId: string, silenceSeconds = 60): SessionLink {
      const command = (text: string) => ({
        file: shell,
        args: ["-c", text.replaceAll(" sh -", ` ${shell} -`)],
        environment: { QUORATE_LOCK_FOLDER: join(root, "locks") },
      });
      const link = new SessionLink(
        "cp-0",
        { ...localTransport(false), command, connect: (text, _seconds, start) => start(command(text)).reply },
        { timeoutSeconds: 20, runId, silenceSeconds },
      );
      links.push(link);
      return link;
    }

    async function openLocked(runId: string): Promise<SessionLink> {
      const link = open(runId);
      expect(await link.lock()).to.deep.equal({ kind: "taken" });
      return link;
    }

    /** Takes the lock as every step of an older release does. */
    const isFree = () => spawnSync("flock", ["-n", join(root, "locks/node.lock"), "true"]).status === 0;
    const untilFree = () => waitUntil("the lock to be free", async () => isFree());
    const pause = () => `touch ${root}/started; until [ -e ${root}/go ]; do sleep 0.1; done`;
    const untilStarted = () => waitUntil("the step to start", async () => existsSync(join(root, "started")));

    async function step(link: SessionLink, text: string, isBackup = false) {
      const names = { boundary: "b", holder: "kim", host: "jump", title: "a step" };
      const script = renderTemplate("core/parts/script", {
        ...names,
        step: shellText(text),
        hasInput: false,
        isBackup,
      });
      const run = await link.run(script, 100);
      if ("kind" in run) return expect.fail(run.message);
      return outcomeOf({ kind: "test", node: "cp-0" }, run, Buffer.from(run.stdout).toString(), "b", 100).kind;
    }

    async function section(link: SessionLink, text: string): Promise<string> {
      const answer = await link.runSections({
        sections: [{ name: "a", text, deadlineSeconds: 30 }],
        timeoutSeconds: 20,
      });
      if ("kind" in answer) return expect.fail(answer.message);
      const output = finishedSection(answer.sections, "a");
      return "stdout" in output ? output.stdout : expect.fail("the section was lost");
    }

    async function probe(link: SessionLink) {
      const parts = ["record", "held-lock"].map((name) => renderTemplate(`nodes/parts/${name}`, {}));
      const [[text = ""] = []] = valuesOf(recordsOf(await section(link, `${parts.join("")}report_lock`)), "lock");
      return parseLock(decodeText(text));
    }

    /** Returns a function that kills the process group of the link's session. */
    async function killerOf(link: SessionLink): Promise<() => void> {
      const shellId = await section(link, "cut -d ' ' -f 4 /proc/$PPID/stat");
      const group = Number(await section(link, `cut -d ' ' -f 5 /proc/${Number(shellId)}/stat`));
      return () => void process.kill(-group, "SIGTERM");
    }

    it("keeps out other runs and single steps between its own steps, and names its holder to others only", async () => {
      const [first, second] = [await openLocked("a"), open("b")];
      expect(await step(first, "true")).to.equal("done");
      expect([await first.lock(), await probe(first), isFree()]).to.deep.equal([{ kind: "held" }, undefined, false]);
      expect(await probe(second)).to.include({ host: hostname(), step: "a repair" });
      expect(await second.lock())
        .to.have.property("message")
        .that.matches(/is locked by .+ since 2\S+Z \(a repair\)/);
      expect(await step(second, "true")).to.equal("locked");
      expect(await step(second, "true", true)).to.equal("done");
      first.unlock();
      await untilFree();
      expect(await second.lock()).to.include({ kind: "taken" });
    });

    it("has a new turn only after another run has had it, also across a reboot", async () => {
      const turns = [];
      for (const [index, runId] of ["a", "a", "b", "a", "a", "b", "a"].entries()) {
        if (index > 3) rmSync(join(root, "locks"), { recursive: true });
        const link = open(runId);
        turns.push((await link.lock()).turn);
        await link.close();
        await untilFree();
      }
      expect(turns[0]).to.equal(undefined);
      expect(turns.map((turn) => turns.indexOf(turn))).to.deep.equal([0, 0, 2, 3, 3, 5, 6]);
    });

    it("is refused while a single step holds the node's lock", async () => {
      const running = step(open("b"), pause());
      await untilStarted();
      expect(await open("a").lock())
        .to.have.property("message")
        .that.contains("kim on jump");
      writeFileSync(join(root, "go"), "");
      expect(await running).to.equal("done");
    });

    it("is shared by the links of one run, until the last one lets go", async () => {
      const [first, second] = await Promise.all([openLocked("a"), openLocked("a")]);
      expect(await step(open("a"), "true")).to.equal("done");
      await first.close();
      expect([await step(second, "true"), isFree()]).to.deep.equal(["done", false]);
      await second.close();
      await untilFree();
    });

    it("outlasts its session until a running step ends", async () => {
      const link = await openLocked("a");
      const kill = await killerOf(link);
      const running = step(link, pause());
      await untilStarted();
      kill();
      expect(await open("b").lock()).to.include({ kind: "locked" });
      expect(await probe(open("a"))).to.include({ step: "a step" });
      expect(isFree()).to.equal(false);
      writeFileSync(join(root, "go"), "");
      await Promise.all([running, untilFree()]);
    });

    it("runs no step after its session has ended, until it is taken again [guard: step-after-lost-lock]", async () => {
      const link = await openLocked("a");
      (await killerOf(link))();
      await untilFree();
      expect(await step(link, `touch ${root}/ran`)).to.equal("changed");
      expect(existsSync(join(root, "ran"))).to.equal(false);
      expect(await link.lock()).to.deep.equal({ kind: "taken" });
      expect(await step(link, "true")).to.equal("done");
    });

    it("ends on the node while the operator's machine is suspended, and is then taken again", async () => {
      const link = open("a", 3);
      expect(await link.lock()).to.deep.equal({ kind: "taken" });
      // This process sends no sign of life while it is blocked.
      expect(spawnSync("flock", ["-w", "60", join(root, "locks/node.lock"), "true"]).status).to.equal(0);
      expect(await step(link, "true")).to.equal("changed");
      expect(await link.lock()).to.deep.equal({ kind: "taken" });
    });

    it("is not taken if its steps could not check it [guard: run-lock-without-file]", async () => {
      mkdirSync(join(root, "locks/holder.a"), { recursive: true, mode: 0o700 });
      expect(await open("a").lock())
        .to.have.property("message")
        .that.contains("could not create a file");
      expect(isFree()).to.equal(true);
    });

    it("notices that the lock files were removed, and takes the lock again", async () => {
      const link = await openLocked("a");
      for (const name of readdirSync(join(root, "locks"))) rmSync(join(root, "locks", name));
      expect(await step(link, "true")).to.equal("changed");
      expect([await link.lock(), isFree()]).to.deep.equal([{ kind: "taken" }, false]);
    });
  });
}
