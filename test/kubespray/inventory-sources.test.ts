// Checks how several sources and directories are read, and that the recovery inventory preserves their meaning.

import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { parse } from "yaml";
import { register } from "../../src/cli/inventory";
import { nodesOf } from "../../src/cli/options/nodes";
import { EffectiveVariables } from "../../src/kubespray/read/effective-variables";
import { readSite } from "../../src/kubespray/read/read-site";
import { writeRecovery } from "../../src/kubespray/write/write-recovery";
import { diffWrittenRecovery } from "../../src/kubespray/write/written-recovery";
import { deriveFromInputs } from "../../src/provider/kubespray/inputs";
import { TestContext } from "../cli/test-context";
import { expectWording } from "../wording";
import { sourceCases, threeNodes, writeFiles } from "./source-cases";

describe("an inventory of several sources", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-sources-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const at = (path: string): string => join(folder, path);
  const read = (paths: readonly string[]) => readSite(paths, { paths: [], playbookFolder: undefined });
  const written = (name: string): string => readFileSync(at(`out/${name}`), "utf8");

  async function inventory(
    sources: readonly string[],
    broken = ["cp2"],
    output = "out",
    ...more
  ): Promise<TestContext> {
    const context = new TestContext();
    const program = new Command().exitOverride();
    register(program, context);
    const words = [
      ...sources.flatMap((source) => ["-i", at(source)]),
      ...broken.flatMap((host) => ["--broken-etcd", host]),
      ...["--kubespray-version", "v2.31.0", "-o", at(output), ...more],
    ];
    await program.parseAsync(["inventory", ...words], { from: "user" });
    return context;
  }

  for (const { name, files, sources, etcd, variables } of sourceCases) {
    it(`reads ${name}, and keeps the variables in the recovery`, async () => {
      writeFiles(folder, files);
      const original = new EffectiveVariables(read(sources.map(at)));
      expect(original.tree.hostsOf("etcd")).to.deep.equal(etcd);
      const { out, err, code } = await inventory(sources);
      expect(code, err).to.equal(0);
      const passed = [...out.matchAll(/ -i (\S+)/g)].map(([, path = ""]) => path);
      for (const site of [original, new EffectiveVariables(read(passed))])
        for (const [key, value] of Object.entries(variables))
          expect(site.of("cp1").get(key)?.value, key).to.deep.equal(value);
    });
  }

  it("detects lost quorum when two broken hosts are passed in separate options", async () => {
    writeFiles(folder, { "inventory.ini": threeNodes });
    const repeated = await inventory(["inventory.ini"], ["cp1", "cp2"]);
    expect(repeated.code).to.equal(3);
    expect(repeated.err).to.contain("data-source-missing");
    expect(repeated.err).to.equal((await inventory(["inventory.ini"], ["cp1,cp2"])).err);
  });

  it("keeps the hosts and variables of the first file", async () => {
    writeFiles(folder, {
      "extra.ini": "[kube_node]\nnode5 ip=10.3.0.5\n[all:vars]\nansible_user=ops\n",
      "inventory.ini": `${threeNodes}[kube_node]\nnode4 ip=10.3.0.4\n`,
    });
    expect((await inventory(["extra.ini", "inventory.ini"])).code).to.equal(0);
    expect(written("hosts.ini")).to.contain("[kube_node]\nnode5\nnode4\n").and.to.contain("ansible_user=ops");
  });

  it("notes an address that a later file overrides", async () => {
    writeFiles(folder, { "a.ini": threeNodes, "b.ini": "cp1 ip=10.0.1.1\n" });
    const { out } = await inventory(["a.ini", "b.ini"]);
    const note = out.split("\n").find((line) => line.includes(`${at("b.ini")}:1`));
    expect(note).to.contain(`${at("a.ini")}:2`);
    expectWording(note);
  });

  it("reads the .ini files of a directory only if no other file has etcd hosts, and reports its choice", async () => {
    const readNote = async () =>
      (await inventory(["site"])).out.split("\n").find((line) => line.includes(".ini files"));
    const readsIni = () => read([at("site")]).inventory.hosts.some(({ name }) => name === "only-in-ini");
    writeFiles(folder, {
      "site/inventory.ini": `${threeNodes}[kube_node]\nonly-in-ini ip=10.0.0.9\n`,
      "site/patches/kube-scheduler.yaml": "kind: Pod\n",
    });
    expect(readsIni()).to.equal(true);
    expectWording(await readNote());
    writeFiles(folder, { "site/hosts": threeNodes });
    expect(readsIni()).to.equal(false);
    expectWording(await readNote());
  });

  it("keeps the inventory_dir of each host, where its credentials are", async () => {
    writeFiles(folder, {
      "workers/hosts": "[kube_node]\nnode4 ip=10.0.0.4\n",
      "workers/credentials/key.creds": "unused",
      "site/hosts": threeNodes,
      "site/credentials/key.creds": "used",
      "last/hosts": "[all:vars]\na=1\n",
    });
    await inventory(["workers", "site", "last"]);
    expect(parse(written("recovery-vars.yml"))).to.deep.include({
      quorate_site: at("site"),
      quorate_other_sites: { node4: at("workers") },
    });
    await inventory(["workers", "site", "last"], ["cp2"], "out", "--inventory-as", "/elsewhere/hosts.ini");
    expect([written("credentials/key.creds"), written("recovery-vars.yml").includes("inventory_dir")]).to.deep.equal([
      "used",
      false,
    ]);
  });

  it("refuses a missing source, a broken file, a link loop and an output inside a source, and writes nothing", async () => {
    writeFiles(folder, { "site/hosts": threeNodes, "broken/notes": "one two\n", "loop/hosts": "" });
    symlinkSync(at("loop"), at("loop/again"));
    for (const [sources, output, culprit] of [
      [["none", "site"], "out", "none"],
      [["site", "broken"], "out", "broken/notes:1"],
      [["site", "loop"], "out", "loop/again"],
      [["site"], "site/out", "site/out"],
    ] as const) {
      const { code, err } = await inventory(sources, ["cp2"], output);
      expect(code).to.equal(1);
      expect(err).to.contain(at(culprit));
      expectWording(err);
    }
    expect([at("out"), at("site/out")].filter(existsSync)).to.deep.equal([]);
  });

  it("gives the nodes of all sources to doctor, capture and init", async () => {
    writeFiles(folder, { "site/hosts": threeNodes, "more.ini": "[kube_control_plane]\ncp4 ip=10.0.0.4\n" });
    const { nodes } = await nodesOf({ node: [], service: [], inventory: [at("site"), at("more.ini")] });
    expect(Object.keys(nodes)).to.deep.equal(["cp1", "cp2", "cp3", "cp4"]);
  });

  it("is declared with additionalInventories, and a change in an earlier source's variables is drift", async () => {
    writeFiles(folder, {
      "a/hosts": threeNodes,
      "a/group_vars/all.yml": "x: 1\n",
      "b/hosts": "[kube_node]\nnode4 ip=10.0.0.4\n",
      "b/group_vars/all.yml": "y: 1\n",
    });
    const sources = { programFolder: folder, inventory: "a", additionalInventories: ["b"], output: "out" };
    const inputs = { ...sources, brokenEtcd: ["cp2"], kubesprayVersion: "v2.31.0" };
    const { order, result } = await deriveFromInputs(inputs, () => Promise.reject(new Error("nothing is observed")));
    if (result.kind === "refused") throw new Error(result.violations[0]?.message);
    writeRecovery(order.folder, result.files, order.site);
    expect(written("hosts.ini")).to.contain("node4");
    expect(diffWrittenRecovery(order, result)).to.deep.equal({});
    writeFiles(folder, { "a/group_vars/all.yml": "x: 2\n" });
    expect(diffWrittenRecovery(order, result)).to.have.keys("vars-1/group_vars/all.yml");
  });
});
