// Runs the engine's commands as a user calls them, but in this process and with test streams.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect } from "chai";
import { Command } from "commander";
import { register } from "../../../../src/cli/engine";
import { runResultSchema } from "../../../../src/reports/run-result";
import { DemoProject } from "../../../engine/fixture/demo-project";
import { expectWording } from "../../../wording";

interface CommandResult {
  readonly code: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

describe("engine commands", function () {
  this.timeout(120_000);
  let demo: DemoProject;
  const start = (program: string) => {
    demo = new DemoProject(program);
    return demo;
  };
  afterEach(() => demo.remove());

  /** Runs a command without a terminal. `input` is its stdin. */
  async function quorate(args: readonly string[], env: NodeJS.ProcessEnv = {}, input = ""): Promise<CommandResult> {
    let [code, stdout, stderr]: [number | undefined, string, string] = [undefined, "", ""];
    const program = new Command("quorate").exitOverride().configureOutput({ writeErr: (text) => (stderr += text) });
    register(program, {
      cwd: demo.root,
      env: { ...demo.env, ...env },
      stdin: Readable.from([input]),
      stdout: { write: (text) => (stdout += text) },
      stderr: { write: (text) => (stderr += text) },
      exit: (exitCode) => (code = exitCode),
      onInterrupt: () => () => undefined,
    });
    for (const command of program.commands) command.exitOverride();
    try {
      await program.parseAsync(args, { from: "user" });
    } catch (error) {
      code = (error as { exitCode?: number }).exitCode ?? 1;
    }
    return { code, stdout, stderr };
  }

  it("preview shows the exact field, exits 0, and 7 with --expect-no-changes", async () => {
    start(`new Thing("plane", { spec: { command: ["kube-scheduler", "--leader-elect=true"] } });`);
    await demo.run("up");
    writeFileSync(
      join(demo.live, "plane.json"),
      JSON.stringify({ spec: { command: ["kube-schedulerrrr", "--leader-elect=true"] } }),
    );
    const shown = await quorate(["preview", "-s", "prod", "--refresh"]);
    expect(shown.code).to.equal(0);
    expect(shown.stdout).to.include('      spec.command[0]: "kube-schedulerrrr" => "kube-scheduler"');
    expect(shown.stdout).to.not.include("--leader-elect");
    expectWording(shown.stdout.split("\n").filter((line) => line.includes("1 resource")));
    const detailed = await quorate(["preview", "-s", "prod", "--refresh", "--diff"]);
    expect(detailed.stdout).to.include('~ [0]: "kube-schedulerrrr" => "kube-scheduler"').and.include("~ 1 to update");
    const expecting = await quorate(["preview", "-s", "prod", "--refresh", "--expect-no-changes"]);
    expect(expecting.code).to.equal(7);
    expectWording(expecting.stderr);
  });

  it("suggests the closest name for a mistyped stack or config key", async () => {
    start("");
    await quorate(["config", "set", "region", "eu", "-s", "prod"]);
    for (const [command, meant] of [
      ["stack select prdo", "prod"],
      ["stack export -s prd", "prod"],
      ["config set region eu -s prd", "prod"],
      ["config get regoin -s prod", "region"],
      ["config rm regoin -s prod", "region"],
    ] as const)
      expect((await quorate(command.split(" "))).stderr, command).to.contain(`did you mean ${meant}?`);
  });

  it("preview --json prints one document that contains no secret", async () => {
    start(`new Thing("a", { password: pulumi.secret("hunter2hunter2") });`);
    const { code, stdout } = await quorate(["preview", "-s", "prod", "--json"], {}, "");
    expect(code).to.equal(0);
    const result = runResultSchema.parse(JSON.parse(stdout));
    expect(result.resources.map(({ name, operation }) => [name, operation])).to.deep.equal([["a", "create"]]);
    expect(stdout).to.not.include("hunter2hunter2");
  });

  it("up and destroy refuse without a terminal unless --yes is given", async () => {
    start(`new Thing("a", { spec: 1 });`);
    for (const command of ["up", "destroy", "refresh"]) {
      const { code, stderr } = await quorate([command, "-s", "prod"]);
      expect(code).to.equal(1);
      expect(stderr).to.include("--yes");
      expectWording(stderr);
    }
    expect(demo.takeCalls()).to.deep.equal([]);
    const { code, stdout } = await quorate(["up", "-s", "prod", "--yes"]);
    expect(code).to.equal(0);
    expectWording(stdout.split("\n").filter((line) => /prod|1 resource/.test(line)));
  });

  it("names the resource that failed and why, and exits 1", async () => {
    start(`new Thing("a", { failOn: "create" });`);
    const { code, stdout } = await quorate(["up", "-s", "prod", "--yes", "--skip-preview"]);
    expect(code).to.equal(1);
    expect(stdout).to.include("  demo:index:Thing a: error: node a refused: disk full");
    expectWording(stdout.split("\n").filter((line) => line.includes("disk full")));
  });

  it("output shows secrets only when asked to", async () => {
    start(`export const health = "ok"; export const token = pulumi.secret("s3cr3t");`);
    await demo.run("up");
    expect((await quorate(["stack", "output", "-s", "prod", "--json"])).stdout).to.equal(
      '{\n  "health": "ok",\n  "token": "[secret]"\n}\n',
    );
    expect((await quorate(["stack", "output", "token", "-s", "prod", "--show-secrets"])).stdout).to.equal("s3cr3t\n");
    const missing = await quorate(["stack", "output", "other", "-s", "prod"]);
    expect(missing).to.include({ code: 1 });
    expect(missing.stderr).to.include("other");
    expectWording(missing.stderr);
  });

  it("export and import round-trip a state, and import rejects the state of another stack", async () => {
    start(`new Thing("a", { spec: 1 });`);
    await demo.run("up");
    const before = readFileSync(demo.stateFile(), "utf8");
    const exported = await quorate(["stack", "export", "-s", "prod"]);
    await demo.run("destroy");
    const imported = await quorate(["stack", "import", "-s", "prod"], {}, exported.stdout);
    expectWording(imported.stdout);
    const resources = (text: string) =>
      (JSON.parse(text) as { checkpoint: { latest: { resources: unknown } } }).checkpoint.latest.resources;
    expect(resources(readFileSync(demo.stateFile(), "utf8"))).to.deep.equal(resources(before));
    const foreign = await quorate(
      ["stack", "import", "-s", "prod"],
      {},
      exported.stdout.replaceAll("pulumi:prod::", "pulumi:test::"),
    );
    expect(foreign.code).to.equal(1);
    expectWording(foreign.stderr);
  });

  it("init, select, ls, config and rm work together", async () => {
    start("");
    expect((await quorate(["stack", "init", "test"])).code).to.equal(0);
    expect((await quorate(["stack", "ls"])).stdout).to.equal("prod\ntest*\n");
    expect((await quorate(["stack", "select", "prod"])).code).to.equal(0);
    expect((await quorate(["stack", "ls", "--json"])).stdout).to.include('"name": "prod",\n    "current": true');
    expect((await quorate(["config", "set", "--secret", "token"], {}, "hunter2\n")).code).to.equal(0);
    expect((await quorate(["config", "get", "token"])).stdout).to.equal("hunter2\n");
    expect(readFileSync(join(demo.root, "Pulumi.prod.yaml"), "utf8")).to.not.include("hunter2");
    const stored = readFileSync(join(demo.root, "Pulumi.prod.yaml"), "utf8");
    const plain = await quorate(["config", "set", "token", "hunter3"]);
    expect(plain.code).to.equal(1);
    expectWording(plain.stderr);
    expect(readFileSync(join(demo.root, "Pulumi.prod.yaml"), "utf8")).to.equal(stored);
    expect((await quorate(["stack", "rm", "test", "--yes"])).code).to.equal(0);
    const removed = await quorate(["stack", "select", "test"]);
    expect(removed.stderr).to.include("prod");
    expectWording(removed.stderr);
  });

  it("config lists, reads and changes values, including nested ones, and hides secrets by default", async () => {
    start("");
    const config = async (...args: readonly string[]) => (await quorate(["config", ...args, "-s", "prod"])).stdout;
    await config("set", "--path", "quorate:nodes.cp-0.access.port", "2222");
    await config("set", "--path", 'quorate:nodes["cp-0"].names[0]', "first");
    await config("set", "--secret", "--path", "quorate:nodes.cp-0.password", "hunter2");
    await config("set", "region", "linz");
    expect(await config("get", "--path", "quorate:nodes.cp-0.names[0]")).to.equal("first\n");
    expect(await config("get", "--path", "quorate:nodes.cp-0.password")).to.equal("hunter2\n");
    const listed = await config();
    expect(listed)
      .to.match(/^KEY +VALUE\n/)
      .and.to.match(/^region +linz$/m);
    expect(listed).to.include('"password":"[secret]"').and.not.include("hunter2");
    expect(await config("ls", "--show-secrets")).to.include("hunter2");
    expect(JSON.parse(await config("--json"))).to.deep.include({
      "demo:region": { value: "linz", secret: false },
      "quorate:nodes": { secret: true },
    });
    await config("rm", "--path", "quorate:nodes.cp-0.password");
    expect(JSON.parse(await config("get", "quorate:nodes", "--json"))).to.deep.include({
      objectValue: { "cp-0": { access: { port: 2222 }, names: ["first"] } },
      secret: false,
    });
    const unprefixed = await quorate(["config", "set", "repairsOnly", "true", "-s", "prod"]);
    expect(unprefixed.stderr).to.include("quorate:repairsOnly");
    expectWording(unprefixed.stderr);
    expect((await quorate(["config", "set", "zone", "a", "-s", "prod"])).stderr).to.equal("");
    const again = await quorate(["config", "rm", "other", "-s", "prod"]);
    expect(again.code).to.equal(0);
    expect(again.stderr).to.include("other");
    expectWording(again.stderr);
  });

  it("cancel removes a lock and reports its holder", async () => {
    start("");
    const folder = join(demo.root, "state/.pulumi/locks/organization/demo/prod");
    mkdirSync(folder, { recursive: true });
    writeFileSync(
      join(folder, "x.json"),
      JSON.stringify({ pid: 1, username: "ann", hostname: "elsewhere", timestamp: "now" }),
    );
    const locked = await quorate(["up", "-s", "prod", "--yes", "--skip-preview"]);
    const { stdout } = await quorate(["cancel", "prod", "--yes"]);
    for (const text of [locked.stderr, stdout]) expect(text).to.include("ann@elsewhere (pid 1)");
    expectWording([locked.stderr, stdout, (await quorate(["cancel", "prod", "--yes"])).stdout]);
  });

  const mistakes: readonly { name: string; args: readonly string[]; env?: NodeJS.ProcessEnv; value: string }[] = [
    { name: "a stack that does not exist", args: ["preview", "-s", "nowhere"], value: "nowhere" },
    { name: "no stack", args: ["preview"], value: "--stack" },
    { name: "a hostile stack name", args: ["preview", "-s", "$(reboot)"], value: "$(reboot)" },
    {
      name: "no passphrase",
      args: ["preview", "-s", "prod"],
      env: { PULUMI_CONFIG_PASSPHRASE: undefined },
      value: "PULUMI_CONFIG_PASSPHRASE",
    },
    {
      name: "a wrong passphrase",
      args: ["preview", "-s", "prod"],
      env: { PULUMI_CONFIG_PASSPHRASE: "wrong" },
      value: "PULUMI_CONFIG_PASSPHRASE",
    },
    { name: "a bad --parallel", args: ["preview", "-s", "prod", "--parallel", "0"], value: "--parallel" },
    { name: "a bad --refresh", args: ["preview", "-s", "prod", "--refresh", "maybe"], value: "--refresh" },
    { name: "a bad config key", args: ["config", "set", "a b", "x", "-s", "prod"], value: "a b" },
    { name: "an invalid path", args: ["config", "set", "--path", "a[", "x", "-s", "prod"], value: "a[" },
    {
      name: "a path that starts with an index",
      args: ["config", "set", "--path", "[0]", "x", "-s", "prod"],
      value: "[0]",
    },
    {
      name: "a config key of a stack that does not exist",
      args: ["config", "set", "a", "x", "-s", "nowhere"],
      value: "nowhere",
    },
    { name: "an unknown directory", args: ["preview", "-C", "/nowhere"], value: "Pulumi.yaml" },
  ];
  for (const { name, args, env, value } of mistakes) {
    it(`reports one error for ${name} and changes nothing`, async () => {
      start("");
      const before = readFileSync(demo.stateFile(), "utf8");
      const { code, stderr } = await quorate(args, env);
      expect(code).to.equal(1);
      expect(stderr)
        .to.include(value)
        .and.not.match(/\n\s+at /);
      expectWording(stderr);
      expect(stderr.match(/^error:/gm)).to.have.length(1);
      expect(readFileSync(demo.stateFile(), "utf8")).to.equal(before);
      expect(demo.takeCalls()).to.deep.equal([]);
    });
  }

  it("refuses a state of an unknown version by name", async () => {
    start("");
    writeFileSync(demo.stateFile(), '{"version":7,"checkpoint":{}}');
    const { code, stderr } = await quorate(["preview", "-s", "prod"], { PATH: "" });
    expect(code).to.equal(1);
    expect(stderr).to.include("version 7");
    expectWording(stderr);
  });
});
