import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { localTransport } from "../../../src/adapters/local-node";
import { type PrivateDirectory, privateDirectory } from "../../../src/adapters/private-directory";
import { collectThrough } from "../../../src/adapters/script-run";
import { Frame } from "../../../src/adapters/session/frame";
import { SessionLink } from "../../../src/adapters/session/session-link";
import { awkward, collectStep, sumOf } from "../../adapters/transfer-contract";

function newFrame(isInteractive: boolean) {
  const frame = new Frame({ secondsMax: 60, sudo: "with-password", isInteractive });
  return { frame, marker: /[0-9a-f]{32}/.exec(frame.command)?.[0] ?? expect.fail() };
}

describe("a frame", () => {
  it("yields exactly the script's bytes, however the stream is split", () => {
    for (let size = 1; size < 160; size += 1) {
      const { frame, marker } = newFrame(false);
      const data = `\0\xff\n${marker}-end ${marker.slice(0, 3)}`;
      const stream = Buffer.from(`hello${marker}-begin0f ;${data}${marker}-end0fbye`, "latin1");
      let read = "";
      for (let at = 0; at < stream.length; at += size)
        read += frame.readOutput(stream.subarray(at, at + size)).toString("latin1");
      expect([read, frame.hasOutputEnded], `chunks of ${size}`).to.deep.equal([data, true]);
    }
  });

  it("does not hold back a reply whose last bytes look like the start of the marker", () => {
    const { frame, marker } = newFrame(true);
    const reply = `pong${marker.slice(0, 2)}`;
    expect(String(frame.readOutput(Buffer.from(`${marker}-begin ;${reply}`)))).to.equal(reply);
  });

  it("finds no marker and no prompt in its own command, which has nothing that fish or tcsh interpret", () => {
    const { frame } = newFrame(false);
    frame.readOutput(Buffer.from(frame.command));
    frame.readErrors(frame.command);
    expect([frame.hasBegun, frame.promptCount, frame.sudoCaller]).to.deep.equal([false, 0, undefined]);
    expect(frame.command).not.to.match(/[\\!\n]/);
  });
});

describe("a script behind a login", function () {
  this.timeout(60_000);
  let link: SessionLink;
  let directory: PrivateDirectory;
  beforeEach(() => {
    directory = privateDirectory();
  });
  afterEach(() => link.close().finally(directory.remove));

  /** Every channel after the session runs `login`, with the command in $0. */
  function open(login: string) {
    const command = (shell: string) => ({ file: "sh", args: ["-c", login, shell] });
    link = new SessionLink("cp-0", { ...localTransport(false), command }, { timeoutSeconds: 10 });
    const [from, into] = [join(directory.path, "from"), join(directory.path, "into")];
    writeFileSync(from, awkward);
    return { from, into };
  }

  it("keeps its own output, errors and exit code if the login prints before and after it", async () => {
    const { from, into } = open('printf hi; printf "sudo: hi" >&2; sh -c "$0"; printf bye; printf bye >&2');
    const run = await link.run("printf out; printf err >&2; exit 3", 30, {});
    expect(run).to.deep.include({ stdout: Buffer.from("out"), stderr: "err", exitCode: 3 });
    await collectThrough(link.run, collectStep("cp-0", from, sumOf(awkward)), { path: into });
    expect(sumOf(readFileSync(into))).to.equal(sumOf(awkward));
  });

  const cutOff = 'sh -c "$0" | { head -c 1000; cat >/dev/null; }';

  it("has no exit code if its output is cut off [guard: stream-cut-off]", async () => {
    open(cutOff);
    expect(await link.run("seq 1000", 30, {})).to.include({ exitCode: undefined });
  });

  it("keeps no archive that is cut off, although the node reports success [guard: download-cut-off]", async () => {
    const { from, into } = open(cutOff);
    const step = { kind: "collectPki", node: "cp-0", reason: "test", paths: [from], excluded: [] } as const;
    expect(await collectThrough(link.run, step, { path: into })).to.include({ kind: "interrupted" });
    expect(existsSync(into)).to.equal(false);
  });

  it("is stopped at its timeout", async () => {
    open('exec sh -c "$0"');
    expect(await link.run("sleep 60", 1, {})).to.include({ exitCode: 124 });
  });
});
