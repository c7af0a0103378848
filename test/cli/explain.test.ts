import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { explanations, register } from "../../src/cli/explain";
import { expectLines } from "./expect-lines";
import { TestContext } from "./test-context";

const sources = path.join(__dirname, "../../src");
const tables = /(blocker-reasons|violation-codes)\.ts$/;
const texts = fs
  .readdirSync(sources, { recursive: true, encoding: "utf8" })
  .filter((name) => name.endsWith(".ts") && !tables.test(name))
  .map((name) => fs.readFileSync(path.join(sources, name), "utf8"));

async function explain(...words: readonly string[]): Promise<TestContext> {
  const context = new TestContext();
  const program = new Command("quorate");
  register(program, context);
  await program.parseAsync(["explain", ...words], { from: "user" });
  return context;
}

describe("quorate explain", () => {
  const codes = Object.values(explanations).flatMap((table) => Object.keys(table));

  it("explains every code that a plan uses, exactly once", () => {
    // Matches a blocker written as an object literal, or built by a function that takes the code first.
    const given =
      /(?:\b(?:blocker|blocked)\(\s*(?:\w+,\s*)?|\breason: (?=\S+(?: as const)?,\s*(?:where|what)))"([a-z-]+)"/g;
    const used = texts.flatMap((text) => [...text.matchAll(given)].map(([, code = ""]) => code));
    expect(used).to.include.members(["node-unreachable", "etcd-disk-full", "trial-failed"]);
    expect(used.filter((code) => !codes.includes(code))).to.deep.equal([]);
    expect(new Set(codes).size).to.equal(codes.length);
  });

  it("has no unused code", () => {
    expect(codes.filter((code) => !texts.some((text) => text.includes(`"${code}"`)))).to.deep.equal([]);
  });

  it("prints a code's meaning, cause, next step and caution", async () => {
    const { out, code } = await explain("etcd-quorum-lost");
    expectLines(out, /^etcd-quorum-lost: /, /^Cause: /, /^What to do: /, /^Caution: /);
    expect(code).to.equal(0);
  });

  it("prints the local paths of the guides that mention a code", async () => {
    const { out } = await explain("etcd-disk-full");
    const files = [...out.matchAll(/ (\/.+\.md)$/gm)].map(([, file = ""]) => file);
    expect(files.map((file) => path.basename(file)))
      .to.include("full-disk.md")
      .and.not.include("codes.md");
    expect((await explain("key-only-in-memory")).out).to.contain("reference/encryption-keys.md");
    for (const file of files) expect(fs.readFileSync(file, "utf8")).to.match(/[`(]etcd-disk-full[`)]/);
  });

  it("accepts a code in parentheses, as it is printed", async () => {
    expect((await explain("(etcd-disk-full)")).out)
      .to.equal((await explain("ETCD-disk-full")).out)
      .and.match(/^etcd-disk-full: /);
  });

  it("lists all codes when none is named", async () => {
    const { out } = await explain();
    expect(codes.filter((code) => !out.includes(`\n  ${code} `))).to.deep.equal([]);
  });

  it("suggests the codes that contain an unknown word", async () => {
    const { err, code } = await explain("full");
    expectLines(err, '"full"', "etcd-disk-full");
    expect(code).to.equal(1);
    expectLines((await explain("constructor")).err, "`quorate explain`");
  });
});
