// A project whose files git or an editor has saved in another form, on simulated nodes.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { mapValues } from "../../../src/core/json";
import type { DeclaredFiles } from "../../../src/nodes/files/declaration";
import { arrangeTree } from "../../../src/nodes/files/tree/arrange";
import { readTree } from "../../../src/nodes/files/tree/read";
import { emptyTree, type FileTree, filesOf } from "../../../src/nodes/files/tree/tree";
import { fileAt, putFile, textContent } from "../../../src/nodes/world/disk";
import { applyEdits, treeEdits } from "../../../src/project/node-files/edits";
import { openWorldFile } from "../../../src/simulator";
import { declareKubeadmFiles, kubeadmPaths, withKubeadmFiles } from "../../../src/simulator/kubeadm-files";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../simulator/worlds";

const nodes = [0, 1, 2].map((at) => ({
  name: `cp-${at}`,
  values: { address: `10.0.0.1${at + 1}` },
  sharesCommon: true,
}));
const script = "/usr/local/bin/etcd-pre";
const { runtimeConfiguration: runtime } = kubeadmPaths;

/** What the nodes had at the capture. */
const captured: Readonly<Record<string, string>> = {
  [script]: "#!/bin/sh\nmkdir -p /run/etcd\n",
  "/etc/site/windows.cfg": "\ufeffglobal\r\n  daemon\r\n",
  "/etc/site/commented.json": "// Its reader accepts comments.\n{}\n",
};
const capturedFiles = mapValues(captured, (content) => ({ kind: "configuration", content })) as DeclaredFiles;

const asLinux = (text: string) => text.replace(/^\ufeff/, "").replaceAll("\r\n", "\n");
const asWindows = (text: string) => `\ufeff${asLinux(text).replaceAll("\n", "\r\n")}`;

describe("a project in another checkout", function () {
  this.timeout(300_000);
  let site: SimulatedControlPlane;
  let tree: FileTree;
  const place = (name: string) => path.join(site.project.folder, "stacks", name);
  const live = (file: string) => fileAt(openWorldFile(site.world).read(), "cp-0", file).text;

  function saveAll(convert: (text: string) => string): void {
    for (const folder of [place("files"), place("demo")])
      for (const entry of fs.readdirSync(folder, { recursive: true, withFileTypes: true })) {
        const file = path.join(entry.parentPath, entry.name);
        if (entry.isFile()) fs.writeFileSync(file, convert(fs.readFileSync(file, "utf8")));
      }
  }

  beforeEach(async () => {
    site = createSimulatedControlPlane("prod");
    await openWorldFile(site.world).change((before) => {
      let world = withKubeadmFiles(before);
      for (const { name } of nodes)
        for (const [file, text] of Object.entries(captured)) world = putFile(world, name, file, textContent(text));
      return { world, result: undefined };
    });
    const declared = declareKubeadmFiles(etcdDeclaration()).nodes;
    tree = arrangeTree(
      mapValues(declared, ({ files }) => ({ ...files, ...capturedFiles })),
      nodes,
      emptyTree,
    );
    applyEdits(treeEdits(place("files"), emptyTree, tree));
    fs.appendFileSync(place("Pulumi.prod.yaml"), "  quorate:files: files\n");
  });
  afterEach(() => site.project.remove());

  it("has the captured bytes, and needs no edit", () => {
    for (const convert of [asWindows, asLinux]) {
      saveAll(convert);
      expect(readTree(place("files"), {})).to.deep.equal(tree);
      expect(treeEdits(place("files"), tree, tree)).to.deep.equal([]);
    }
    fs.writeFileSync(place(`files/common${script}`), Buffer.from(asWindows(captured[script]), "utf16le"));
    expect(readTree(place("files"), {})).to.deep.equal(tree);
  });

  it("reads an edit and a secret with LF, unless the entry keeps its line endings, also after a capture", () => {
    const name = `common${script}`;
    const edit = "#!/bin/sh\ntrue\n";
    expect(readTree(place("files"), { [name]: asWindows(edit) }).contents[name]).to.equal(edit);
    fs.writeFileSync(place(`files/${name}`), asWindows(edit));
    expect(readTree(place("files"), {}).contents[name]).to.equal(edit);
    const files = Object.fromEntries(nodes.map((node) => [node.name, filesOf(tree, node)]));
    Object.assign(tree.index.common[script], { keepLineEndings: true });
    applyEdits(treeEdits(place("files"), tree, arrangeTree(files, nodes, tree)));
    expect(readTree(place("files"), {}).contents[name]).to.equal(asWindows(edit));
  });

  it("changes no file, repairs a script that has CRLF on a node, and refuses an invalid edit", async () => {
    await site.project.initStack("prod");
    saveAll(asWindows);
    await site.inject({ kind: "file-written", node: "cp-0", path: script, text: asWindows(captured[script]) });
    const written = expectExit(await site.project.up(), 0).match(/cp-\d: write \S+/g);
    expect([...new Set(written)]).to.deep.equal([`cp-0: write ${script}`]);
    expect(mapValues(captured, (_, file) => live(file))).to.deep.equal(captured);
    saveAll(asLinux);
    expectExit(await site.project.preview("--expect-no-changes"), 0);
    fs.appendFileSync(place(`files/common${runtime}`), "[plugins\n");
    const { exitCode, output } = await site.project.up();
    expect(exitCode).not.to.equal(0);
    expect(output).to.contain(
      `cp-0, cp-1, cp-2: the declared file ${runtime} is invalid: it is not valid TOML at line 4`,
    );
    expect(live(runtime)).not.to.contain("plugins");
  });
});
