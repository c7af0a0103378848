import { expect } from "chai";
import { explainMeltdown, planResurrection, type ResurrectionDeclaration } from "../../../src/bosh/plan/resurrection";
import { judgeResurrection } from "../../../src/bosh/plan/resurrection-verdict";
import {
  pauseConfigName,
  pauseRules,
  type ResurrectionRule,
  type ResurrectionState,
  renderRules,
} from "../../../src/bosh/resurrection";
import { readConfig } from "../../../src/bosh/resurrection-config";
import { seen } from "../../../src/nodes/observation";
import { expectWording } from "../../wording";

function rule(
  enabled: boolean,
  include?: Partial<NonNullable<ResurrectionRule["include"]>>,
  exclude?: Partial<NonNullable<ResurrectionRule["exclude"]>>,
): ResurrectionRule {
  const filter = (value: typeof include) =>
    value === undefined ? undefined : { deployments: undefined, instanceGroups: undefined, ...value };
  return { enabled, include: filter(include), exclude: filter(exclude) };
}

const read = (content: string) => readConfig({ name: "ops", id: "1", content });
const isResurrected = (rules: readonly ResurrectionRule[], deployment = "cf") =>
  !judgeResurrection({ isOn: true, configs: [{ name: "ops", rules }] }, deployment, ["mysql"]).isOff;
const driftsOf = (declared: ResurrectionDeclaration, state: ResurrectionState) =>
  planResurrection(declared, { ...state, affected: seen(new Map()) }).drifts;

describe("judgeResurrection", () => {
  const cases: readonly (readonly [name: string, rules: readonly ResurrectionRule[], want: boolean])[] = [
    ["there is no rule", [], true],
    ["a rule without include switches all off", [rule(false)], false],
    ["a rule names another deployment", [rule(false, { deployments: ["other"] })], true],
    [
      "a rule names the deployment and another group",
      [rule(false, { deployments: ["cf"], instanceGroups: ["router"] })],
      true,
    ],
    ["a rule names both", [rule(false, { deployments: ["cf"], instanceGroups: ["mysql"] })], false],
    ["it is excluded from a rule", [rule(false, undefined, { instanceGroups: ["mysql"] })], true],
    ["an exclusion has no lists, which excludes nothing", [rule(false, undefined, {})], false],
    ["an inclusion has an empty list, which includes all", [rule(false, { deployments: [] })], false],
    ["an exclusion has an empty list", [rule(false, undefined, { deployments: [] })], false],
    [
      "only one list of an exclusion matches",
      [rule(false, undefined, { deployments: ["cf"], instanceGroups: ["api"] })],
      false,
    ],
    ["one rule allows and another forbids", [rule(true), rule(false, { instanceGroups: ["mysql"] })], false],
  ];
  for (const [name, rules, want] of cases) {
    it(`${want ? "resurrects" : "does not resurrect"} when ${name}`, () => expect(isResurrected(rules)).to.equal(want));
  }

  it("is off only for the deployment that quorate paused", () => {
    expect(["cf", "other"].map((name) => isResurrected(pauseRules("cf"), name))).to.deep.equal([false, true]);
  });

  it("does not rely on a disabled rule while another config cannot be loaded", () => {
    const configs = [read("rules: [{enabled: false}]"), read("rules: [")];
    expect([true, false].map((isOn) => judgeResurrection({ isOn, configs }, "cf", ["mysql"]).isOff)).to.deep.equal([
      false,
      true,
    ]);
  });
});

