// Runs `init`, `capture` and `doctor` on a Cloud Foundry, against a simulated director.

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { PassThrough } from "node:stream";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import type { DiscoveredSettings } from "../../../src/bosh/foundation";
import { askForUnknown } from "../../../src/cli/capture/foundation-questions";
import { prepareCapture } from "../../../src/cli/capture/prepare";
import { verboseVariable } from "../../../src/core/verbose";
import type { RunResult } from "../../../src/reports/run-result";
import { openDirector } from "../../../src/runs/open/director";
import { credential, directorWith, renamed } from "../../bosh/foundation-fixtures";
import { DirectorOperator } from "../../cli/director-operator";
import { TestContext } from "../../cli/test-context";
import { expectRejection, expectWording } from "../../wording";

const zones = ["z1", "z2", "z3"];
const withGalera = { ...renamed, sql: { counts: [2, 1], jobs: ["pxc-mysql"] } };
const rules = ({ findings }: RunResult, wanted: string) =>
  findings.filter(({ kind }) => kind === wanted).map(({ about }) => about);

describe("the availability rules of a Cloud Foundry", function () {
  this.timeout(300_000);
  let operator: DirectorOperator;

  const succeed = async (...words: readonly string[]) => {
    const { code, out, err } = await operator.run(...words);
    expect(code, out + err).to.equal(0);
    return out + err;
  };
  const init = (...more: readonly string[]) => succeed("init", "site", "--deployment", "cf", ...more);
  const declare = (settings: object) => {
    const file = parse(fs.readFileSync(operator.stackFile, "utf8"));
    fs.writeFileSync(operator.stackFile, stringify({ ...file, config: { ...file.config, ...settings } }));
  };
  const answering = (status: number, body: string) => ({
    faultFor: (_method: string, url: string) =>
      /^\/deployments\/cf$|type=cloud/.test(url)
        ? ({ kind: "status", status, body, isProcessed: false } as const)
        : undefined,
  });

  // The project that init writes uses dist/, which the command builds if it is out of date.
  before(() => void execFileSync(process.execPath, [path.resolve(__dirname, "../../../bin/quorate.js"), "--version"]));
  beforeEach(() => {
    operator = new DirectorOperator();
  });
  afterEach(() => operator.close());

  it("run in init, up and doctor with nothing written by hand, and no credential is printed or stored", async () => {
    await operator.connect(directorWith(withGalera));
    const logged: string[] = [];
    const { write } = process.stderr;
    process.env[verboseVariable] = "1";
    process.stderr.write = (text) => logged.push(String(text)) > 0;
    const outputs: string[] = [];
    try {
      outputs.push(await init());
      await succeed("stack", "init", "prod");
      outputs.push(await succeed("doctor", "-s", "prod", "--bundle", "b.tgz", "--report", "r.html"));
    } finally {
      process.stderr.write = write;
      delete process.env[verboseVariable];
    }
    outputs.push(await succeed("up", "-s", "prod", "--yes"));
    outputs.push(execFileSync("tar", ["-xzOf", path.join(operator.site, "b.tgz")], { encoding: "utf8" }));
    for (const output of outputs)
      expect(output).to.contain("quorum-spread: ").and.to.contain("external-load-balancer: not checked");
    expect(operator.config()).to.deep.include({
      "quorate:quorumGroups": ["sql"],
      "quorate:foundation": { discover: true, zones, blobstore: { kind: "external" }, hasExternalDatabase: false },
    });
    const files = execFileSync("find", [operator.home, "-type", "f"], { encoding: "utf8" }).trim().split("\n");
    const everything = [...outputs, ...logged, ...files.map((file) => fs.readFileSync(file, "utf8"))].join("\n");
    expect(everything).to.contain("type=cloud").and.to.contain("quorate:index:Foundation");
    expect(everything).not.to.contain(credential);
    declare({ "quorate:foundation": { zones: 3 } });
    const fromState = await operator.result("doctor", "-s", "prod");
    expect([fromState.exitCode, rules(fromState, "rule-broken")]).to.deep.equal([5, ["quorum-spread"]]);
  });

  it("take options for the unknown settings, and a later capture changes only those that it is given", async () => {
    await operator.connect(directorWith(renamed));
    const result = await operator.result("doctor", "--deployment", "cf", "--load-balancer", "none");
    expect([result.exitCode, rules(result, "rule-broken")]).to.deep.equal([0, ["external-load-balancer"]]);
    await init("--load-balancer", "external", "--pas-release", "2.10");
    expect(operator.config()["quorate:foundation"]).to.include({ hasExternalLoadBalancer: true, release: "2.10" });
    const written = { zones: ["z1"], mandatory: ["blobstore"] };
    declare({ "quorate:foundation": written });
    (
      await prepareCapture({
        node: [],
        service: [],
        etcd: true,
        stack: "prod",
        cwd: operator.site,
        deployment: "cf",
        force: true,
        blobstorePlan: "wiki",
      })
    )();
    const blobstore = { kind: "internal-with-restore-plan", plan: "wiki" };
    expect(operator.config()["quorate:foundation"]).to.deep.equal({ ...written, blobstore });
  });

  it("report where a hand-written foundation is wrong, and change the exit code only if they are mandatory", async () => {
    await operator.connect(directorWith(withGalera));
    await init();
    await succeed("stack", "init", "prod");
    const doctor = (mandatory: readonly string[]) => {
      declare({ "quorate:quorumGroups": undefined, "quorate:foundation": { zones: ["z1", "z2", "z9"], mandatory } });
      return operator.result("doctor", "-s", "prod");
    };
    const result = await doctor([]);
    expect([result.exitCode, rules(result, "foundation-differs")]).to.deep.equal([
      0,
      ["quorumGroups", "zones", "blobstore"],
    ]);
    expectWording([...result.findings.map(({ cause }) => cause), result.verdict]);
    expect((await doctor(["quorum-spread"])).exitCode).to.equal(2);
    expect((await doctor(["cell-scale-up"])).exitCode).to.equal(5);
    declare({ "quorate:foundation": { zones, mandatory: ["blobstore"] } });
    const { code, err } = await operator.run("doctor", "-s", "prod");
    expect([code, /blobstore: /.test(err)], err).to.deep.equal([1, true]);
  });

  it("use the agents' processes if the client may not read the manifest, and assume a quorum in an unknown group", async () => {
    const director = directorWith({ ...withGalera, silent: { counts: [0, 2], jobs: ["nginx"] } });
    const processes: Record<string, string> = { brains: "bbs", edge: "gorouter", runners: "rep", sql: "galera-init" };
    for (const { group, zone, vm } of director.deployment("cf").instances) {
      Object.assign(vm?.processes[0] ?? {}, { name: processes[group] ?? "nginx" });
      Object.assign(vm ?? {}, { isPoweredOn: zone !== "z2" });
    }
    const refusal = JSON.stringify({ code: 600000, description: "Require one of the scopes: bosh.admin" });
    await operator.connect(director, ["bosh.read"], answering(401, refusal));
    const result = await operator.result("doctor", "--deployment", "cf");
    expect([result.exitCode, rules(result, "rule-broken")]).to.deep.equal([2, ["quorum-spread"]]);
    expect(rules(result, "rule-unchecked")).to.include.members([
      "external-load-balancer",
      "blobstore",
      "instance-counts",
    ]);
    expectWording((await init()).split("\n").filter((line) => !/^(wrote|linked|next)/.test(line)));
    expect(operator.config()).to.deep.include({
      "quorate:quorumGroups": ["sql", "silent"],
      "quorate:foundation": { discover: true, zones, hasExternalDatabase: false },
    });
  });

  it("quote nothing from a truncated or failed response", async () => {
    const director = directorWith({
      control: renamed.brains,
      compute: renamed.runners,
      diego_database: renamed.brains,
    });
    for (const status of [200, 403, 500]) {
      await operator.connect(director, undefined, answering(status, `[{"content":"${credential}`));
      expect(await openDirector({}).observeMaxInFlight("cf"), "a repair can go on").to.deep.equal({});
      expect(await succeed("doctor", "--deployment", "cf"))
        .to.contain("not checked in full")
        .and.not.to.contain(credential);
    }
  });

  it("do not run for another product, and invalid options are refused before anything is written", async () => {
    await operator.connect(directorWith({ api: { counts: [1], jobs: ["nginx"] } }));
    expect((await operator.result("doctor", "--deployment", "cf")).findings).to.deep.equal([]);
    for (const options of [
      ["--load-balancer", "none"],
      ["--pas-release", "new"],
      ["--blobstore", "external", "--blobstore-plan", "wiki"],
    ]) {
      const { code, err } = await operator.run("init", "site", "--deployment", "cf", ...options);
      expect([code, fs.existsSync(operator.site)]).to.deep.equal([1, false]);
      expectWording(err);
    }
  });
});

