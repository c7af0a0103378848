// Declared files across upgrades: what `up` reverts, and what `capture --update` adopts.

import { expect } from "chai";
import { updateDeclaration } from "../../../../src/control-plane/capture/declaration";
import { followsMembers } from "../../../../src/control-plane/plan/changes/member-references";
import { findLiveFiles } from "../../../../src/control-plane/plan/changes/outdated";
import { mapStrings } from "../../../../src/core/json";
import { fileAt } from "../../../../src/nodes/world/disk";
import { type Fault, observeNode } from "../../../../src/simulator";
import { declareKubeadmFiles, kubeadmPaths, withKubeadmFiles } from "../../../../src/simulator/kubeadm-files";
import { reasonsOf, Site, upgraded } from "./site";

const node = "cp-0";
const path = kubeadmPaths.kubeletConfiguration;
const setPods = (count: number): Fault => ({ kind: "file-edited", node, path, from: "110", to: String(count) });
const kubeletAt = (version: string): Fault => ({
  kind: "package-upgraded",
  node,
  service: "kubelet",
  version,
  rejects: "--dropped",
});
const restart: Fault = { kind: "reader-restarted", node, reader: "kubelet" };
const remove: Fault = { kind: "file-removed", node, path };
const dropIn: Fault = {
  kind: "file-written",
  node,
  path: "/etc/systemd/system/kubelet.service.d/20-new.conf",
  text: "[Service]\nNice=1\n",
};

