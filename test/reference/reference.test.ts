// Checks that the generated pages in docs/reference match the sources. QUORATE_TEST_GOLDEN=update regenerates them.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import * as quorate from "../../src/resources";
import { codesPage } from "./codes";
import { commandsPage } from "./commands";
import { consentsPage } from "./consents";
import { readPackageSchema, resourcesPage } from "./resources";
import { stackPage } from "./stack-keys";

const root = path.join(__dirname, "../..");
const notice =
  "<!-- Generated; do not edit. To regenerate: QUORATE_TEST_GOLDEN=update npx mocha test/reference/reference.test.ts -->";

const pages: Readonly<Record<string, () => string>> = {
  stack: () => stackPage(JSON.parse(fs.readFileSync(path.join(root, "schemas/stack.schema.json"), "utf8"))),
  resources: resourcesPage,
  codes: codesPage,
  consents: consentsPage,
  commands: commandsPage,
};

describe("the reference", () => {
  for (const [name, make] of Object.entries(pages))
    it(`has an up-to-date page: ${name} (QUORATE_TEST_GOLDEN=update writes it)`, () => {
      const file = path.join(root, "docs/reference", `${name}.md`);
      const text = `${make()}\n\n${notice}\n`;
      if (process.env.QUORATE_TEST_GOLDEN === "update") fs.writeFileSync(file, text);
      expect(fs.readFileSync(file, "utf8")).to.equal(text);
    });

  it("lists each resource, type, input and output exactly once, and has no empty table", () => {
    const page = fs.readFileSync(path.join(root, "docs/reference/resources.md"), "utf8");
    const rowsOf = (name: string) => {
      const sections = page.split(/^#+ /m).filter((section) => section.startsWith(`${name}\n`));
      expect(sections, name).to.have.length(1);
      return sections[0]?.match(/(?<=^\| `)\w+/gm) ?? [];
    };
    const added: Record<string, string[]> = {
      ControlPlane: ["staticPods", "services", "files"],
      ControlPlaneNode: ["values"],
    };
    const { resources, types } = readPackageSchema();
    for (const [token, { properties, inputProperties }] of Object.entries({ ...resources, ...types })) {
      if (properties === undefined) continue;
      const name = token.replace("quorate:index:", "");
      expect(rowsOf(name), name).to.have.members([
        ...Object.keys({ ...inputProperties, ...properties }),
        ...(added[name] ?? []),
      ]);
    }
    // ControlPlaneBackup only throws its upgrade step.
    const classes = Object.keys(quorate).filter((key) => /^[A-Z]/.test(key) && key !== "ControlPlaneBackup");
    for (const name of classes) expect(rowsOf(name)).not.to.be.empty;
    expect(page).not.to.match(/---\|\n(?!\|)/);
  });

  it("describes every key and input", () => {
    const bare = ["stack", "resources"].flatMap((name) =>
      (pages[name]?.() ?? "")
        .split("\n")
        .filter((line) => /^\| `.*\|\s*\|$/.test(line))
        // A `kind` discriminator needs no description.
        .filter((line) => !line.startsWith("| `kind` |")),
    );
    expect(bare).to.deep.equal([]);
    expect(pages.stack?.().match(/^\| `[^`]+` \| +\|/gm), "keys without a type").to.equal(null);
  });
});
