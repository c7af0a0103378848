// Tests a program that has two BoshResurrection resources.

import { expect } from "chai";
import { findResurrectionConflict } from "../../src/bosh/plan/resurrection-conflicts";
import { expectWording } from "../wording";

const disabling = (include: object) => ({ quiet: { rules: [{ enabled: false, include }] } });
const cf = { deployments: ["cf"] };
const pks = { deployments: ["pks"] };
const noMysql = disabling({ instanceGroups: ["mysql"] });

const conflictsOf = (first: object, second: object) => {
  const [a, b] = [
    { name: "a", args: first },
    { name: "b", args: second },
  ];
  return [findResurrectionConflict(a, b), findResurrectionConflict(b, a)];
};

describe("two BoshResurrection resources", () => {
  const contradicting: readonly (readonly [name: string, first: object, second: object])[] = [
    ["they need different values of the switch", cf, { ...pks, enabled: false }],
    ["they give one config different rules", { ...cf, configs: disabling(cf) }, { ...pks, configs: disabling(pks) }],
    ["one disables the other's deployment", cf, { ...pks, configs: disabling(cf) }],
    ["one disables a group in every deployment", { ...cf, configs: noMysql }, pks],
    ["one covers all deployments and lacks the other's exception", {}, { ...pks, configs: disabling(pks) }],
  ];
  for (const [name, first, second] of contradicting) {
    it(`contradict each other in both orders if ${name}`, () => {
      const [conflict, reversed] = conflictsOf(first, second);
      expect(reversed).to.be.a("string");
      expectWording(conflict);
    });
  }

  const agreeing: readonly (readonly [name: string, first: object, second: object])[] = [
    ["each has its own deployment", cf, { ...pks, enabled: true, configs: disabling(pks) }],
    ["both declare the same exception", { ...cf, configs: noMysql }, { ...pks, configs: noMysql }],
    ["both are off", { enabled: false }, { enabled: false, configs: noMysql }],
    [
      "they have different directors",
      { director: { environment: "a" } },
      { director: { environment: "b" }, enabled: false },
    ],
  ];
  for (const [name, first, second] of agreeing)
    it(`agree if ${name}`, () => expect(conflictsOf(first, second)).to.deep.equal([undefined, undefined]));
});
