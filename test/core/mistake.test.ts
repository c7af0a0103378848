import { expect } from "chai";
import { z } from "zod";
import { describeMistake } from "../../src/core/mistake";

describe("describeMistake", () => {
  const cases: readonly (readonly [string, z.ZodType, unknown, string])[] = [
    ["a missing text", z.string(), undefined, "is missing, and has to be a text"],
    ["a text for a number", z.number(), "7", "has to be a number, and is a text"],
    ["a half for a whole number", z.int(), 1.5, "has to be a whole number, and is a number"],
    ["an unknown choice", z.enum(["ssh", "bosh"]), "telnet", 'has to be "ssh" or "bosh"'],
    ["an unknown key", z.strictObject({}), { hsot: 1 }, 'takes no key "hsot"'],
    ["too small a number", z.number().min(1), 0, "has to be at least 1"],
    ["too short a text", z.string().min(8), "short", "has to have at least 8 characters"],
    ["none of several forms", z.union([z.string(), z.number()]), true, "has none of the forms that it can have"],
  ];
  for (const [title, schema, value, words] of cases)
    it(`says of ${title} what it has to be`, () => {
      expect(describeMistake(schema.safeParse(value).error?.issues[0]?.message ?? "")).to.equal(words);
    });

  it("leaves words of our own as they are", () => {
    expect(describeMistake("name its node as well")).to.equal("name its node as well");
  });
});
