// Runs every command once. The tests share one project with three simulated nodes, and each starts where the one before it ended.

import * as fs from "node:fs";
import * as path from "node:path";
import { mock } from "node:test";
import { expect } from "chai";
import { Command } from "commander";
import { parse, stringify } from "yaml";
import { cfDeployment, cfDeploymentName } from "../../src/bosh/simulated/scenarios";
import { commandGroups } from "../../src/cli/command-groups";
import { advance, createWorldFile, type Fault, injectFault, openWorldFile } from "../../src/simulator";
import { practiceDirector, startMs } from "../bosh/simulated/practice-director";
import { BackedUpProject } from "../cli/backup/backed-up-project";
import { DirectorOperator } from "../cli/director-operator";
import { TestContext } from "../cli/test-context";
import { recordedMember, writeMember } from "../etcd-data/salvage/crashed-member";
import { coreEntry } from "../objects/stored-objects";
import { expectExit } from "../real/lab/project";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../simulator/worlds";

/** Returns the full name of every command that has no subcommands. */
function commandsOf(parent: Command): readonly string[] {
  return parent.commands.flatMap((command) =>
    command.commands.length === 0 ? command.name() : commandsOf(command).map((name) => `${command.name()} ${name}`),
  );
}

describe("quorate", function () {
  this.timeout(240_000);
  let project: BackedUpProject;
  const at = (name: string) => path.join(project.folder, name);
  const tested: string[] = [];

  /** Runs the command with more words, expects the exit code, and returns the output. */
  type Run = (words?: string, exitCode?: number) => Promise<string>;

  function smoke(command: string, outcome: string, test: (run: Run) => Promise<unknown>): void {
    tested.push(command);
    it(`${command} ${outcome}`, async () => {
      // A few commands print to the process's own output.
      const write = mock.method(process.stdout, "write", () => true);
      const printed = () => write.mock.calls.map((call) => call.arguments[0]).join("");
      const run: Run = async (words = "", exitCode = 0) =>
        expectExit(await project.run(...`${command} ${words}`.trim().split(" ")), exitCode) + printed();
      await test(run).finally(() => write.mock.restore());
    });
  }

  const shows = (words: string, text: RegExp, exitCode?: number) => async (run: Run) =>
    expect(await run(words, exitCode)).to.match(text);
  const stackFile = () => fs.readFileSync(at("stacks/Pulumi.prod.yaml"), "utf8");
  const inject = (...faults: readonly Fault[]) =>
    openWorldFile(at("world.json")).change((world) => ({
      world: advance(faults.reduce(injectFault, world), 120),
      result: undefined,
    }));

  before(async () => {
    project = await BackedUpProject.create();
    createWorldFile(at("world.json"), kubeadmWorld(3));
    fs.cpSync(path.join(__dirname, "../../stacks/demo"), at("stacks/demo"), { recursive: true });
    const access = { kind: "simulated", world: at("world.json") };
    const nodes = [0, 1, 2].map((index) => [`cp-${index}`, { access, values: { address: `10.0.0.1${index + 1}` } }]);
    const stack = parse(stackFile());
    Object.assign(stack.config, {
      "quorate:manifests": "demo/manifests",
      "quorate:nodes": Object.fromEntries(nodes),
      "quorate:etcd": { ...etcdDeclaration().etcd, storedSnapshots: at("snapshots") },
    });
    fs.writeFileSync(at("stacks/Pulumi.prod.yaml"), stringify(stack));
    fs.writeFileSync(at("stacks/fleet.yaml"), "clusters:\n  prod:\n");
  });
  after(() => project.remove());

  it("has a smoke test for every command", () => {
    const program = new Command();
    for (const { load } of commandGroups) load()(program, new TestContext());
    expect(tested).to.have.members(commandsOf(program));
  });

  smoke("stack init", "creates a stack", shows("spare", /Created stack 'spare'/));
  smoke("stack select", "accepts a stack", (run) => run("prod"));
  smoke("stack ls", "marks the selected stack", shows("", /^prod\*/m));
  smoke("__complete", "lists the stacks for a shell", shows("stack", /^spare$/m));
  smoke("stack rm", "removes an empty stack", shows("spare --yes", /spare/));
  smoke("config set", "writes a value", async (run) => {
    await run("owner team-a");
    expect(stackFile()).to.contain("team-a");
  });
  smoke("config get", "prints it", shows("owner", /^team-a$/m));
  smoke("config ls", "lists it", shows("", /owner +team-a/));
  smoke("config rm", "removes it", async (run) => {
    await run("owner");
    expect(stackFile()).not.to.contain("team-a");
  });

  smoke("doctor", "finds a misspelled scheduler", async (run) => {
    await inject(misspeltScheduler("cp-0"));
    expect(await run("--stack prod", 2)).to.contain("kube-schedulerrrr");
  });
  smoke("preview", "shows the field", shows("", /"kube-schedulerrrr" => "kube-scheduler"/));
  smoke("runbook", "prints the repair as commands", shows("", /kube-scheduler\.yaml/));
  smoke("up", "repairs the node", shows("--yes --skip-preview", /repaired .*cp-0/));
  let runId = "";
  smoke("history", "lists that run", async (run) => {
    runId = /^(\d+T\d+Z) +up /m.exec(await run())?.[1] ?? expect.fail("no run");
  });
  smoke("show", "prints its report", async (run) => expect(await run(runId)).to.match(/repaired .*cp-0/));
  smoke("undo", "shows the manifest that it would put back", async (run) =>
    expect(await run(`${runId} --preview-only`)).to.contain("kube-schedulerrrr"),
  );
  smoke("watch", "writes the metrics of a check", async (run) => {
    await run("--once --metrics watch.prom");
    expect(fs.readFileSync(at("watch.prom"), "utf8")).to.match(/^quorate_/m);
  });
  smoke("refresh", "reads the nodes", shows("--yes", /All 3 nodes are in sync/));
  smoke("restore", "regains quorum from a survivor", async (run) => {
    for (const node of ["cp-0", "cp-2"])
      await inject({ kind: "member-fault", node, fault: { kind: "etcd-data-damaged", node } });
    expect(await run("--survivor cp-1 --yes")).to.contain("regained quorum");
  });

  smoke("fleet init", "keeps a stack that exists", shows("", /prod/));
  smoke("fleet doctor", "checks each cluster", shows("", /prod/));
  smoke("fleet preview", "finds no changes", shows("--expect-no-changes", /prod/));
  smoke("fleet up", "visits each cluster", shows("--yes", /prod/));

  smoke("backup list", "lists the stored backups", async (run) => {
    const files = { "/etc/kubernetes/pki/sa.key": "key" };
    await project.store(1, project.snapshotOf("old.db", [coreEntry("pods", "Pod", "shop/web")]), files);
    await project.store(2, project.snapshotOf("new.db", [coreEntry("pods", "Pod", "shop/db")]), files);
    expect(await run()).to.contain("20260301T120000Z");
  });
  smoke("backup verify", "reads the newest backup", shows("--identity key.txt", /The backup is intact/));
  smoke("backup diff", "names a deleted object", shows("./old.db ./new.db", /web/));
  smoke("backup schedule", "prints a timer", shows("", /OnCalendar=/));
  smoke("salvage", "writes a snapshot from a member's files", async (run) => {
    writeMember(at("member-copy"), recordedMember(), {});
    await run("member-copy --output salvaged.db");
    expect(fs.statSync(at("salvaged.db")).size).to.be.above(0);
  });

  // These need a real etcd or sshd. The tests in test/real run them to the end.
  smoke("backup create", "refuses simulated nodes", shows("", /simulated/, 1));
  smoke("backup stream", "refuses simulated nodes", shows("", /simulated/, 1));
  smoke("undelete", "refuses simulated nodes", shows("--namespace shop --preview-only", /simulated/, 1));
  smoke("trust", "refuses a key without a fingerprint", shows("cp-0.invalid --yes", /requires --fingerprint/, 1));

  smoke("stack output", "prints the outputs", shows("--json", /^\{/));
  smoke("stack export", "writes the state", async (run) => {
    await run("--file state.json");
    expect(JSON.parse(fs.readFileSync(at("state.json"), "utf8")).deployment.resources).not.to.be.empty;
  });
  smoke("stack import", "reads it back", shows("--file state.json", /import/i));
  smoke("cancel", "finds no run to cancel", shows("prod --yes", /prod/));
  smoke("destroy", "empties the state", shows("--yes", /Removed 1 resource/));

  smoke("add-node", "declares a node", async (run) => {
    await run("cp-3=10.0.0.14");
    expect(stackFile()).to.contain("https://10.0.0.14:2380");
  });
  smoke("readdress", "changes its address", async (run) => {
    await run("cp-3=10.0.0.24");
    expect(stackFile()).to.contain("https://10.0.0.24:2380");
  });
  smoke("retire", "retires a node", async (run) => {
    await run("cp-2");
    expect(stackFile()).to.match(/retired/);
  });

  smoke("inventory", "writes a recovery for kubespray", async (run) => {
    const hosts = "cp1 ip=10.0.0.1\ncp2 ip=10.0.0.2\ncp3 ip=10.0.0.3\n";
    fs.mkdirSync(at("site"));
    fs.writeFileSync(at("site/hosts.ini"), `[kube_control_plane]\n${hosts}[etcd]\ncp1\ncp2\ncp3\n`);
    const broken = "--broken-etcd cp2 --broken-control-plane cp2";
    await run(`-i ${at("site/hosts.ini")} ${broken} --kubespray-version v2.28.1 -o ${at("recovery")}`);
    expect(fs.readdirSync(at("recovery"))).to.include("recover.sh");
  });
  smoke("rehearse", "passes a scenario", shows("pks-lost-etcd-data --cases 3", /passed/));
  smoke("drill", "lists the drills", shows("list", /zone-outage/));
  smoke("explain", "explains a code", shows("etcd-quorum-lost", /restore/));
  smoke("completion", "prints a script", shows("bash", /^complete /m));

  smoke("demo", "repairs a node, with the compiled command", async () => {
    expect(expectExit(await project.start(["demo"]).ended, 0)).to.contain("ok: the repair caused no damage");
  });

  describe("with a simulated BOSH director", () => {
    let operator: DirectorOperator;
    before(async () => {
      operator = new DirectorOperator();
      await operator.connect(practiceDirector({ deployments: [cfDeployment(startMs)], hasHostKeys: false }));
    });
    after(() => operator.close());

    async function succeed(...words: readonly string[]): Promise<void> {
      const { code, out, err } = await operator.run(...words);
      expect(code, out + err).to.equal(0);
    }

    smoke("init", "writes a project", async () => {
      await succeed("init", "site", "--deployment", cfDeploymentName);
      expect(operator.config()).to.include({ "quorate:deployment": cfDeploymentName });
    });
    smoke("capture", "declares the deployment again", async () => {
      fs.rmSync(operator.stackFile);
      await succeed("capture", "--cwd", operator.site, "--stack", "prod", "--deployment", cfDeploymentName);
      expect(operator.config()).to.include({ "quorate:deployment": cfDeploymentName });
    });
    smoke("link", "links the package into the project", async () => {
      fs.rmSync(path.join(operator.site, "node_modules"), { recursive: true });
      await succeed("link");
      expect(fs.readdirSync(path.join(operator.site, "node_modules"))).to.include("quorate");
    });
  });
});
