// The edit or revert of a manifest goes through the rollout of the files: one node, checked, and taken back if its pod fails.

import { expect } from "chai";
import { updateDeclaration } from "../../../../src/control-plane/capture/declaration";
import { diagnoseNodes } from "../../../../src/control-plane/doctor/diagnose";
import { findingsOf } from "../../../../src/control-plane/text/findings";
import { diskOf, fileAt } from "../../../../src/nodes/world/disk";
import { setManifestAttributes } from "../../../../src/nodes/world/manifest-files";
import { nodeOf, withNode } from "../../../../src/nodes/world/node-world";
import { changedFilesIn } from "../../../../src/runs/record/changed-file";
import { shownSecrets } from "../../../../src/runs/record/plan-secrets";
import { changedFilesOf } from "../../../../src/runs/undo/changed-files";
import { type Fault, memoryWorld, observeNode, simulatedNodes } from "../../../../src/simulator";
import { kubeadmPaths } from "../../../../src/simulator/kubeadm-files";
import { edited, reasonsOf, removed, Site, writesOf } from "../../../control-plane/plan/changes/site";

const apiServer = "kube-apiserver";
const scheduler = "kube-scheduler";
const breakDeclaration = (site: Site) => site.declare("pki/apiserver.crt", "pki/apiserver.ctr", [apiServer]);
const recordsOf = (site: Site) =>
  site.nodes.flatMap((node) => Object.values(diskOf(site.world, node).records).map(({ state }) => `${node} ${state}`));

