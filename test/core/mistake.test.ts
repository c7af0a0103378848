import { expect } from "chai";
import { z } from "zod";
import { plainMessages } from "../../src/core/mistake";
import { expectWording } from "../wording";

const access = z.discriminatedUnion("kind", [z.object({ kind: z.literal("a") }), z.object({ kind: z.literal("b") })]);

describe("plainMessages", () => {
  const cases: readonly (readonly [string, z.ZodType, unknown, string])[] = [
    ["a missing value", z.object({ host: z.string() }), {}, "invalid_type"],
    ["a wrong type", z.number(), "7", "invalid_type"],
    ["null", z.string(), null, "invalid_type"],
    ["a list for a map", z.object({}), [], "invalid_type"],
    ["infinity", z.number(), Number.POSITIVE_INFINITY, "invalid_type"],
    ["a fraction", z.int(), 1.5, "invalid_type"],
    ["an unknown choice", z.enum(["ssh", "bosh"]), "telnet", "invalid_value"],
    ["an unknown discriminator", access, { kind: "c" }, "invalid_union"],
    ["an unknown key", z.strictObject({}), { hsot: 1 }, "unrecognized_keys"],
    ["an invalid key", z.record(z.string().regex(/^a$/), z.number()), { b: 1 }, "invalid_key"],
    ["a small number", z.number().min(1), 0, "too_small"],
    ["an exclusive limit", z.number().lt(1), 1, "too_big"],
    ["a short string", z.string().min(8), "short", "too_small"],
    ["an empty list", z.array(z.string()).min(1), [], "too_small"],
    ["an exact length", z.string().length(2), "abc", "too_big"],
    ["a wrong prefix", z.string().startsWith("/"), "etc", "invalid_format"],
    ["an invalid URL", z.url(), "nowhere", "invalid_format"],
    ["a failed union", z.union([z.string(), z.number()]), true, "invalid_union"],
  ];
  for (const [title, schema, value, code] of cases)
    it(`reports ${title}`, () => {
      const issue = schema.safeParse(value, plainMessages).error?.issues[0];
      expect(issue?.code).to.equal(code);
      expectWording(issue?.message);
    });

  it("suggests a known key for a typo, but not for an unrelated key", () => {
    const schema = z.strictObject({ services: z.string().optional(), id: z.string().optional() });
    const messageFor = (key: string) => schema.safeParse({ [key]: 1 }, plainMessages).error?.issues[0]?.message;
    expect(messageFor("servics")).to.contain("did you mean services?");
    for (const key of ["colour", "os"]) expect(messageFor(key)).not.to.contain("did you mean");
  });

  it("keeps a schema's own message", () => {
    expect(z.string("MESSAGE").safeParse(1, plainMessages).error?.issues[0]?.message).to.equal("MESSAGE");
  });
});
