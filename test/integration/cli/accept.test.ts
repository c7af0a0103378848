// Consents as an operator gives them: with --accept, with the input `accept`, and at the prompts.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { PassThrough } from "node:stream";
import { expect } from "chai";
import { Command } from "commander";
import { acceptOption } from "../../../src/cli/options/accept";
import { runCommandLine } from "../../../src/cli/program";
import { advance, injectFault, openWorldFile } from "../../../src/simulator";
import { runInProcess } from "../../cli/in-process";
import { rewindAfterEach } from "../../cli/rewind";
import { simulatedFleet } from "../../cli/simulated-fleet";
import { TestContext } from "../../cli/test-context";
import { programOf } from "../../conformance/previews/cases";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { kubeadmDeclaration } from "../../simulator/worlds";

const upgraded = (node: string) => ({ kind: "owner-upgraded", node, kubernetes: "v1.33.4" }) as const;
const idsOf = (risks) => risks.map(({ id }) => id);
const openIds = ({ blockers }) => idsOf(blockers.flatMap(({ risks = [] }) => risks));
const unusedOf = ({ findings }) => findings.filter(({ kind }) => kind === "consent-unused");

/** Runs a command on a terminal. An answer is a line, or a function that returns one. After the last answer, the user presses ^D. */
async function onTerminal(cwd: string, env: NodeJS.ProcessEnv, args: string[], answers: unknown[]) {
  const stdin = Object.assign(new PassThrough(), { isTTY: true });
  const questions: string[] = [];
  let output = "";
  const write = async (text: string) => {
    output += text;
    if (!text.includes("[yes/no")) return;
    const answer = answers[questions.length];
    questions.push(text.includes("this risk") ? "risk" : "confirm");
    if (answer === undefined) stdin.end();
    else stdin.write(`${typeof answer === "function" ? await answer() : answer}\n`);
  };
  const streams = { stdin, stdout: { isTTY: true, columns: 400, write }, stderr: { write } };
  const context = Object.assign(new TestContext(), { cwd, env: { ...process.env, ...env, NO_COLOR: "1" }, ...streams });
  await runCommandLine(args, context, new Command().exitOverride());
  expect(questions.length, output).to.be.at.least(answers.length);
  return { exitCode: context.code, signal: null, output, questions };
}

