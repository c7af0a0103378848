// Tests the recovery inventory resource with `observe`: how it plans, keeps and refuses recoveries across observations.
// The tests supply the facts about the hosts. The lab tests observe real hosts.

import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import type { JsonObject } from "../../src/core/json";
import type { EtcdFacts } from "../../src/kubespray/recovery";
import { recoveryInventoryResource } from "../../src/provider/kubespray/inventory";
import type { ResourceContext, ResourceState } from "../../src/provider/resource";
import { down, three, up } from "../kubespray/situation-case";
import { expectWording } from "../wording";

const healthy: EtcdFacts = {
  verdict: "healthy",
  hosts: ["cp1", "cp2", "cp3"].map((host, index) =>
    up(host, `etcd${index + 1}`, { isControlPlaneBroken: false, apiServerAnswers: true }),
  ),
};
const onlyFirstBroken: EtcdFacts = {
  verdict: "minority-lost",
  hosts: [
    down("cp1", "etcd1", { isControlPlaneBroken: true, apiServerAnswers: false }),
    ...healthy.hosts.filter(({ host }) => host !== "cp1"),
  ],
};
const quorumLost: EtcdFacts = {
  verdict: "quorum-lost",
  hosts: [
    ...["cp1", "cp2"].map((host, index) => down(host, `etcd${index + 1}`, { isControlPlaneBroken: true })),
    up("cp3", "etcd3", { raftIndex: 100n, isControlPlaneBroken: false, apiServerAnswers: false }),
  ],
};

