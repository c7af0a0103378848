// Checks the documents for stale content: every `quorate ...` command must parse, every config must validate, and every link must resolve.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse } from "yaml";
import type { z } from "zod";
import { declaredRestoreSchema } from "../src/etcd/declaration";
import { cloudFoundryConfig } from "../stacks/cloud-foundry";
import { kubeadmConfig } from "../stacks/kubeadm";
import { recoveryConfig } from "../stacks/kubespray";
import { pksConfig } from "../stacks/pks";
import { parseErrorOf, type ShownCommand } from "./cli/shown-command";

const root = path.resolve(__dirname, "..");
const read = (name: string) => fs.readFileSync(path.join(root, name), "utf8");
const documents = [
  "README.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "SECURITY.md",
  ...fs
    .readdirSync(path.join(root, "docs"), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".md"))
    .map((name) => path.join("docs", name))
    .sort(),
];

/** Matches the end of a command: a shell operator, a comment, or a column of explanation. */
const ends = /\s(?:&&|\|\|?|;|[12]?>>?|<|#)(?:\s|$)|;|\s{2,}|\)/;
/** Matches a quorate command, but not output such as `quorate up: ...`. */
const call =
  /^\s*(?:(?:\$|sudo|npx|\w+=\S*) )*(?:ExecStart=)?(?:[\w./-]*node )?(?:[\w./-]*\/)?quorate(?:\.js)? (?!\w+: )(.+)$/;

function commandsIn(markdown: string): readonly ShownCommand[] {
  const fence = /^( *)```.*\n([\s\S]*?)^ *```$/gm;
  const blocks = [...markdown.matchAll(fence)].map(([, , text = ""]) => text.replaceAll(/ *\\\n\s*/g, " "));
  const spans = [...markdown.replaceAll(fence, "").matchAll(/`([^`]+)`/g)].map(([, text = ""]) =>
    text.replaceAll(/\s+/g, " "),
  );
  const shownIn = (isWhole: boolean) => (text: string) =>
    text.split("\n").flatMap((line) =>
      line.split(ends).flatMap((part) => {
        const [, words] = call.exec(part) ?? [];
        return words === undefined ? [] : [{ text: words.trim(), isWhole }];
      }),
    );
  return [...blocks.flatMap(shownIn(true)), ...spans.flatMap(shownIn(false))];
}

describe("the commands in the documents", () => {
  it("exist and accept the options and arguments shown", () => {
    const faults = documents.flatMap((name) =>
      commandsIn(read(name)).flatMap((shown) => {
        const fault = parseErrorOf(shown);
        return fault === undefined ? [] : [`${name}: ${fault}`];
      }),
    );
    expect(faults).to.deep.equal([]);
  });

  it("are found in code spans and blocks, and misspellings are reported", () => {
    const markdown = [
      "Run `quorate preview\n-s prod` or `quorate trust`, and `quorate doktor`.",
      "```",
      "cd site && PULUMI_STACK=prod npx quorate up --yess --report x.html   # does it",
      "ExecStart=/usr/bin/node /opt/quorate/bin/quorate.js up -s backup \\",
      "  --yes --skip-previw",
      "quorate trust",
      "```",
    ].join("\n");
    const shown = commandsIn(markdown);
    expect(shown).to.have.length(6);
    expect(shown.flatMap((one) => parseErrorOf(one) ?? []).map((fault) => fault.replace(/\n.*/s, ""))).to.deep.equal([
      "quorate up --yess --report x.html: error: unknown option '--yess'",
      "quorate up -s backup --yes --skip-previw: error: unknown option '--skip-previw'",
      "quorate trust: error: missing required argument 'host'",
      "quorate doktor: error: unknown command 'doktor'",
    ]);
  });
});

