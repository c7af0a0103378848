// Checks that every documented command is either run by a test or listed in left-out.ts with a reason.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { etcdPages } from "./etcd-pages";
import { installPages } from "./install-pages";
import { kubesprayPage, kubesprayRows } from "./kubespray-pages";
import { leftOut } from "./left-out";
import { objectPages } from "./object-pages";
import { note } from "./outcomes";
import { blocksOf, commandsOf, pages } from "./page";
import { pksPages } from "./pks-pages";
import { pulumiPages } from "./pulumi-pages";
import { readme, realPages } from "./real-pages";
import { simulatedPages } from "./simulated-pages";
import { tutorial } from "./tutorial";

interface Rows {
  readonly [page: string]: readonly { readonly types: string }[];
}

const tables: readonly Rows[] = [
  simulatedPages,
  realPages,
  pksPages,
  pulumiPages,
  ...etcdPages,
  objectPages,
  installPages,
  { "README.md": readme, "docs/tutorial.md": tutorial, [kubesprayPage]: Object.values(kubesprayRows) },
];

describe("the documented commands", () => {
  const commands = pages.flatMap(commandsOf);

  it("are each run by a test or left out with a reason", () => {
    const untested = commands.filter(({ page, text }) => {
      const isTested = tables.some((table) => table[page]?.some(({ types }) => text.startsWith(types)));
      const reason = Object.entries(leftOut).find(([prefix]) => text.startsWith(prefix))?.[1];
      if (!isTested && reason !== undefined) note({ page, command: text, outcome: `not run: ${reason}` });
      return !isTested && reason === undefined;
    });
    expect(untested.map(({ page, text }) => `${page}: ${text}`)).to.deep.equal([]);
  });

  it("are not hidden in a block that counts as output", () => {
    const hidden = pages.flatMap((page) =>
      blocksOf(page)
        .filter(
          ({ language, text }) => ["", "text"].includes(language) && /^(quorate|npm|pulumi) [a-z-]+( |$)/m.test(text),
        )
        .map(({ text }) => `${page}: ${text}`),
    );
    expect(hidden).to.deep.equal([]);
  });

  it("are the same in Korean, with the same output", () => {
    const korean = readdirSync(join(__dirname, "../../docs/ko"), { recursive: true, encoding: "utf8" });
    for (const name of korean.filter((file) => file.endsWith(".md")))
      expect(blocksOf(`docs/ko/${name}`), name).to.deep.equal(blocksOf(name === "README.md" ? name : `docs/${name}`));
  });

  it("include every command that is listed as left out", () => {
    const stale = Object.keys(leftOut).filter((prefix) => !commands.some(({ text }) => text.startsWith(prefix)));
    expect(stale).to.deep.equal([]);
  });
});