describe("the drifts of planResurrection", () => {
  const stored = { name: "quiet", id: "7", rules: [rule(false, { instanceGroups: ["b", "a"] })] };

  it("finds no drift when only the order of names differs", () => {
    const declared = { isOn: true, configs: [{ name: "quiet", rules: [rule(false, { instanceGroups: ["a", "b"] })] }] };
    expect(driftsOf(declared, { isOn: true, configs: [stored] })).to.deep.equal([]);
  });

  it("finds a resurrector that is off", () => {
    expect(driftsOf({ isOn: true, configs: [] }, { isOn: false, configs: [] })).to.deep.equal([
      { kind: "switch", isOn: false, wantedOn: true },
    ]);
  });

  it("finds missing and changed configs, and changes no undeclared one", () => {
    const declared = {
      isOn: true,
      configs: [
        { name: "quiet", rules: [rule(true)] },
        { name: "new", rules: [] },
      ],
    };
    const other = { name: "somebody-else", id: "9", rules: [rule(false)] };
    expect(
      driftsOf(declared, { isOn: true, configs: [stored, other] }).map((drift) => [
        drift.kind,
        "name" in drift ? drift.name : "",
      ]),
    ).to.deep.equal([
      ["config-missing", "new"],
      ["config-differs", "quiet"],
    ]);
  });

  it("lists a leftover pause first", () => {
    const left = { name: pauseConfigName("cf"), id: "3", rules: pauseRules("cf") };
    expect(
      driftsOf({ isOn: true, configs: [] }, { isOn: false, configs: [left] }).map(({ kind }) => kind),
    ).to.deep.equal(["pause-left", "switch"]);
  });
});

describe("readConfig", () => {
  it("reads back what renderRules writes", () => {
    const rules = [rule(true), rule(false, { deployments: ["cf", "no"] }, { instanceGroups: ["router"] })];
    expect(renderRules(read(renderRules(rules)).rules)).to.equal(renderRules(rules));
  });

  const cases: readonly (readonly [content: string, isResurrected: boolean, skippedRules?: number])[] = [
    ["rules:\n- enabled: false\n  include:\n    deployments:\n    - cf\n", false],
    ["rules: [{enabled: no}]", false],
    ["rules: [{enabled: oFF}]", false],
    ["rules: [{enabled: yes}]", true],
    ["rules: [{enabled: true, enabled: false}]", false],
    ["rules: [{<<: {enabled: false}}]", false],
    ["rules: {enabled: false}", false],
    ["rules: [[{enabled: false}]]", false],
    ["rules: [{enabled: false, include: {deployments: null}}]", false],
    ["rules: [{enabled: false, include: {deployment: [other]}}]", false],
    ["rules: [{enabled: false, include: {deployments: cf-prod}}]", false],
    ["rules: [{enabled: false, include: {deployments: other}}]", true],
    ["rules: [{enabled: maybe}, {enabled: false}]", false, 1],
    ["rules: [{enabled: n}, {enabled: 'false'}, {enabled: false, include: null}, off]", true, 4],
    ["other: 1", true],
  ];
  for (const [content, want, skippedRules] of cases) {
    it(`reads ${JSON.stringify(content)} as the health monitor does`, () => {
      const config = read(content);
      expect([isResurrected(config.rules), config.skippedRules, config.unreadable]).to.deep.equal([
        want,
        skippedRules,
        undefined,
      ]);
    });
  }

  it("gives a reason if the effect of a config is unknown", () => {
    const contents = [
      "rules: [",
      "- 1",
      "a: &a {enabled: true}\nrules: [*a]",
      ":rules: []",
      "rules: [{enabled: false, include: {deployments: 5}}]",
    ];
    expectWording(contents.map((content) => read(content).unreadable));
  });
});

describe("explainMeltdown", () => {
  const cases: readonly (readonly [vms: number, down: number | undefined])[] = [
    [3, undefined],
    [4, undefined],
    [5, 5],
    [25, 5],
    [26, 6],
    [44, 9],
    [48, 10],
  ];
  for (const [vms, down] of cases) {
    it(`reports ${down === undefined ? "an unreachable limit" : `a limit of ${down}`} for ${vms} VMs`, () => {
      const text = explainMeltdown("d", vms);
      if (down === undefined) expect(text).not.to.contain(` of ${vms} VMs`);
      else expect(text).to.contain(`${down} of ${vms} VMs`);
      expectWording(text);
    });
  }
});
