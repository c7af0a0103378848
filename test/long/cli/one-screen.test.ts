// Reads an outage as its user does: whether the cluster serves, the cause, what happens, and one next step, all on one screen.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { cfDeployment } from "../../../src/bosh/simulated/scenarios";
import { cutZonePower } from "../../../src/bosh/simulated/world";
import { renderAnswer } from "../../../src/reports/text/result-text";
import { practiceDirector, startMs } from "../../bosh/simulated/practice-director";
import { DirectorOperator } from "../../cli/director-operator";
import { expectOneScreen } from "../../one-screen";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const all = ["cp-0", "cp-1", "cp-2"];
const each = (nodes, fault) => nodes.map((node) => ({ ...fault, node }));
const ofMember = (kind, ...nodes) => nodes.map((node) => ({ kind: "member-fault", node, fault: { kind, node } }));
const typo = (pod) => ({ kind: "flag-unknown", fileName: `${pod}.yaml`, flag: "--leader-elec=true" });

function expectScreen(output) {
  expectWording(output);
  expectOneScreen(output);
}

describe("the diagnosis of one cause", function () {
  this.timeout(120_000);
  let site: SimulatedControlPlane;
  let healthy: Buffer;

  before(async () => {
    site = createSimulatedControlPlane("prod");
    const file = path.join(site.project.folder, "stacks/Pulumi.prod.yaml");
    const { config } = parse(fs.readFileSync(file, "utf8"));
    fs.writeFileSync(
      file,
      stringify({ config: { ...config, "quorate:etcd": etcdDeclaration().etcd, "quorate:certificates": {} } }),
    );
    await site.project.initStack("prod");
    await site.project.succeed("up", "--yes", "--skip-preview");
    healthy = fs.readFileSync(site.world);
  });
  afterEach(() => fs.writeFileSync(site.world, healthy));
  after(() => site?.project.remove());

  const outages = [
    ["a typo in every scheduler", each(all, typo("kube-scheduler")), "partial"],
    ["a typo in every API server", each(all, typo("kube-apiserver")), "down"],
    ["a full disk", ofMember("disk-full", "cp-1"), "up"],
    ["a wiped member", each(["cp-1"], { kind: "etcd-data-lost", state: "empty" }), "up"],
    ["a damaged member", ofMember("etcd-data-damaged", "cp-1"), "up"],
    ["two damaged members", ofMember("etcd-data-damaged", "cp-1", "cp-2"), "down"],
    [
      "expired certificates after a reboot",
      ["certificates-expired", "power-lost", "power-back"].flatMap((kind) => each(all, { kind })),
      "down",
    ],
    ["two machines without power", each(["cp-1", "cp-2"], { kind: "power-lost" }), "unknown"],
    ["no machine with power", each(all, { kind: "power-lost" }), "unknown"],
  ];
  const firstLines = {
    up: /^The cluster (serves|appears to serve)/m,
    partial: /^The cluster does not fully serve/m,
    down: /^The cluster does not serve/m,
    unknown: /^The cluster may not serve/m,
  };
  for (const [name, faults, health] of outages)
    it(`fits the screen for ${name}`, async () => {
      await site.inject(...faults);
      for (const command of ["doctor", "preview"]) {
        const { output } = await site.project.run(command);
        expectScreen(output);
        expect(output).to.match(firstLines[health]);
      }
    });

  it("keeps the rest for --details and for JSON", async () => {
    await site.inject(...ofMember("etcd-data-damaged", "cp-1", "cp-2"));
    const symptom = "container kube-apiserver has exited";
    expect((await site.project.run("preview")).output)
      .to.contain("--details shows")
      .and.not.contain(symptom);
    expect((await site.project.run("preview", "--details")).output).to.contain(symptom);
    const { findings, service } = JSON.parse((await site.project.run("preview", "--json")).output);
    expect(JSON.stringify(findings)).to.contain(symptom);
    expect(service.health).to.equal("down");
  });

  it("gives the report's first step once, with its command as code and its settings as a block", async () => {
    await site.inject(...ofMember("etcd-data-damaged", "cp-1", "cp-2"));
    await site.project.run("doctor", "--report", "report.html");
    const page = fs.readFileSync(path.join(site.project.folder, "report.html"), "utf8");
    expect(page.match(/<code>quorate restore --survivor cp-0<\/code>/g)).to.have.length(1);
    expect(page).to.match(/<pre [^>]*><code>[^<]*restore:\n +name: /);
  });

  it("ends a refused `up` and a refused restore with their one next step", async () => {
    await site.inject(...ofMember("etcd-data-damaged", "cp-1", "cp-2"));
    for (const command of ["up --yes", "restore --survivor cp-1 --yes"]) {
      const { output, exitCode } = await site.project.run(...command.split(" "));
      expect([exitCode, output.match(/next: |Do this first/g)?.length], output).to.deep.equal([3, 1]);
      expect(output.split("\n").slice(-3).join("\n")).to.contain("run `quorate restore --survivor cp-0`");
    }
  });

  it("folds only the steps of a restore that do the same, and gives no other advice above them", async () => {
    await site.inject(...ofMember("etcd-data-damaged", "cp-1", "cp-2"));
    const output = await site.project.succeed("restore", "--survivor", "cp-0", "--preview-only");
    expect(output).to.contain("restart kube-controller-manager").and.to.contain("restart kube-scheduler");
    expect(output).to.contain("more of this kind").and.not.to.contain("next: ");
  });

  it("prints the status once if `up` changes nothing", async () => {
    const output = await site.project.succeed("up", "--yes");
    expect(output.match(/ok {2}cp-0/g), output).to.have.length(1);
    expect(output).to.match(/nothing was changed\.\n$/);
  });
});

describe("the diagnosis of a Cloud Foundry", function () {
  this.timeout(300_000);
  let operator: DirectorOperator;
  beforeEach(() => {
    operator = new DirectorOperator();
  });
  afterEach(() => operator.close());

  const groups = { mysql: [1, 1, 1], router: [1, 1, 1], diego_cell: [4, 4, 4] };
  const outages = {
    "a zone without power": (world) => cutZonePower(world, "z2"),
    "a message bus that is down": (world) => Object.assign(world, { isBusDown: true }),
  };
  for (const [name, begin] of Object.entries(outages))
    it(`fits the screen for ${name}`, async () => {
      const size = { deployment: "cf", zones: ["z1", "z2", "z3"], groups, persistent: [] };
      const director = practiceDirector({ deployments: [cfDeployment(startMs, size)], hasHostKeys: false });
      await operator.connect(director);
      await operator.run("init", "site", "--deployment", "cf");
      await operator.run("stack", "init", "prod");
      await operator.run("up", "--yes", "--skip-preview");
      begin(director.world);
      for (const command of ["doctor", "preview"]) {
        const { out, err } = await operator.run(command);
        expectScreen(err + out);
      }
      const result = await operator.result("doctor");
      const copies = (items, copy) =>
        Array.from({ length: 30 }, (_, index) => items.map((item) => copy(item, index))).flat();
      const findings = result.findings.map((finding) => ({
        ...finding,
        explains: copies(finding.explains ?? [], (text, index) => `${index}${text}`),
      }));
      const nodes = copies(result.nodes, (node, index) => ({ ...node, name: `${index}${node.name}` }));
      expect(nodes).to.have.length.above(500);
      expect(renderAnswer({ ...result, nodes, findings }, { isBrief: true, width: 120 })).to.have.length.at.most(24);
    });
});
