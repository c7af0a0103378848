// Compares our Struct conversions with google-protobuf's originals, which ours replace in the class.

import { spawnSync } from "node:child_process";
import { expect } from "chai";
import * as fc from "fast-check";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import type { JsonObject } from "../../src/core/json";
import { objectOf, structOf } from "../../src/wire/struct";
import { searchParameters } from "../property/parameters";

const anyText = fc.string({ unit: "binary" });
const anyObject = fc.dictionary(
  anyText,
  fc.jsonValue({ stringUnit: "binary", maxDepth: 5 }),
) as fc.Arbitrary<JsonObject>;
// google-protobuf drops a key named __proto__, at any depth.
const withoutPrototype = anyObject.filter((one) => !JSON.stringify(one).includes("__proto__"));

/** Serializes the values with google-protobuf, in a process without this project's code. */
function written(values: readonly JsonObject[]): readonly string[] {
  const script = `const { Struct } = require("google-protobuf/google/protobuf/struct_pb");
    const values = JSON.parse(require("node:fs").readFileSync(0, "utf8"));
    console.log(JSON.stringify(values.map((one) => Buffer.from(Struct.fromJavaScript(one).serializeBinary()).toString("hex"))));`;
  const { stdout, stderr } = spawnSync(process.execPath, ["-e", script], {
    input: JSON.stringify(values),
    encoding: "utf8",
    cwd: __dirname,
    maxBuffer: 1 << 28,
  });
  expect(stderr).to.equal("");
  return JSON.parse(stdout);
}

const hexOf = (struct: Struct) => Buffer.from(struct.serializeBinary()).toString("hex");

describe("properties on the wire", () => {
  let samples: JsonObject[];

  before(async () => {
    const values = await fc.sample(withoutPrototype, searchParameters("properties on the wire", { numRuns: 300 }));
    samples = values.map((one) => JSON.parse(JSON.stringify(one)) as JsonObject);
  });

  it("are written byte for byte as google-protobuf writes them", () => {
    expect(samples.map((one) => hexOf(structOf(one)))).to.deep.equal(written(samples));
  });

  it("are read back unchanged", () => {
    for (const one of samples) {
      const read = Struct.deserializeBinary(structOf(one).serializeBinary());
      expect(objectOf(read)).to.deep.equal(one);
      expect(hexOf(read)).to.equal(hexOf(structOf(one)));
    }
  });

  it("can be read and changed with google-protobuf's own methods", () => {
    const read = Struct.deserializeBinary(structOf({ b: [1, { c: null }], a: "text", d: true }).serializeBinary());
    expect(read.toJavaScript()).to.deep.equal({ a: "text", b: [1, { c: null }], d: true });
    read.getFieldsMap().get("a")?.setStringValue("other");
    read.getFieldsMap().del("d");
    expect(objectOf(Struct.deserializeBinary(read.serializeBinary()))).to.deep.equal({
      a: "other",
      b: [1, { c: null }],
    });
  });
});
