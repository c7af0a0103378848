// Tests `npm run explore` with deliberate bugs: it must save a failing seed to a file that reproduces the failure.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import * as fc from "fast-check";
import { planBoshDeployment } from "../../src/bosh/plan/deployment";
import type { EtcdPlanner } from "../../src/control-plane/plan/propose/etcd";
import { planEtcd } from "../../src/etcd/plan/plan";
import { checkers, keepsRule, type Planner } from "../bosh/plan/deployment-rules";
import { runExplore } from "../explore/command";
import { etcdPlans } from "../explore/etcd-plans";
import { etcdRehearsals } from "../explore/etcd-rehearsals";
import { everyExploration } from "../explore/every-exploration";
import type { Exploration } from "../explore/exploration";
import { parseFound } from "../explore/found-file";
import { explored, propertyExploration } from "../explore/property-exploration";

/** Runs the command for the given number of turns. */
async function run(explorations: readonly Exploration[], words: readonly string[], turns = 1) {
  const output = { out: "", err: "" };
  let left = turns;
  const code = await runExplore(words, {
    explorations,
    out: (text) => {
      output.out += text;
    },
    err: (text) => {
      output.err += text;
    },
    nowMs: () => 0,
    isEnded: () => left-- <= 0,
  });
  return { code, ...output };
}

/** Adds members as voters instead of learners. */
const hasty: EtcdPlanner = (input) => {
  const plan = planEtcd(input);
  const steps = plan.steps.map((step) => (step.kind === "etcdAddMember" ? { ...step, isLearner: false } : step));
  return { ...plan, steps };
};
const confused: EtcdPlanner = () => {
  throw new Error("confused");
};

interface Broken {
  readonly title: string;
  readonly wrong: Exploration;
  readonly right: Exploration;
  readonly form: "scenario" | "input" | "path" | "seed";
}

const small = (isWrong: boolean) =>
  propertyExploration("small", [
    explored(
      {
        name: "has no list with a seven",
        inputs: fc.record({ list: fc.array(fc.nat(9)), text: fc.string({ unit: "binary" }) }),
        check: async ({ list }) => expect(list.includes(7) && isWrong).to.equal(false),
      },
      300,
    ),
  ]);

const boshRule = (planner: Planner) => {
  const rule = "a pause that was left is undone first";
  const checker = checkers[rule];
  if (checker === undefined) throw new Error(`rule not found: ${rule}`);
  return propertyExploration("bosh-plans", [explored(keepsRule(rule, checker, planner), 300)]);
};

const broken: readonly Broken[] = [
  { title: "an etcd cluster", wrong: etcdRehearsals(hasty), right: etcdRehearsals(), form: "scenario" },
  { title: "a planner that throws", wrong: etcdRehearsals(confused), right: etcdRehearsals(), form: "seed" },
  {
    title: "members of an etcd cluster",
    wrong: etcdPlans(({ input }) => hasty(input)),
    right: etcdPlans(),
    form: "input",
  },
  {
    title: "a BOSH deployment, which is not plain data",
    wrong: boshRule((declaration, observation) => {
      const plan = planBoshDeployment(declaration, observation);
      return { ...plan, steps: plan.steps.filter(({ kind }) => kind !== "undoPause") };
    }),
    right: boshRule(planBoshDeployment),
    form: "path",
  },
  { title: "any small property", wrong: small(true), right: small(false), form: "input" },
];

describe("npm run explore", function () {
  this.timeout(60_000);
  let folder: string;

  beforeEach(() => {
    folder = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "explore-")), "found here");
  });

  for (const { title, wrong, right, form } of broken)
    it(`saves a failing seed as ${form}, and its replay fails until the bug is fixed: ${title}`, async () => {
      const { code, out } = await run([wrong], ["--seed", "broken", "--save", folder]);
      expect(code).to.equal(1);
      const [first] = fs.readdirSync(folder);
      const file = path.join(folder, first ?? "");
      expect(out).to.include(`npm run explore -- --replay '${file}'`);

      const found = parseFound(fs.readFileSync(file, "utf8"), file);
      const { kind } = found;
      const own = found.kind !== "seed" ? kind : "input" in found.found ? "input" : found.found.path ? "path" : "seed";
      expect(own).to.equal(form);

      expect(await run([wrong], ["--replay", file])).to.include({ code: 1, err: "" });
      expect(await run([right], ["--replay", file])).to.deep.equal({ code: 0, out: `${file}: passed\n`, err: "" });
    });

  it("shrinks a failing input", async () => {
    await run([small(true)], ["--seed", "small", "--save", folder]);
    const file = path.join(folder, fs.readdirSync(folder)[0] ?? "");
    const found = parseFound(fs.readFileSync(file, "utf8"), file);
    expect(found)
      .to.have.nested.property("found.input")
      .that.deep.equals({ list: [7], text: "" });
  });

  it("runs the same rounds for the same seed, and different rounds for another seed", async () => {
    const kinds = [small(false), { ...small(true), name: "wrong" }];
    const words = ["--save", folder, "--seed"];
    const once = await run(kinds, [...words, "one"], 3);
    expect(once.out)
      .to.match(/^seed one, 10 minutes, all explorations; /)
      .and.match(/round 2 +small +1 seeds +300 cases +0 failures/);
    expect(await run(kinds, [...words, "one"], 3)).to.deep.equal(once);
    expect((await run(kinds, [...words, "two"], 3)).out).not.to.equal(once.out.replaceAll("seed one", "seed two"));
  });

  it("runs a single exploration with --only, and prints JSON with --json", async () => {
    const kinds = [small(true), { ...small(false), name: "other" }];
    const words = ["--only", "other", "--json", "--seed", "x", "--save", folder, "--minutes", "0.5"];
    const { code, out } = await run(kinds, words, 2);
    expect([code, JSON.parse(out)]).to.deep.equal([
      0,
      {
        seed: "x",
        minutes: 0.5,
        only: "other",
        save: folder,
        seconds: 0,
        explorations: [{ name: "other", turns: 2, seeds: 2, cases: 600, failures: 0 }],
        failures: [],
      },
    ]);
    expect(fs.existsSync(folder)).to.equal(false);
  });

  it("has a unique name for every exploration", () => {
    const names = everyExploration.map(({ name }) => name);
    expect([...new Set(names)]).to.deep.equal(names);
  });

  for (const words of [
    ["--minutes", "0"],
    ["--minutes", "soon"],
    ["--only", "everything"],
    ["--seed", ""],
    ["--save", ""],
    ["--replay", "a.yaml", "--json"],
    ["--replay", "/no/such.yaml"],
    ["--replay", __filename],
    ["--frobnicate"],
    ["seed"],
    ["--seed"],
  ])
    it(`refuses ${words.map((word) => path.basename(word)).join(" ")} in one line`, async () => {
      const { code, out, err } = await run(everyExploration, words);
      expect([code, out]).to.deep.equal([2, ""]);
      expect(err).to.match(/^[^\n]{10,}\n$/);
    });
});

// Every file in this directory is a regression test. A newly found file fails here until the bug is fixed.
describe("failing seeds from earlier explorations", function () {
  this.timeout(120_000);
  const kept = path.join(__dirname, "../scenarios/found");
  const files = fs.existsSync(kept) ? fs.readdirSync(kept).map((file) => path.join(kept, file)) : [];

  for (const file of files)
    it(`now pass: ${path.basename(file)}`, async () => {
      const { code, out, err } = await run(everyExploration, ["--replay", file]);
      expect(code, `${out}${err}`).to.equal(0);
    });
});