describe("consents of a stack with several resources", function () {
  this.timeout(240_000);
  let site: SimulatedControlPlane;
  const inProject = (name) => path.join(site.project.folder, name);
  const json = async (code, ...args) => JSON.parse(expectExit(await site.project.run(...args, "--json"), code));
  const up = (answers, ...args) => onTerminal(site.project.folder, site.project.environment, ["up", ...args], answers);

  function declare(accept?: string[]) {
    const common = { node: "cp-1", access: { kind: "simulated", world: site.world }, accept };
    const pod = kubeadmDeclaration().nodes["cp-1"].staticPods["kube-controller-manager"];
    const more = `new quorate.StaticPod("manager", ${JSON.stringify({ ...common, pod })});
new quorate.NodeService("runtime", ${JSON.stringify({ ...common, service: "containerd" })});`;
    fs.writeFileSync(inProject("stacks/index.ts"), programOf(site.world, { more }));
  }

  before(async () => {
    site = createSimulatedControlPlane("prod");
    fs.rmSync(inProject("stacks/Pulumi.prod.yaml"));
    declare();
    await site.project.initStack("prod");
    await json(0, "up", "--yes");
  });
  rewindAfterEach(() => site.project);

  it("repeats --stack and --cwd in its advice if another stack is the current one", async () => {
    await site.inject(upgraded("cp-0"));
    await site.project.succeed("stack", "init", "staging");
    const location = ["--stack", "prod", "--cwd", "stacks"];
    const refused = await json(3, "up", "--yes", ...location);
    expect(refused.next.nextStep).to.contain(`quorate up --accept ${openIds(refused)[0]} ${location.join(" ")}`);
    expect((await json(0, "doctor", ...location)).findings.at(-1).nextStep).to.contain(location.join(" "));
    await site.project.succeed("stack", "select", "prod");
  });

  it("lists a risk that --accept names in the runbook, the result, the report and the history, but not in the state", async () => {
    await site.inject(upgraded("cp-0"));
    const [id] = openIds(await json(3, "up", "--yes"));
    expect(await site.project.succeed("runbook", "--accept", id))
      .to.contain("## Accepted risks")
      .and.contain(id);
    const result = await json(0, "up", "--yes", "--accept", id, "--report", "report.html");
    expect(result.accepted).to.have.length(1);
    expect(result.accepted[0]).to.include({ id, kind: "revert-setting", where: "cp-0", by: "accept" });
    expect(unusedOf(result)).to.be.empty;
    const [last, refused] = await json(0, "history");
    expect([last.accepted, refused.accepted]).to.deep.equal([result.accepted, undefined]);
    expect(await site.project.succeed("show", last.id)).to.contain(id);
    expect(fs.readFileSync(inProject("report.html"), "utf8")).to.contain(id);
    expect(await site.project.succeed("stack", "export")).not.to.contain(id);
  });

  it("accepts nothing with an ID that was left in the program, names the current ID, and still repairs", async () => {
    await site.inject(upgraded("cp-1"));
    const [id] = openIds(await json(3, "preview"));
    declare([id, "all"]);
    const first = await json(0, "up", "--yes");
    expect([idsOf(first.accepted), unusedOf(first).map(({ variant }) => variant)]).to.deep.equal([[id], ["all"]]);
    await site.inject(upgraded("cp-1"), { kind: "service-stopped", node: "cp-2", service: "kubelet" });
    const later = await json(3, "up", "--yes");
    expect(later).not.to.have.property("accepted");
    expect(later.steps.map(({ where }) => where)).to.deep.equal(["cp-2"]);
    expect(unusedOf(later)[0].nextStep).to.contain(`the current ID is ${openIds(later)[0]}`);
  });

  it("asks about each risk, and takes only those that get a yes [guard: risk-declined]", async () => {
    await site.inject(upgraded("cp-0"), upgraded("cp-1"));
    expect(await up(["", "no"])).to.deep.include({ exitCode: 3, questions: ["risk", "risk"] });
    expect(await up([])).to.deep.include({ exitCode: 3, questions: ["risk"] });
    expect(await up([], "--yes")).to.deep.include({ exitCode: 3, questions: [] });
    const partly = await up(["yes", "no", "yes"]);
    expect(partly.questions).to.deep.equal(["risk", "risk", "confirm"]);
    expect(expectExit(partly, 3)).to.match(/this risk.*Accepted risks:.*Plan, .*perform this update/s);
    expect((await json(3, "preview")).blockers.map(({ where }) => where)).to.deep.equal(["cp-1"]);
  });

  it("undoes an upgrade only with a consent", async () => {
    await site.inject({ kind: "images-pulled", node: "cp-0", images: ["registry.k8s.io/kube-scheduler:v1.33.4"] });
    const program = inProject("stacks/index.ts");
    fs.writeFileSync(program, fs.readFileSync(program, "utf8").replace("scheduler:v1.33.0", "scheduler:v1.33.4"));
    await json(0, "up", "--yes");
    const [run] = await json(0, "history");
    const refused = await json(3, "undo", run.id, "--yes");
    const [id] = openIds(refused);
    expect(refused.blockers[0].nextStep).to.contain(`\`quorate undo\` command with \`--accept ${id}\``);
    expect(idsOf((await json(0, "undo", run.id, "--yes", "--accept", id)).accepted)).to.deep.equal([id]);
    expect(idsOf((await json(0, "history"))[0].accepted)).to.deep.equal([id]);
  });

  it("asks about a risk that appears only during the update", async () => {
    await site.inject({ kind: "service-stopped", node: "cp-2", service: "kubelet" });
    const end = await up([() => site.inject(upgraded("cp-0")).then(() => "yes"), "yes", "yes"]);
    expectExit(end, 0);
    expect(end.questions).to.deep.equal(["confirm", "risk", "confirm"]);
  });
});

describe("consents in a fleet", function () {
  this.timeout(240_000);

  it("applies a consent to one cluster only [guard: fleet-accept-one-cluster]", async () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-accept-"));
    try {
      const { cwd, env, worldOf } = simulatedFleet(folder, ["a", "b"], 1);
      const fleet = (...args) => runInProcess(cwd, env, ["fleet", ...args]);
      expectExit(await fleet("init"), 0);
      for (const name of ["a", "b"])
        await openWorldFile(worldOf(name)).change((world) => ({
          world: advance(injectFault(world, upgraded("cp-0")), 120),
          result: undefined,
        }));
      const ids = openIds(JSON.parse(expectExit(await fleet("preview", "b", "--json"), 3)));
      const flags = ids.flatMap((id) => ["--accept", id]);
      expect(expectExit(await fleet("up", "--yes", ...flags), 1)).to.contain("--accept applies to one cluster");
      const answers = [...ids.map(() => "yes"), ...ids.map(() => "no"), "yes"];
      expect(expectExit(await onTerminal(cwd, env, ["fleet", "up"], answers), 3)).to.contain(
        "needs attention: b; ran steps in a.",
      );
      const result = JSON.parse(expectExit(await fleet("up", "b", "--yes", "--json", ...flags), 0));
      expect(idsOf(result.accepted)).to.have.members(ids);
    } finally {
      fs.rmSync(folder, { recursive: true });
    }
  });
});

describe("a malformed --accept", () => {
  for (const [id, message] of [
    ["last-copy", "a kind and 10 hex digits"],
    ["constructor-0a1b2c3d4e", "no kind of risk named constructor"],
  ])
    it(`stops the command: ${id}`, () => {
      const command = new Command()
        .exitOverride()
        .configureOutput({ writeErr: () => undefined })
        .addOption(acceptOption());
      expect(() => command.parse(["--accept", id], { from: "user" })).to.throw(message);
    });
});