describe("RecoveryInventory with observe", () => {
  let folder: string;
  let now: EtcdFacts;
  let logged: string[];
  let recorded: ResourceState | undefined;
  const resource = recoveryInventoryResource(async () => ({
    facts: now,
    summary: now.verdict,
    evidence: ["cp1: test evidence"],
    notes: [],
  }));
  const out = (...names: readonly string[]): string => join(folder, "recovery", ...names);

  function context(): ResourceContext {
    return {
      recorded: recorded?.outputs ?? {},
      log: async (severity, ...messages) => void logged.push(...messages.map((text) => `${severity} ${text}`)),
      status: async () => undefined,
      isSecret: () => false,
      isCancelled: () => false,
      openRecord: () => undefined,
    };
  }

  function inputs(more: JsonObject = {}): JsonObject {
    const declared = {
      programFolder: folder,
      inventory: "hosts.ini",
      output: "recovery",
      kubesprayVersion: "v2.28.1",
      observe: true,
      ...more,
    };
    const checked = resource.check(declared);
    return checked.kind === "valid" ? checked.inputs : expect.fail(checked.problems.join("\n"));
  }

  async function converge(more: JsonObject = {}): Promise<ResourceState> {
    logged = [];
    recorded = await resource.converge(inputs(more), context());
    return recorded;
  }

  /** Returns the differences that a preview would show. */
  async function differences(): Promise<unknown> {
    logged = [];
    const { inputs: old } = recorded ?? expect.fail("nothing is recorded");
    return (await resource.read(old, context())).outputs.unproven;
  }

  /** Asserts which differences a preview would show, and compares their text with the golden file. */
  async function expectDifferences(...keys: string[]): Promise<void> {
    const found = (await differences()) as Record<string, string>;
    expect(found).to.have.all.keys(keys);
    expectWording(keys.map((key) => `${key}: ${found[key]}`));
  }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-recovery-"));
    writeFileSync(join(folder, "hosts.ini"), three);
    [now, logged, recorded] = [healthy, [], undefined];
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("has nothing to write and nothing to run while nothing is broken", async () => {
    const { outputs, reasons } = await converge();
    expect(reasons).to.deep.equal([]);
    expect(outputs).to.include({ script: "", command: "" });
    expectWording(outputs.procedure as string);
    expect(existsSync(out())).to.equal(false);
    expect(await differences()).to.deep.equal({});
  });

  it("shows a host that breaks later as a difference, with the evidence, and writes its recovery", async () => {
    await converge();
    now = onlyFirstBroken;
    expect(await differences()).to.not.deep.equal({});
    expect(logged.join("\n")).to.contain("minority-lost").and.to.contain("cp1: test evidence");
    await resource.preview(inputs(), context());
    expectWording(
      logged
        .join("\n")
        .split("\n")
        .filter((line) => line.startsWith("info ")),
    );
    expect(existsSync(out()), "a preview writes nothing").to.equal(false);
    const { outputs } = await converge();
    expect(outputs.script).to.equal(out("recover.sh"));
    expect(readFileSync(out("settings.yml"), "utf8")).to.contain("BROKEN_ETCD: cp1\n");
    expect(await differences()).to.deep.equal({});
  });

  it("shows scripts that were edited and files that are missing", async () => {
    now = onlyFirstBroken;
    await converge();
    writeFileSync(out("recover.sh"), "reboot\n");
    rmSync(out("verify.yml"));
    await expectDifferences("recover.sh", "verify.yml");
  });

  it("withdraws a recovery that was never run when the hosts are healthy again", async () => {
    now = onlyFirstBroken;
    await converge();
    now = healthy;
    await expectDifferences("site");
    expect((await converge()).outputs.script, "nothing is run").to.equal("");
    expect(logged.join("\n")).not.to.contain("warning");
    expect(await differences()).to.deep.equal({});
  });

  it("keeps an interrupted recovery until it has finished, even if the hosts look healthy", async () => {
    now = onlyFirstBroken;
    const { digest, script } = (await converge()).outputs;
    for (const name of ["id", "started"]) writeFileSync(out(name), "a1\n");
    for (const facts of [onlyFirstBroken, quorumLost, healthy]) {
      now = facts;
      expect(await differences()).to.have.all.keys("site");
      expect((await converge()).outputs).to.include({ digest, script });
      expect(readdirSync(folder).sort()).to.deep.equal(["hosts.ini", "recovery"]);
    }
    writeFileSync(out("finished"), "");
    expect(await differences()).to.deep.equal({});
    now = onlyFirstBroken;
    expect((await converge()).outputs.digest, "a second outage").to.not.equal(digest);
    expect(existsSync(out("id"))).to.equal(false);
  });

  it("plans a new recovery after one that cannot be resumed, and keeps the old directory", async () => {
    now = onlyFirstBroken;
    const first = (await converge()).outputs.digest;
    writeFileSync(out("started"), "");
    await expectDifferences("site");
    const { outputs } = await converge();
    expect(outputs.digest, "a new digest makes dependent commands run again").to.not.equal(first);
    expect(logged.join("\n")).to.contain(`${out()}.earlier-1`);
    expect(readdirSync(folder).sort()).to.deep.equal(["hosts.ini", "recovery", "recovery.earlier-1"]);
    expect(existsSync(out("started"))).to.equal(false);
    expect(await differences()).to.deep.equal({});
  });

  it("warns about the remaining steps when an interrupted recovery has restored every host", async () => {
    now = onlyFirstBroken;
    await converge();
    writeFileSync(out("started"), "");
    now = healthy;
    const { outputs } = await converge();
    expect(outputs.script, "nothing is run").to.equal("");
    const warning = logged.find((line) => line.startsWith("warning"));
    expect(warning).to.contain(out());
    expectWording(warning);
    expect(await differences()).to.deep.equal({});
  });

  it("restores a lost quorum from the specified source, but refuses to reuse that source for a second loss", async () => {
    now = quorumLost;
    const refused = await converge().catch((error: unknown) => error);
    expect(refused)
      .to.have.property("problems")
      .that.satisfies((all: string[]) => all.join().includes("data-source-missing"));
    expect(existsSync(out())).to.equal(false);
    const source = { sourceSurvivor: "cp3" };
    await converge(source);
    expect(readFileSync(out("prepare.yml"), "utf8")).to.match(/Stop etcd on .*\n {2}hosts: \[cp1, cp2\]/);
    writeFileSync(out("started"), "");
    writeFileSync(out("finished"), "2026-01-01T00:00:00Z\n");
    now = healthy;
    expect(await differences()).to.deep.equal({});
    now = quorumLost;
    const again = await converge(source).catch((error: unknown) => error);
    expect(again)
      .to.have.property("problems")
      .that.satisfies((all: string[]) => all.join().includes("data-source-used"));
    expect(existsSync(out("finished")), "the earlier recovery is kept").to.equal(true);
  });
});
