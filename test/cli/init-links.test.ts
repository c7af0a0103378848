// What a new project has in node_modules before npm has run there.

import { lstatSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { writeProject } from "../../src/cli/init";

describe("a new project", () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-links-"));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it("links each of Pulumi's packages and not their scope, through which npm would delete them", () => {
    writeProject(folder);
    const scope = join(folder, "node_modules/@pulumi");
    expect(lstatSync(scope).isDirectory()).to.equal(true);
    const links = readdirSync(scope).filter((name) => lstatSync(join(scope, name)).isSymbolicLink());
    expect(links).to.include.members(["command", "kubernetes", "pulumi"]);
  });
});