describe("declared files and deliberate change", function () {
  this.timeout(120_000);
  let site: Site;
  const text = () => fileAt(site.world, node, path).text;
  const isWritten = () => site.preview().steps.some(({ kind }) => kind === "writeFile" || kind === "archiveFile");
  const update = () => {
    const result = updateDeclaration(site.controlPlane, [observeNode(site.world, node, site.controlPlane)], {
      ...site.recorded,
      backups: [],
    });
    site.controlPlane = result.declaration;
    return result.nodeFiles.kept.map(({ kind }) => kind);
  };
  const edit = () => {
    site.controlPlane = mapStrings(site.controlPlane, (old) =>
      old.replace("maxPods: 110", "maxPods: 50"),
    ) as Site["controlPlane"];
  };

  beforeEach(async () => {
    site = new Site(1);
    site.world = withKubeadmFiles(site.world);
    site.controlPlane = declareKubeadmFiles(site.controlPlane);
    await site.settles();
    update();
  });

  for (const [name, faults, isRepaired] of [
    ["an edit at the same version", [setPods(20)], true],
    ["a missing file after a patch update", [kubeletAt("1.33.1"), remove], true],
    ["a fatal edit after a patch update", [kubeletAt("1.33.1"), setPods(-1), restart], true],
    ["a fatal loss after a minor upgrade", [kubeletAt("1.34.0"), remove, restart], true],
    ["a change with a patch update", [kubeletAt("1.33.1"), setPods(20)], false],
    ["a package's new drop-in", [kubeletAt("1.34.0"), dropIn], false],
    ["a missing file after a minor upgrade", [kubeletAt("1.34.0"), remove], false],
  ] as const) {
    it(`${isRepaired ? "repairs" : "keeps"} ${name}`, () => {
      site.inject(...faults);
      expect(isWritten()).to.equal(isRepaired);
      expect(reasonsOf(site.preview())).to.deep.equal(isRepaired ? [] : ["file-changed-by-upgrade"]);
    });
  }

  it("keeps and adopts what kubeadm wrote before the kubelet's upgrade [guard: revert-upgraded-file]", async () => {
    site.inject(upgraded(node), setPods(20));
    await site.up();
    expect(text()).to.contain("maxPods: 20");
    expect(reasonsOf(site.preview())).to.include("file-changed-by-upgrade");
    expect(update()).to.deep.equal([]);
    site.inject(remove);
    await site.settles();
    expect(text()).to.contain("maxPods: 20");
  });

  it("keeps a valid file of a working reader whose version is unknown, and reports it as outdated", () => {
    const outdatedAfter = (...faults: readonly Fault[]) => {
      site.inject(...faults);
      const seen = structuredClone(observeNode(site.world, node, site.controlPlane));
      for (const reader of seen.files.value.readers) reader.version = undefined;
      return findLiveFiles(site.controlPlane, [seen], site.recorded.lastApplied);
    };
    expect(outdatedAfter(setPods(20), restart)).to.deep.equal([{ node, pod: "", setting: path }]);
    expect(outdatedAfter(remove)).to.deep.equal([]);
  });

  it("asks for consent without the digest of a file that has a password", () => {
    const { world } = site;
    const [{ blockers, outdatedFiles }, other] = ["hunter22", "hunter23"].map((password) => {
      site.world = world;
      site.inject(kubeletAt("1.34.0"), { ...dropIn, text: `[Service]\nEnvironment=PASSWORD=${password}\n` });
      return site.preview();
    });
    expect(blockers[0].risks).to.have.length(1).and.to.deep.equal(other.blockers[0].risks);
    expect(outdatedFiles).to.deep.equal([{ node, pod: "", setting: dropIn.path }]);
  });

  it("keeps a hosts entry that moved to a current node, and repairs one that leads elsewhere", () => {
    site.controlPlane.nodes[node].files["/etc/hosts"] = { kind: "shared", entries: { api: ["192.0.2.1"] } };
    const reasonsWith = (text: string) => {
      site.inject({ kind: "file-written", node, path: "/etc/hosts", text });
      return [isWritten(), ...reasonsOf(site.preview())];
    };
    expect(reasonsWith("10.0.0.11 api\n")).to.deep.equal([false, "file-changed-by-upgrade"]);
    expect(reasonsWith("192.0.2.9 api\n")).to.deep.equal([true]);
  });

  it("tells backends that follow the members from mistakes", () => {
    const { world, controlPlane } = new Site(3);
    const cluster = { controlPlane, observations: [observeNode(world, node, controlPlane)] };
    for (const line of [
      "server cp HOST:6443 check",
      "server HOST:6443;",
      "real_server HOST 6443 {",
      "unicast_peer { HOST }",
    ]) {
      const textOf = (hosts: number[]) => hosts.map((host) => line.replace("HOST", `10.0.0.${host}`)).join("\n");
      const follows = (declared: number[], live: number[]) =>
        followsMembers(
          { kind: "configuration", services: ["haproxy"], content: textOf(declared) },
          textOf(live),
          cluster,
        );
      expect([follows([11], [11, 12]), follows([11, 99], [11]), follows([99], [13])], line).not.to.include(false);
      expect([follows([11, 12], [11]), follows([11], [99]), follows([11], [11])], line).not.to.include(true);
    }
  });

  it("refuses an outdated copy of the declaration, until the printed consent is given", async () => {
    const outdated = site.controlPlane;
    site.inject(kubeletAt("1.34.0"), setPods(20), restart);
    update();
    await site.settles();
    site.controlPlane = outdated;
    const [{ id }] = site.preview().blockers[0].risks;
    site.controlPlane = { ...outdated, accept: [id] };
    expect(site.preview().blockers).to.deep.equal([]);
    await site.settles();
    expect(text()).to.contain("maxPods: 110");
  });

  it("keeps and applies the owner's edit, also after an upgrade [guard: adopt-damage-or-overwrite-edit]", async () => {
    site.inject(kubeletAt("1.34.0"), restart);
    edit();
    expect(isWritten()).to.equal(true);
    expect(update()).to.deep.equal(["edited"]);
    await site.settles();
    expect(text()).to.contain("maxPods: 50");
  });

  it("advises a restart before the capture of a change that the kubelet has not loaded", () => {
    const commands = () => String(site.preview().blockers[0].nextStep).split(";")[0].match(/`.*?`/g);
    site.inject({ ...setPods(20), to: "110\nserializeImagePulls: false" });
    expect(commands()).to.deep.equal(["`systemctl restart kubelet`", "`quorate capture --update`"]);
    site.inject(restart);
    expect(commands()).to.deep.equal(["`quorate capture --update`"]);
    expect(update()).to.deep.equal([]);
  });

  it("adopts no file that is not loaded, stops its reader or is lost [guard: adopt-unproven-file]", () => {
    const before = site.controlPlane;
    for (const [fault, kind] of [
      [setPods(-1), "unloaded"],
      [restart, "faulty"],
      [remove, "faulty"],
    ] as const) {
      site.inject(fault);
      expect(update()).to.deep.equal([kind]);
      expect(site.controlPlane).to.deep.equal(before);
    }
  });
});
