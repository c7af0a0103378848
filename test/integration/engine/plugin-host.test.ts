import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { signalGroup } from "../../../src/engine/child-process";
import { runDeployment } from "../../../src/engine/deployment";
import { PluginHost } from "../../../src/engine/plugin/host";
import { createStack } from "../../../src/engine/stack";
import { RunDirectory } from "../../../src/stack/run-directory";
import { simulatedFleet } from "../../cli/simulated-fleet";

describe("quorate's plugin", () => {
  let root = "";
  const plugins = new PluginHost();
  before(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-plugin-host-"));
  });
  after(async () => {
    await plugins.close();
    rmSync(root, { recursive: true });
  });

  it("serves the next run with that run's options, is replaced if it has exited, and stops after an update", async () => {
    const project = simulatedFleet(root, ["a"], 1);
    const [preload, pids] = [join(root, "preload.js"), join(root, "pids")];
    const logPid = `require("node:fs").appendFileSync(${JSON.stringify(pids)}, process.pid + " ")`;
    writeFileSync(preload, `if (process.argv[1]?.endsWith("pulumi-resource-quorate")) ${logPid};`);
    const started = () => readFileSync(pids, "utf8").trim().split(" ").map(Number);
    const env = { ...process.env, ...project.env, NODE_OPTIONS: `--require ${preload}` };
    const location = { cwd: project.cwd, stack: "a", env };
    await createStack(location);
    /** Returns the phases that the plugin recorded in the run's own directory. */
    const run = async (kind: "preview" | "up") => {
      const directory = new RunDirectory();
      const options = { ...location, env: { ...env, ...directory.environment }, kind, plugins };
      const result = await runDeployment(
        { ...options, parallel: 8, refresh: undefined, continueOnError: true },
        () => undefined,
      );
      const entries = directory.read().flat();
      directory.remove();
      expect(result.succeeded).to.equal(true);
      return entries.flatMap((entry) => (entry.kind === "began" ? entry.phase : []));
    };
    await run("preview");
    signalGroup(started()[0] ?? Number.NaN, "SIGKILL");
    expect([await run("preview"), await run("up")]).to.deep.equal([["preview"], ["converge"]]);
    expect(started().map((pid) => signalGroup(pid, 0))).to.deep.equal([false, false]);
  });
});