describe("the questions about a Cloud Foundry", () => {
  async function answer(known: DiscoveredSettings, ...keys: string[]) {
    const stdin = new PassThrough();
    const listeners = new Set<() => void>();
    const write = () => {
      const key = keys.shift() ?? expect.fail("one question too many");
      if (key === "^C") for (const listener of listeners) listener();
      else if (key === "^D") stdin.end();
      else stdin.write(`${key}\n`);
    };
    const onInterrupt = (listener: () => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    };
    const answers = await askForUnknown({ ...new TestContext(), stdin, stdout: { write }, onInterrupt }, known, false);
    expect(keys).to.deep.equal([]);
    return answers;
  }

  it("are not asked for known settings", async () => {
    expect(
      await answer({ hasExternalLoadBalancer: true, blobstore: { kind: "external" }, release: "2.4" }),
    ).to.deep.equal({});
  });

  it("are repeated after an invalid answer", async () => {
    expect(await answer({}, "perhaps", "Y", "no", "wiki", "new", "2.4")).to.deep.equal({
      hasExternalLoadBalancer: true,
      blobstore: { kind: "internal-with-restore-plan", plan: "wiki" },
      release: "2.4",
    });
  });

  it("leave a setting unknown after Enter or the end of input", async () => {
    expect([await answer({}, "", "", ""), await answer({}, "^D")]).to.deep.equal([{}, {}]);
  });

  it("stop the command after ^C", () => expectRejection(answer({}, "^C"), "input"));
});
