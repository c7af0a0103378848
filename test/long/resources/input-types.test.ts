// Compiles the arguments of every resource with each of their parts as a promise, and as an Output.

import { expect } from "chai";
import { isJsonList, isJsonObject, type JsonValue } from "../../../src/core/json";
import { compileErrorsOf } from "../../compile";
import { sampleArgs, variantCount } from "../../resources/sample-args";

function render(value: JsonValue, wrapper: string): string {
  const wrap = (inner: JsonValue) => `${wrapper}(${render(inner, wrapper)})`;
  if (isJsonList(value)) return `[${value.map(wrap)}]`;
  if (!isJsonObject(value)) return `${JSON.stringify(value)} as const`;
  return `{${Object.entries(value).map(([key, inner]) => `${key}: ${wrap(inner)}`)}}`;
}

describe("the types of inputs", () => {
  it("accept a promise and an Output at every depth, but not one of the wrong type", function () {
    this.timeout(300_000);
    const samples = Array.from({ length: variantCount }, (_, variant) => Object.entries(sampleArgs(variant))).flat();
    const lines = samples.flatMap(([type, args]) =>
      ["promise", "output"].map((wrapper) => `new quorate.${type}("r", ${render(args, wrapper)});`),
    );
    const program = [
      'import type * as pulumi from "@pulumi/pulumi";',
      'import * as quorate from "./resources";',
      "declare function promise<T>(value: T): Promise<NoInfer<T>>;",
      "declare function output<T>(value: T): pulumi.Output<NoInfer<T>>;",
      ...new Set(lines),
      'new quorate.BoshResurrection("r", { enabled: output("wrong" as const) });',
    ];
    const errors = compileErrorsOf(new Map([["src/program.ts", program.join("\n")]])).map(({ message }) => message);
    expect(errors, errors.join("\n").slice(0, 3000)).to.have.length(1);
    expect(errors[0]).to.contain('"wrong"');
  });
});
