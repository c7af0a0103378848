// Checks that the documents refer to existing files, and that all decision records have the same format.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { compileErrorsOf } from "./compile";

const root = path.resolve(__dirname, "..");
const read = (name: string) => fs.readFileSync(path.join(root, name), "utf8");
const decisions = fs.readdirSync(path.join(root, "docs/decisions")).filter((name) => /^\d/.test(name));

describe("documents", () => {
  it("refer only to existing files and directories", () => {
    const pages = ["architecture", "glossary", "safety", "security"].map((name) => `docs/${name}.md`);
    const development = fs.readdirSync(path.join(root, "docs/development")).map((name) => `docs/development/${name}`);
    const documents = ["README.md", "CONTRIBUTING.md", ...pages, ...development];
    const named = [...documents, ...decisions.map((name) => `docs/decisions/${name}`)].flatMap((document) =>
      [...read(document).matchAll(/`((?:src|test|templates|docs|bin)\/[\w./-]+)`/g)].map(([, place = ""]) => ({
        document,
        place,
      })),
    );
    const shown = modulesIn("docs/development/extending.md");
    expect(named.filter(({ place }) => !shown.has(place) && !fs.existsSync(path.join(root, place)))).to.deep.equal([]);
  });

  it("open with the tested kubeadm example, and have the same code blocks in Korean", () => {
    const blocksOf = (name: string) => read(name).match(/^```[\s\S]*?^```$/gm);
    const programOf = (name: string) => read(`stacks/examples/${name}`).replace(/^(\/\/.*\n)+\n/, "");
    expect(blocksOf("README.md")?.slice(0, 2)).to.deep.equal([
      "```sh\nnpm ci && npm run demo\nnpm ci && npm test\n```",
      `\`\`\`ts\n${programOf("kubeadm.ts")}\`\`\``,
    ]);
    expect(blocksOf("docs/ko/README.md")).to.deep.equal(blocksOf("README.md"));
    const withoutSite = (name: string) => programOf(name).replace(/access: \{.*?\}|"[\w./]*(manifests|files)"/g, "");
    expect(withoutSite("simulated/index.ts")).to.equal(withoutSite("kubeadm.ts"));
  });

  it("show example modules that compile at their stated paths", function () {
    this.timeout(120_000);
    const shown = modulesIn("docs/development/extending.md");
    expect([...shown.keys()]).to.have.length(2);
    expect(compileErrorsOf(shown)).to.deep.equal([]);
  });
});

/** Returns a document's complete example modules by path. The first line of each module states its path. */
function modulesIn(document: string): ReadonlyMap<string, string> {
  const blocks = [...read(document).matchAll(/^( *)```ts\n([\s\S]*?)^ *```$/gm)];
  const texts = blocks.map(([, indent = "", text = ""]) => text.replaceAll(new RegExp(`^${indent}`, "gm"), ""));
  return new Map(texts.flatMap((text) => [[/^\/\/ (src\/[\w./-]+\.ts):/.exec(text)?.[1] ?? "", text] as const]));
}

describe("decisions", () => {
  it("have a number, a status, a date, and the same sections", () => {
    const form =
      /^# (\d{4}): .+\n\n- Status: accepted\n- Date: \d{4}-\d\d-\d\d\n\n## Context\n[\s\S]+\n## Decision\n[\s\S]+\n## Refused options\n/;
    const odd = decisions.filter((name) => form.exec(read(`docs/decisions/${name}`))?.[1] !== name.slice(0, 4));
    expect(odd).to.deep.equal([]);
  });

  it("are listed by their titles", () => {
    const lines = decisions.map((name) => {
      const [number = "", title = ""] = read(`docs/decisions/${name}`)
        .slice(2)
        .split("\n", 1)
        .join("")
        .split(/: (.*)/);
      return `- [${number}](${name}) ${title}`;
    });
    const listed = read("docs/decisions/README.md")
      .split("\n")
      .filter((line) => line.startsWith("- "));
    expect(listed).to.deep.equal(lines);
  });
});