describe("the declarations in the documents", () => {
  const topologies: Readonly<Record<string, z.ZodObject>> = {
    "cloud-foundry": cloudFoundryConfig,
    kubeadm: kubeadmConfig,
    kubespray: recoveryConfig,
    pks: pksConfig,
  };

  it("use only known stack config keys", () => {
    const known = Object.values(topologies).flatMap(({ shape }) => Object.keys(shape));
    const unknown = documents.flatMap((name) =>
      [...read(name).matchAll(/quorate:([A-Za-z]+)(?!:)\b/g)]
        .map(([, key = ""]) => key)
        .filter((key) => !known.includes(key) && key !== "index")
        .map((key) => `${name}: quorate:${key}`),
    );
    expect(unknown).to.deep.equal([]);
  });

  it("are valid", () => {
    const blocks = documents.flatMap((name) =>
      [...read(name).matchAll(/^```yaml\n([\s\S]*?)^```$/gm)].map(([, text = ""]) => ({ name, value: parse(text) })),
    );
    const faults = blocks.flatMap(({ name, value }) => {
      const { "quorate:topology": topology, ...rest } = value.config ?? {};
      const config = Object.fromEntries(
        Object.entries(rest).map(([key, inner]) => [key.slice("quorate:".length), inner]),
      );
      const restore = value["quorate:etcd"]?.restore;
      const results = [
        ...(topology === undefined ? [] : [topologies[topology]?.safeParse({ topology, ...config })]),
        ...(restore === undefined ? [] : [declaredRestoreSchema.safeParse(restore)]),
      ];
      return results.flatMap((result) => (result?.success ? [] : [`${name}: ${result?.error.message}`]));
    });
    expect(blocks.length).to.be.greaterThan(5);
    expect(faults).to.deep.equal([]);
  });
});

interface Link {
  readonly text: string;
  readonly target: string;
  /** Relative to the repository root. */
  readonly file: string;
  /** GitHub's anchor for a heading, or empty for a link to the page. */
  readonly heading: string;
}

/** The links within the repository. */
function linksIn(name: string, markdown = read(name)): readonly Link[] {
  return [...markdown.matchAll(/\[([^\]]*)\]\((?!https?:)([^)\s]+)\)/g)].map(([, text = "", target = ""]) => {
    const [file = "", heading = ""] = target.split("#");
    return { text, target, heading, file: file === "" ? name : path.join(path.dirname(name), file) };
  });
}

/** Returns the links between a page's title and its text. */
function linksAbove(name: string): readonly Link[] {
  return linksIn(name, read(name).split("\n\n", 2)[1] ?? "");
}

function hasHeading(file: string, heading: string): boolean {
  if (heading === "" || !file.endsWith(".md")) return true;
  const headings = [...read(file).matchAll(/^#+ (.+)$/gm)].map(([, text = ""]) =>
    text
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  );
  return headings.includes(heading);
}

describe("the pages for users", () => {
  const guides = documents.filter((name) => name.startsWith("docs/") && !/^docs\/(decisions|development)\//.test(name));

  it("link only to existing pages and headings", () => {
    const dead = documents.flatMap((name) =>
      linksIn(name)
        .filter(({ file, heading }) => !fs.existsSync(path.join(root, file)) || !hasHeading(file, heading))
        .map(({ target }) => `${name}: ${target}`),
    );
    expect(dead).to.deep.equal([]);
  });

  it("are all in the index of their language", () => {
    const missing = guides.filter((name) => {
      const index = `docs/${name.startsWith("docs/ko/") ? "ko/" : ""}README.md`;
      return name !== index && !linksIn(index).some(({ file }) => file === name);
    });
    expect(missing).to.deep.equal([]);
  });

  it("link to their translation at the top, in both languages", () => {
    const korean = guides.filter((name) => name.startsWith("docs/ko/"));
    const others = korean.map((name) => linksAbove(name).find(({ text }) => text === "English")?.file ?? "");
    const back = others.map((name) => name && linksAbove(name).find(({ text }) => text === "한국어")?.file);
    expect(korean).to.include("docs/ko/README.md");
    expect(back).to.deep.equal(korean);
  });
});
