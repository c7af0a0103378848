import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { reachedFrom } from "./imports";
import { filesOf, specOf, tiers } from "./tiers";

const root = path.resolve(__dirname, "..");

describe("the test tiers", () => {
  it("contain every test file exactly once", () => {
    const listed = tiers.flatMap(({ name }) => filesOf(name));
    expect(new Set(listed).size).to.equal(listed.length);
    const all = fs.readdirSync(__dirname, { recursive: true, encoding: "utf8" });
    expect([...listed].sort()).to.deep.equal(all.filter((name) => name.endsWith(".test.ts")).sort());
  });

  it("each have an npm script and test files", () => {
    const { scripts } = JSON.parse(fs.readFileSync(path.join(root, "package.json"), "utf8"));
    for (const { name } of tiers) expect(scripts).to.have.property(name === "fast" ? "test" : `test:${name}`);
    for (const { name } of tiers) expect(filesOf(name), name).not.to.deep.equal([]);
  });

  it("keep the fast, integration and long tiers free of helpers that install software or need root or real components", () => {
    const installing =
      /^test\/real\/((host|ansible|browser|clis)\/|etcd\/loopback-(cluster|nodes)\.ts$|lab\/(requirements|binaries|site|host)\.ts$)/;
    const wrong = [...filesOf("fast"), ...filesOf("integration"), ...filesOf("long")].flatMap((file) =>
      [...reachedFrom(specOf(file))].filter((one) => installing.test(one)).map((one) => `${file} reaches ${one}`),
    );
    expect(wrong).to.deep.equal([]);
  });
});
