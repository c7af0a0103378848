import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { commandProvider } from "../../../src/engine/command-provider";
import type { EngineEvent } from "../../../src/engine/events";
import { SecretValue } from "../../../src/engine/property-value";
import { isProcessRunning, until } from "../../engine/fixture/cli-process";
import { expectWording } from "../../wording";

const urn = "urn:pulumi:prod::demo::command:local:Command::check";

async function rejection(work: Promise<unknown>): Promise<string> {
  try {
    await work;
  } catch (error) {
    return (error as Error).message;
  }
  return "";
}

describe("commandProvider", () => {
  const events: EngineEvent[] = [];
  const provider = commandProvider((event) => events.push(event));
  const create = (inputs: Record<string, never> | object, preview = false) =>
    provider.create({ urn, inputs: inputs as never, timeoutSeconds: 0, preview });
  beforeEach(() => events.splice(0));

  it("runs create with stdin and environment, and returns its output", async () => {
    const { id, outputs } = await create({
      create: 'read -r line; echo "$line for $WHO"; echo warn >&2',
      stdin: "hello\n",
      environment: { WHO: new SecretValue("ops") },
    });
    expect(id).to.match(/^check/);
    expect(outputs).to.include({ stdout: "hello for ops", stderr: "warn" });
  });

  it("runs nothing in a preview", async () => {
    const { outputs } = await create({ create: "exit 1" }, true);
    expect(outputs).to.not.have.property("stdout");
  });

  it("fails with the exit status and the command's output", async () => {
    expect(await rejection(create({ create: "echo broken >&2; exit 3" }))).to.equal("exit status 3: broken");
    expect(await rejection(create({ create: "x", interpreter: ["/no/such/shell"] }))).to.include("/no/such/shell");
  });

  it("runs update with the previous output in its environment, or create when there is no update", async () => {
    const call = { urn, id: "x", oldInputs: {}, ignoreChanges: [], timeoutSeconds: 0, preview: false };
    const oldOutputs = { stdout: "before" };
    const updated = await provider.update({
      ...call,
      oldOutputs,
      newInputs: { create: "exit 1", update: "echo $PULUMI_COMMAND_STDOUT" },
    });
    expect(updated.outputs).to.include({ stdout: "before" });
    const again = await provider.update({ ...call, oldOutputs, newInputs: { create: "echo again" } });
    expect(again.outputs).to.include({ stdout: "again" });
  });

  it("runs delete, and nothing when there is none", async () => {
    const call = { urn, id: "x", outputs: {}, timeoutSeconds: 0 };
    await provider.delete({ ...call, inputs: { create: "exit 1" } });
    expect(await rejection(provider.delete({ ...call, inputs: { delete: "exit 4" } }))).to.include("exit status 4");
  });

  it("requests a replacement when a trigger changes, and an update for any other change", async () => {
    const diff = (oldInputs: object, newInputs: object) =>
      provider.diff({
        urn,
        id: "x",
        oldInputs: oldInputs as never,
        oldOutputs: {},
        newInputs: newInputs as never,
        ignoreChanges: [],
      });
    expect(await diff({ triggers: [1] }, { triggers: [2] })).to.deep.include({
      changes: "some",
      replaceKeys: ["triggers"],
    });
    expect(await diff({ create: "a" }, { create: "b" })).to.deep.include({ changes: "some", replaceKeys: [] });
    expect((await diff({ create: "a" }, { create: "a" })).changes).to.equal("none");
  });

  it("logs the output unless logging is off", async () => {
    await create({ create: "echo seen" });
    expect(events.map((event) => (event.kind === "message" ? event.text : ""))).to.deep.equal(["seen\n"]);
    events.splice(0);
    await create({ create: "echo unseen", logging: "none" });
    expect(events).to.deep.equal([]);
  });

  it("reports invalid inputs with the expected type, and rejects assets by name", async () => {
    const check = (newInputs: object, type = urn) =>
      provider.check({ urn: type, oldInputs: undefined, newInputs: newInputs as never, randomSeed: new Uint8Array() });
    const { failures } = await check({ create: 1, environment: { A: 1 }, logging: "loud" });
    expect(failures.map(({ reason }) => reason)).to.have.length(3);
    expect(failures.map(({ reason }) => reason).join()).to.include("create");
    expect(await rejection(check({ assetPaths: ["x"] }))).to.include("assetPaths");
    expectWording(failures.map(({ reason }) => reason));
    expect(await rejection(check({}, "urn:pulumi:prod::demo::command:remote:Command::x"))).to.include(
      "command:remote:Command",
    );
  });

  it("stops a command that exceeds its timeout", async function () {
    this.timeout(10_000);
    const work = provider.create({ urn, inputs: { create: "exec sleep 60" }, timeoutSeconds: 0.1, preview: false });
    expectWording(await rejection(work));
  });

  it("stops a command and its children when the run is cancelled", async function () {
    this.timeout(30_000);
    const folder = mkdtempSync(join(tmpdir(), "quorate-command-"));
    try {
      const pids = () => (existsSync(join(folder, "pids")) ? readFileSync(join(folder, "pids"), "utf8") : "");
      // A child that outlives its parent's signal, a child that exits on ^C, and a shell that waits for both.
      const script = `sleep 300 & echo $! >> pids; (trap '' INT; sleep 301 & echo $! >> pids; wait) & echo $! >> pids; wait`;
      const work = rejection(create({ create: script, dir: folder }));
      while (pids().trim().split("\n").length < 3) await new Promise((resolve) => setImmediate(resolve));
      await provider.cancel();
      expectWording(await work);
      // The children have closed their pipes, and exit shortly afterwards.
      await until(() => !pids().trim().split("\n").map(Number).some(isProcessRunning));
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
