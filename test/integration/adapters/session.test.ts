import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { localTransport } from "../../../src/adapters/local-node";
import type { SectionsRequest } from "../../../src/adapters/node-shell";
import { SessionLink } from "../../../src/adapters/session/session-link";
import { renderSessionStart, SentTexts } from "../../../src/control-plane/probe/session-script";
import { renderTemplate } from "../../../src/core/template";

const section = (name: string, text: string, deadlineSeconds = 30) => ({ name, text, deadlineSeconds });

describe("SentTexts", () => {
  it("sends a function that two sections share once, and a known section not at all", () => {
    const shared = "shared() {\n  echo library\n}\n";
    const sections = [section("a", `${shared}echo first`), section("b", `echo second\n${shared}`)];
    const texts = new SentTexts();
    expect(
      texts
        .sectionCommands({ sections })
        .join("\n")
        .match(/library/g),
    ).to.have.length(1);
    expect(texts.sectionCommands({ sections }).join("\n")).not.to.match(/echo/);
  });
});

for (const shell of ["dash", "bash"]) {
  describe(`a session in ${shell}`, () => {
    let root: string;
    let link: SessionLink;

    beforeEach(() => {
      root = mkdtempSync(join(tmpdir(), "quorate-session-test-"));
      const command = (text: string) => ({
        file: shell,
        args: ["-c", text.replaceAll(" sh -", ` ${shell} -`)],
        environment: { PATH: `${root}:${process.env.PATH}` },
      });
      link = new SessionLink(
        "cp-0",
        { ...localTransport(false), connect: (text, _seconds, start) => start(command(text)).reply },
        { timeoutSeconds: 10 },
      );
    });

    afterEach(async () => {
      await link.close();
      rmSync(root, { recursive: true });
    });

    async function ask(request: Omit<SectionsRequest, "timeoutSeconds">) {
      const answer = await link.runSections({ ...request, timeoutSeconds: 10 });
      return "kind" in answer ? expect.fail(answer.message) : answer;
    }

    const run = async (text: string) => (await ask({ sections: [section("a", text)] })).sections.get("a");

    it("ends at a heartbeat without writing, if something else has taken the place of its directory [guard: renew-replaced-session-directory]", () => {
      const input = `${renderSessionStart()}\nrm -r "$work"\nln -s ${root} "$work"\necho "$work"\nrenew 60\n`;
      const { status, stdout } = spawnSync(shell, ["-s"], { input, encoding: "utf8" });
      rmSync(stdout.trim(), { force: true });
      expect([status, readdirSync(root)]).to.deep.equal([73, []]);
    });

    it("returns each request's own output, errors and exit code", async () => {
      expect(await run("printf 'it'\\''s\t\\377'; echo oops >&2; exit 3")).to.deep.equal({
        kind: "ended",
        stdout: "it's\tÿ",
        stderr: "oops\n",
        exitCode: 3,
      });
      expect(await run("cat")).to.deep.equal({ kind: "ended", stdout: "", stderr: "", exitCode: 0 });
    });

    it("loses a section with too much output, and keeps the end of long errors", async () => {
      const { sections } = await ask({
        sections: [section("a", "head -c 16000001 /dev/zero"), section("b", "seq 10000 >&2")],
      });
      expect(sections.get("a")).to.include({ kind: "lost" });
      expect(sections.get("b"))
        .to.have.property("stderr")
        .with.length(4000)
        .that.matches(/\n10000\n$/);
    });

    it("does not mix the late output of a killed section into the next request", async () => {
      const late = `until [ -e ${root}/go ]; do sleep 0.05; done; echo late; touch ${root}/written`;
      const { sections } = await ask({
        sections: [section("a", `timeout 30 sh -c '${late}'; :`, 2), section("b", "echo b")],
      });
      expect([sections.get("a")?.isTimedOut, sections.get("b")?.kind]).to.deep.equal([true, "ended"]);
      expect(await run(`touch ${root}/go; until [ -e ${root}/written ]; do sleep 0.05; done`)).to.include({
        stdout: "",
      });
    });

    it("stops using a directory of PATH as soon as another user can write to it", async () => {
      writeFileSync(join(root, "planted"), "#!/bin/sh\n", { mode: 0o755 });
      expect(await run("planted")).to.include({ exitCode: 0 });
      chmodSync(root, 0o777);
      expect(await run("planted")).to.include({ exitCode: 127 });
      expect(await link.run("planted", 30)).to.include({ exitCode: 127 });
      chmodSync(root, 0o700);
      expect(await link.run("planted", 30)).to.include({ exitCode: 0 });
    });

    it("checks a program once, and again as soon as another user can write to it [guard: program-writable-by-others]", async () => {
      writeFileSync(join(root, "planted"), "#!/bin/sh\n", { mode: 0o755 });
      const library = renderTemplate("core/parts/programs", {});
      expect(await run(`${library}find_program planted`)).to.include({ exitCode: 0 });
      expect(await run(`${library}writers_of() { echo asked; }\nfind_program planted`)).to.include({ exitCode: 0 });
      chmodSync(join(root, "planted"), 0o777);
      expect(await run(`${library}find_program planted`)).to.include({ exitCode: 1 });
    });

    it("runs the first script to its end before the others start, and stops it at its deadline", async () => {
      const first = section("first", `echo ignored >&2; echo done | tee ${root}/mark; exit 3`);
      const { sections } = await ask({ first, sections: [section("a", `cat ${root}/mark`)] });
      expect([...sections.values()]).to.deep.equal([
        { kind: "ended", stdout: "done\n", stderr: "", exitCode: 3 },
        { kind: "ended", stdout: "done\n", stderr: "", exitCode: 0 },
      ]);
      const hung = await ask({ first: section("first", "sleep 60", 1), sections: [section("a", "true")] });
      expect([...hung.sections.values()].map(({ isTimedOut }) => isTimedOut)).to.deep.equal([true, undefined]);
    });

    it("drops only the unsafe directories from PATH", () => {
      for (const name of ["a", "b", "c"]) mkdirSync(join(root, name));
      chmodSync(join(root, "b"), 0o1777);
      const input = `PATH=${root}/a:${root}/b:${root}/c:/bin\n${renderTemplate("core/parts/path", {})}echo "$PATH"`;
      expect(spawnSync(shell, ["-s"], { input, encoding: "utf8" }).stdout).to.contain(`${root}/a:${root}/c:/bin:`);
    });

    it("does not reconnect for a probe that is running when it is closed", async () => {
      await ask({ sections: [] });
      const running = link.runSections({ sections: [section("a", "true")], timeoutSeconds: 10 });
      await link.close();
      expect(await running).to.include({ kind: "unreachable" });
    });

    it("stays open after a step that timed out or was killed", async () => {
      const { connection } = await ask({ sections: [] });
      expect(await link.run("echo why >&2; exec sleep 60", 1)).to.include({ exitCode: 124, stderr: "why\n" });
      expect(await link.run("kill -9 0", 600)).to.include({ exitCode: undefined });
      expect(await ask({ sections: [] })).to.include({ connection });
    });
  });
}
