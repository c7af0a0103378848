// Compiles the program of each release (releases/README.md) against today's types, in one compiler run.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { releases, releasesDirectory, repository } from "../../compat/site";
import { removedConsents } from "../../compat/snapshot";
import { moduleOf, readStatements } from "../../compat/typed-program";
import { compileErrorsOf, plainStrict } from "../../compile";
import { expectWording } from "../../wording";

const page = fs.readFileSync(path.join(repository, "docs/upgrading.md"), "utf8");
const section = /^## Types\n(.*?)^## /ms.exec(page)?.[1] ?? "";
const edits = /```ts\n(.*?)```/s.exec(section)?.[1] ?? "";

/** The types that were removed on purpose. Their upgrade steps are checked with `removals` in compat/snapshot.ts. */
const removedTypes = /\bq\.(ControlPlaneBackup|BackupNode|NewestBackup)/;
const isRemoved = (line: string) => removedTypes.test(line) || removedConsents.test(line);

describe("a strict program of a release", () => {
  let errors: ReturnType<typeof compileErrorsOf>;
  before(function () {
    this.timeout(300_000);
    const programs = releases.map((release) => {
      const statements = readStatements(path.join(releasesDirectory, release, "types.txt")).filter(
        (line) => !isRemoved(line),
      );
      return [`src/${release}.ts`, moduleOf(statements)] as const;
    });
    errors = compileErrorsOf(new Map([...programs, ["src/edits.ts", edits]]), plainStrict);
  });

  it("compiles, except for the statements that a later release rules out", () => {
    expectWording([...new Set(errors.map(({ module, line }) => `${path.basename(module, ".ts")} ${line}`))]);
  });

  it("has each of those statements named on the upgrade page", () => {
    const subjects = errors.map(({ line }) => /^\/\* \w+ (\S+) \*\//.exec(line)?.[1] ?? line);
    // The page lists each type's fields after its name, up to a semicolon.
    const isNamed = (subject: string) => new RegExp(`\`${subject.replace(".", "`[^;|\\n]*`")}\``).test(section);
    expect([...new Set(subjects)].filter((subject) => !isNamed(subject))).to.deep.equal([]);
  });

  it("compiles with the edits of the upgrade page", () => {
    expect(edits).to.contain('from "quorate"');
    expect(errors.filter(({ module }) => module === "src/edits.ts")).to.deep.equal([]);
  });
});