describe("the rollout of a manifest", function () {
  this.timeout(120_000);

  it("changes one node at a time, and leaves no record [guard: hold-rollout-manifests]", async () => {
    const site = await Site.withFiles(3);
    site.declare("--leader-elect=true", "--leader-elect=false", [scheduler]);
    const writes = site.preview().steps.filter(({ kind, isForecast }) => kind === "writeManifest" && !isForecast);
    expect(writes.map(({ node }) => node)).to.deep.equal(["cp-0"]);
    const { applied } = await site.settles();
    expect(applied.map(({ kind, node }) => `${node} ${kind}`)).to.deep.equal(
      site.nodes.flatMap((node) => [`${node} writeManifest`, `${node} settleFiles`]),
    );
    expect(recordsOf(site)).to.deep.equal([]);
  });

  it("takes a bad edit back, and tries it on no node until it is corrected [guard: take-back-failed-manifest]", async () => {
    const site = await Site.withFiles(3);
    const good = site.controlPlane;
    breakDeclaration(site);
    const { applied, plan } = await site.up();
    expect(writesOf(applied)).to.deep.equal([`cp-0 ${apiServer}`, `cp-0 ${apiServer}`]);
    expect([reasonsOf(plan), plan.problems, recordsOf(site)]).to.deep.equal([["file-rejected"], [], ["cp-0 rejected"]]);
    expect(site.live("cp-0", apiServer)).to.contain("pki/apiserver.crt");

    site.inject(edited("cp-0", scheduler, "scheduler.conf", "scheduler.cnof"));
    expect(writesOf((await site.up()).applied)).to.deep.equal([`cp-0 ${scheduler}`]);
    const seen = site.nodes.map((node) => observeNode(site.world, node, site.controlPlane));
    const { adopted } = updateDeclaration(site.controlPlane, seen, { ...site.recorded, backups: [] });
    expect(adopted.map(({ node, pod }) => `${node} ${pod}`)).to.deep.equal(
      site.nodes.map((node) => `${node} ${apiServer}`),
    );
    site.controlPlane = good;
    await site.settles();
    expect(recordsOf(site)).to.deep.equal([]);
  });

  it("takes back the edit of a single API server, and keeps a good edit of its scheduler", async () => {
    const site = await Site.withFiles(1);
    breakDeclaration(site);
    site.declare("--leader-elect=true", "--leader-elect=false", [scheduler]);
    expect(reasonsOf((await site.up()).plan)).to.deep.equal(["file-rejected"]);
    expect(site.live("cp-0", apiServer)).to.contain("pki/apiserver.crt");
    expect(site.live("cp-0", scheduler)).to.contain("--leader-elect=false");
  });

  it("lets the next run take back what a killed one has written", async () => {
    const site = await Site.withFiles(1);
    breakDeclaration(site);
    const holder = memoryWorld(site.world);
    await simulatedNodes(holder, { controlPlane: site.controlPlane }).apply(site.preview().steps[0]);
    site.world = holder.read();
    site.inject();
    expect(reasonsOf((await site.up()).plan)).to.deep.equal(["file-rejected"]);
    expect(site.live("cp-0", apiServer)).to.contain("pki/apiserver.crt");
  });

  it("takes an edit back on a node without declared files, and keeps its password out of the record", async () => {
    const site = await Site.adopted(1);
    site.declarePassword(apiServer, "0ld-passw0rd");
    await site.settles();
    breakDeclaration(site);
    expect(reasonsOf((await site.up()).plan)).to.deep.equal(["file-rejected"]);
    expect(site.live("cp-0", apiServer)).to.contain("pki/apiserver.crt");
    expect(JSON.stringify(nodeOf(site.world, "cp-0").manifests)).to.contain("0ld-passw0rd");
    expect(JSON.stringify(diskOf(site.world, "cp-0").records))
      .to.contain("DB_PASSWORD")
      .and.not.to.contain("passw0rd");
    expect((await site.up()).applied).to.deep.equal([]);
  });

  it("makes a change without a record wait until another node's record is settled", async () => {
    const site = await Site.adopted(3);
    site.declarePassword(apiServer, "0ld-passw0rd");
    await site.settles();
    const { nodes } = site.controlPlane;
    site.declare("--leader-elect=true", "--leader-elect=false", [scheduler]);
    const first = site.controlPlane.nodes["cp-0"];
    site.controlPlane = { ...site.controlPlane, nodes };
    site.declarePassword(apiServer, "n3w-passw0rd");
    site.controlPlane = { ...site.controlPlane, nodes: { ...site.controlPlane.nodes, "cp-0": first } };
    expect((await site.settles()).applied.map(({ kind, node }) => `${node} ${kind}`)).to.deep.equal([
      "cp-0 writeManifest",
      "cp-0 settleFiles",
      "cp-1 writeManifest",
      "cp-2 writeManifest",
    ]);
  });

  it("writes no edit while the records cannot be read", async () => {
    const site = await Site.adopted(1);
    breakDeclaration(site);
    await site.up();
    site.world = withNode(site.world, "cp-0", { unseen: { files: "timed out" } });
    const { applied, plan } = await site.up();
    expect([applied, reasonsOf(plan)]).to.deep.equal([[], ["observation-unknown"]]);
  });

  for (const node of ["cp-0", "cp-1"])
    it(`repairs a manifest on ${node} without the edit that cp-0 has rejected [guard: repair-with-rejected-edit]`, async () => {
      const site = await Site.adopted(3);
      breakDeclaration(site);
      await site.up();
      for (const fault of [edited(node, apiServer, "pki/sa.pub", "pki/sa.pbu"), removed(node, apiServer)]) {
        site.inject(fault);
        const { applied, plan } = await site.up();
        expect([writesOf(applied), plan.problems]).to.deep.equal([[`${node} ${apiServer}`], []]);
        expect(site.live(node, apiServer)).to.contain("pki/apiserver.crt").and.to.contain("pki/sa.pub");
        expect(new Set(reasonsOf(plan))).to.deep.equal(new Set(["file-rejected"]));
      }
    });

  for (const fault of [edited("cp-0", apiServer, "pki/sa.pub", "pki/sa.pbu"), removed("cp-0", apiServer)])
    it(`keeps an edit out of a repair (${fault.kind}) while the records are unknown [guard: repair-with-unchecked-edit]`, async () => {
      const site = await Site.adopted(1);
      breakDeclaration(site);
      await site.up();
      site.inject(fault);
      site.world = withNode(site.world, "cp-0", { unseen: { files: "timed out" } });
      const { applied, plan } = await site.up();
      expect([writesOf(applied), new Set(reasonsOf(plan))]).to.deep.equal([[], new Set(["observation-unknown"])]);
      site.world = withNode(site.world, "cp-0", { unseen: {} });
      expect((await site.up()).plan.problems).to.deep.equal([]);
      expect(site.live("cp-0", apiServer)).to.contain("pki/apiserver.crt").and.to.contain("pki/sa.pub");
    });

  it("repairs a manifest without an edit while the records are unknown, and doctor reports them", async () => {
    const site = await Site.adopted(1);
    site.inject(removed("cp-0", apiServer));
    site.world = withNode(site.world, "cp-0", { unseen: { files: "timed out" } });
    expect(writesOf((await site.up()).applied)).to.deep.equal([`cp-0 ${apiServer}`]);
    const { findings } = diagnoseNodes(site.controlPlane, [observeNode(site.world, "cp-0", site.controlPlane)]);
    expect(findings.map(({ severity, cause }) => `${severity} ${cause}`).join()).to.match(
      /^fault .*records of changes/,
    );
  });

  it("repairs a lost manifest without a rejected edit, whose record is on an unreachable node", async () => {
    const site = await Site.adopted(3);
    breakDeclaration(site);
    const { plan } = await site.up();
    expect(findingsOf(plan).flatMap(({ difference }) => difference ?? [])).to.deep.equal(["edit", "edit", "edit"]);
    site.inject(
      { kind: "unreachable", node: "cp-0", level: "timeout", message: "timed out" },
      removed("cp-1", apiServer),
    );
    expect((await site.up()).plan.problems).to.deep.equal([]);
    for (const node of site.nodes) expect(site.live(node, apiServer)).to.contain("pki/apiserver.crt");
  });

  it("does not write a rejected edit to a node whose pod is down for another reason", async () => {
    const site = await Site.adopted(3);
    breakDeclaration(site);
    await site.up();
    const [image] = site.live("cp-1", apiServer).split(" ");
    site.inject(
      { kind: "image-missing", node: "cp-1", image },
      { kind: "power-lost", node: "cp-1" },
      { kind: "power-back", node: "cp-1" },
    );
    expect(writesOf((await site.up()).applied)).to.deep.equal([]);
  });

  it("takes a change back although the gate refuses another manifest of the node", async () => {
    const site = await Site.adopted(3);
    site.inject(edited("cp-2", scheduler, "scheduler.conf", "scheduler.cnof"));
    site.declare("scheduler.conf", "scheduler.cnof", [scheduler]);
    breakDeclaration(site);
    expect(reasonsOf((await site.up()).plan)).to.include("file-rejected");
    for (const node of site.nodes) expect(site.live(node, apiServer)).to.contain("pki/apiserver.crt");
    expect(recordsOf(site).join()).to.match(/^cp-\d rejected$/);
  });

  it("leaves a rejected edit alone in a run that only repairs, which succeeds", async () => {
    const site = await Site.withFiles(3);
    breakDeclaration(site);
    await site.up();
    site.controlPlane = { ...site.controlPlane, repairsOnly: true };
    site.inject(edited("cp-1", scheduler, "scheduler.conf", "scheduler.cnof"));
    expect(writesOf((await site.settles()).applied)).to.deep.equal([`cp-1 ${scheduler}`]);
    expect(recordsOf(site)).to.deep.equal(["cp-0 rejected"]);
  });

  it("keeps no record of a repair, which has nothing to go back to", async () => {
    const site = await Site.withFiles(1);
    site.inject(edited("cp-0", scheduler, "scheduler.conf", "scheduler.cnof"));
    expect((await site.settles()).applied.map(({ kind, record }) => [kind, record])).to.deep.equal([
      ["writeManifest", undefined],
    ]);
  });

  it("notes a manifest that every user may write, and does not write it with that mode", async () => {
    const site = await Site.withFiles(1);
    site.world = setManifestAttributes(site.world, "cp-0", `${scheduler}.yaml`, { mode: "0666" });
    expect(site.preview().notes.map(({ kind }) => kind)).to.include("manifest-writable");
    site.declare("--leader-elect=true", "--leader-elect=false", [scheduler]);
    expect(site.preview().steps[0].mode).to.equal("0600");
  });

  it("does not call a file unloaded that the API server reloads", async () => {
    const site = await Site.withFiles(1);
    const text = "kind: AuthorizationConfiguration\n";
    site.inject({ kind: "file-written", node: "cp-0", path: kubeadmPaths.auditPolicy, text });
    const finding = findingsOf(site.preview()).find(({ path }) => path === kubeadmPaths.auditPolicy);
    expect(finding?.evidence).to.contain("may be in force already");
  });

  it("sets the modes of a node in one step, which undo knows file by file", async () => {
    const site = await Site.withFiles(1);
    const paths = [kubeadmPaths.runtimeConfiguration, kubeadmPaths.kubeletConfiguration];
    site.inject(...paths.map((path): Fault => ({ kind: "file-mode-set", node: "cp-0", path, mode: "0666" })));
    const observations = [observeNode(site.world, "cp-0", site.controlPlane)];
    const [step, ...others] = (await site.settles()).applied;
    expect([others, paths.map((path) => fileAt(site.world, "cp-0", path).mode)]).to.deep.equal([[], ["0644", "0644"]]);
    const event = { kind: "step-ended", step, outcome: { kind: "done" }, observations };
    const changed = changedFilesOf([{ kind: "step-ended", ...changedFilesIn(event, site.controlPlane, shownSecrets) }]);
    expect(changed.map(({ path, before }) => `${path} ${before?.mode}`)).to.have.members(
      paths.map((path) => `${path} 0666`),
    );
  });
});
