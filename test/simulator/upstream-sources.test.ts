// Every simulated behaviour that cannot be tested against the real system must name its upstream source, both in the table and in
// its own source file.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { foundationTable } from "../../src/simulator/drill/foundation/drill";
import { upstreamSources } from "./upstream-sources";

const root = path.resolve(__dirname, "../../src");
const folders = [
  ["bosh/simulated", /\.ts$/],
  ["simulator/drill/foundation", /\.ts$/],
  ["simulator/drill/director", /^operator\.ts$/],
] as const;
const files = folders.flatMap(([folder, pattern]) =>
  fs
    .readdirSync(path.join(root, folder))
    .filter((name) => pattern.test(name))
    .map((name) => ({ name: `${folder}/${name}`, text: fs.readFileSync(path.join(root, folder, name), "utf8") })),
);
const behaviours = files.flatMap(({ name, text }) =>
  [...text.matchAll(/^export (?:async )?(?:function\*? |class )(\w+)/gm)].map((match) => `${name}: ${match[1]}`),
);

describe("a simulated behaviour that cannot be tested against the real system", () => {
  it("is listed in the table of sources, which has no stale entries", () => {
    expect(behaviours.length).to.be.above(50);
    expect(Object.keys(upstreamSources).sort()).to.deep.equal([...behaviours].sort());
  });

  it("names a repository and a file", () => {
    const vague = Object.entries(upstreamSources).filter(
      ([, source]) =>
        !("ours" in source) && !(/^[\w-]+\/[\w-]+$/.test(source.repository) && /\S\.\w+$|\/\w+$/.test(source.file)),
    );
    expect(vague).to.deep.equal([]);
  });

  it("names the upstream repository in its source file", () => {
    const modelled = Object.entries(upstreamSources).flatMap(([key, source]) =>
      "ours" in source ? [] : [{ file: key.split(":")[0] ?? "", repository: source.repository }],
    );
    const unattributed = modelled.filter(({ file, repository }) => {
      const text = files.find(({ name }) => name === file)?.text ?? "";
      return !text.includes("Source: ") || !text.includes(repository);
    });
    expect([
      ...new Set(unattributed.map(({ file, repository }) => `${file} does not name ${repository}`)),
    ]).to.deep.equal([]);
  });

  it("has a source for every model parameter", () => {
    const without = Object.entries(foundationTable).filter(
      ([, { source }]) =>
        !/^(assumed|measured in a .*(recovery exercise|outage test)|[\w-]+\/[\w-]+ \S+|\S+\/\S+)/.test(source),
    );
    expect(without.map(([name]) => name)).to.deep.equal([]);
  });
});
