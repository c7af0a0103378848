// Repairs the files of simulated nodes, then undoes the repair from its record.

import { expect } from "chai";
import { localFiles } from "../../../../src/adapters/local-files";
import { privateDirectory } from "../../../../src/adapters/private-directory";
import { converge, observeAll } from "../../../../src/control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../../../src/control-plane/declaration";
import { planOnce } from "../../../../src/control-plane/plan/planner";
import { planControlPlane } from "../../../../src/control-plane/plan/propose/control-plane";
import { noHistory } from "../../../../src/control-plane/plan/propose/etcd";
import { IgnoredParts } from "../../../../src/control-plane/plan/scope/ignored-parts";
import { declareEarlier, type EarlierManifest, planUndo } from "../../../../src/control-plane/plan/undo";
import { checkEarlierFile, refuseUndo } from "../../../../src/control-plane/plan/undo/file-checks";
import { withEarlierFiles } from "../../../../src/control-plane/plan/undo/files";
import type { ChangedFile } from "../../../../src/core/changed-file";
import type { FileDeclaration } from "../../../../src/nodes/files/declaration";
import { fileAt } from "../../../../src/nodes/world/disk";
import type { RunEntry } from "../../../../src/reports/run-record";
import { eventEntry } from "../../../../src/runs/record/control-plane";
import { shownSecrets } from "../../../../src/runs/record/plan-secrets";
import { changedFilesOf, readArchivedFile } from "../../../../src/runs/undo/changed-files";
import {
  advance,
  type Fault,
  injectFault,
  memoryWorld,
  simulatedClock,
  simulatedNodes,
  type World,
} from "../../../../src/simulator";
import { declareKubeadmFiles, kubeadmPaths, withKubeadmFiles } from "../../../../src/simulator/kubeadm-files";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../../../simulator/worlds";
import { expectWording } from "../../../wording";

const {
  kubeletConfiguration: config,
  kubeletFlags: flags,
  kubeletProgram,
  runtimeConfiguration,
  auditPolicy,
} = kubeadmPaths;
const dropIn = "/etc/systemd/system/kubelet.service.d/20-site.conf";
const node = "cp-0";
const maxPods = (to: string, on = node): Fault => ({ kind: "file-edited", node: on, path: config, from: "110", to });
const declaration = () => declareKubeadmFiles(etcdDeclaration());
const declaring = (path: string, file: FileDeclaration) => withEarlierFiles(declaration(), [{ node, path, file }]);
const history = { ...noHistory, lastRevision: 2 };

function open(world: World, faults: readonly Fault[]) {
  const store = memoryWorld(advance(faults.reduce(injectFault, advance(world, 5)), 60));
  return {
    store,
    nodes: simulatedNodes(store, { controlPlane: declaration(), files: localFiles }),
    clock: simulatedClock(store),
  };
}

async function up(faults: readonly Fault[], controlPlane = declaration()) {
  const { store, ...access } = open(withKubeadmFiles(kubeadmWorld()), faults);
  const record: RunEntry[] = [];
  await converge({
    ...access,
    controlPlane,
    planner: (declared, seen) => planControlPlane(declared, seen, history),
    onEvent: (event) => event.kind === "step-ended" && record.push(eventEntry(event, controlPlane, shownSecrets)),
  });
  return { controlPlane, world: store.read(), changed: changedFilesOf(record) };
}

interface Run {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly world: World;
  readonly changed: readonly ChangedFile[];
  readonly manifests?: readonly EarlierManifest[];
}

async function undo({ controlPlane, world, changed, manifests = [] }: Run, ...later: readonly Fault[]) {
  const { store, nodes, clock } = open(world, later);
  const folder = privateDirectory();
  const files = await Promise.all(changed.map((file) => readArchivedFile(nodes, controlPlane, file, folder.path)));
  folder.remove();
  const live = (path: string, on = node) => fileAt(store.read(), on, path);
  const refusals = files.filter((file) => "reason" in file);
  if (refusals.length > 0) return { blockers: refusals, steps: [], live };
  const declared = { controlPlane: declareEarlier(controlPlane, manifests, files) };
  const { plan, applied } = await converge({
    ...declared,
    clock,
    nodes: simulatedNodes(store, declared),
    planner: (earlier, seen) => planUndo(earlier, seen, manifests, history, files),
  });
  return {
    blockers: plan.blockers,
    drifts: plan.drifts,
    steps: applied.map((step) => `${step.node} ${step.kind}`),
    live,
  };
}

function expectRefusal({ blockers, steps }: Awaited<ReturnType<typeof undo>>, reason: string): void {
  expect(steps).to.deep.equal([]);
  const found = blockers.find((blocker) => blocker.reason === reason);
  expect(found, JSON.stringify(blockers)).to.be.an("object");
  expectWording(found?.message);
}

describe("undo of files", function () {
  this.timeout(60_000);
  let edited: Run;
  before(async () => {
    edited = await up([maxPods("200"), maxPods("200", "cp-1")]);
  });

  it("restores and loads a file one node at a time, and repairs nothing else", async () => {
    const other: Fault = { kind: "file-removed", node, path: runtimeConfiguration };
    const { blockers, drifts, steps, live } = await undo(edited, other, misspeltScheduler("cp-2"));
    expect([blockers, drifts]).to.deep.equal([[], []]);
    const kinds = ["writeFile", "restartService", "restartPod", "settleFiles"];
    expect(steps).to.deep.equal(["cp-0", "cp-1"].flatMap((name) => kinds.map((kind) => `${name} ${kind}`)));
    expect(live(config, "cp-1").text).to.contain("maxPods: 200");
  });

  it("brings back a stray file, a mode and a pod's file, and removes a file that the run created", async () => {
    const text = "[Service]\nNice=1\n";
    const run = await up([
      { kind: "file-written", node, path: dropIn, text },
      { kind: "file-mode-set", node, path: config, mode: "0600" },
      { kind: "file-removed", node, path: flags },
      { kind: "file-edited", node, path: auditPolicy, from: "Metadata", to: "None" },
    ]);
    expect(run.changed).to.have.length(4);
    const { blockers, drifts, live, steps } = await undo(run);
    expect([blockers, drifts]).to.deep.equal([[], []]);
    expect([live(dropIn).text, live(config).mode, live(flags).state]).to.deep.equal([text, "0600", "missing"]);
    expect(steps).to.include("cp-0 restartPod");
  });

  it("takes back an earlier file that stops its reader, before it reaches a second node", async () => {
    const { blockers, steps, live } = await undo(await up([maxPods("-1"), maxPods("-1", "cp-1")]));
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["file-rejected"]);
    expect(live(config).text).to.contain("maxPods: 110");
    expect(steps.join()).not.to.contain("cp-1");
    expect(steps.at(-1)).to.equal("cp-0 settleFiles");
  });

  it("restores a manifest and its file together", async () => {
    const pod = "kube-apiserver";
    const bad = declaring(auditPolicy, { kind: "configuration", content: "level: None\n", pods: [pod] });
    const run = await up([], JSON.parse(JSON.stringify(bad).replace("--allow-privileged=true", "--v=3")));
    const writtenAtSeconds = Math.floor(run.world.nodes[node].manifests[`${pod}.yaml`].modifiedAtMs / 1000);
    const manifests = [{ node, pod, writtenAtSeconds, manifest: bad.nodes[node].staticPods[pod], text: undefined }];
    const { blockers, drifts, steps, live } = await undo({ ...run, manifests });
    expect([blockers, drifts]).to.deep.equal([[], []]);
    expect(steps).to.include("cp-0 writeManifest");
    expect(live(auditPolicy).text).to.contain("Metadata");
  });

  it("has nothing to undo after a change that was taken back", async () => {
    const bad = declaring(config, { kind: "configuration", content: "maxPods: -1\n", services: ["kubelet"] });
    expect((await up([], bad)).changed).to.deep.equal([]);
  });

  it("restarts nothing while another node is down", async () =>
    expectRefusal(await undo(edited, { kind: "power-lost", node: "cp-2" }), "file-needs-healthy-peers"));

  it("refuses a file that has changed since [guard: undo-over-later-file-change]", async () =>
    expectRefusal(await undo(edited, { kind: "file-emptied", node: "cp-1", path: config }), "undo-changed"));

  it("refuses a restart that would load other damage [guard: undo-loads-other-damage]", async () =>
    expectRefusal(
      await undo(edited, { kind: "file-edited", node, path: flags, from: "--v", to: "--no-such-flag" }),
      "undo-changed",
    ));

  it("refuses a copy that is not the archived file [guard: undo-from-changed-archive]", async () => {
    const changed = edited.changed.map((file) => ({ ...file, before: { sha256: "other" } }));
    expectRefusal(await undo({ ...edited, changed }), "undo-unusable");
  });

  const damage: Record<string, Fault> = {
    "remove a required file [guard: undo-removes-required-file]": { kind: "file-removed", node, path: config },
    "restore a syntax error [guard: undo-to-invalid-file]": maxPods("["),
    "make a program unusable [guard: undo-to-unusable-mode]": {
      kind: "file-mode-set",
      node,
      path: kubeletProgram,
      mode: "0644",
    },
  };
  for (const [title, fault] of Object.entries(damage))
    it(`refuses to ${title}`, async () => expectRefusal(await undo(await up([fault])), "undo-unusable"));

  const replaced = (path: string) => ({ node, path, before: { sha256: "a" }, after: { sha256: "b" } });

  it("never reverts or removes key material, however it is declared [guard: undo-key-file]", () => {
    for (const file of [
      { kind: "key", fingerprint: "b" },
      { kind: "configuration", content: "kind: EncryptionConfiguration\n" },
    ] as const)
      for (const changed of [replaced("/key"), { ...replaced("/key"), before: undefined }])
        expect(refuseUndo(changed, declaring("/key", file))).to.include({ reason: "undo-unusable" });
  });

  it("restores etcd's settings only for the same member and data [guard: undo-to-other-etcd-settings]", () => {
    const content = "ETCD_NAME=a\nETCD_DATA_DIR=/data\n";
    const declared = declaring("/etc/etcd.env", { kind: "configuration", content, pods: ["etcd"] });
    const check = (text: string) => checkEarlierFile(replaced("/etc/etcd.env"), text, declared);
    expect(check(`${content}ETCD_SNAPSHOT_COUNT=5\n`)).to.have.property("file");
    for (const text of [
      content.replace("/data", "/old"),
      content.replace("=a", "=b"),
      `${content}ETCD_FORCE_NEW_CLUSTER=true\n`,
    ])
      expect(check(text)).to.include({ reason: "undo-etcd" });
  });

  it("restores only the declared names of a hosts file", () => {
    const declared = declaring("/etc/hosts", { kind: "shared", entries: { api: ["192.0.2.1"] } });
    const earlier = checkEarlierFile(replaced("/etc/hosts"), "192.0.2.9 api other\n", declared);
    expect(earlier).to.deep.nested.include({ "file.entries": { api: ["192.0.2.9"] } });
  });
});

describe("ignoreChanges for files", () => {
  async function changedPaths(...ignoreChanges: string[]) {
    const { nodes } = open(withKubeadmFiles(kubeadmWorld()), [
      { kind: "file-emptied", node, path: config },
      { kind: "file-written", node, path: dropIn, text: "[Service" },
      { kind: "file-mode-set", node, path: flags, mode: "0666" },
    ]);
    const controlPlane = new IgnoredParts({ ...declaration(), ignoreChanges }).withoutFileAttributes();
    const {
      steps,
      laterSteps = [],
      blockers,
    } = planOnce({
      controlPlane,
      history,
      observations: await observeAll(controlPlane, nodes),
    });
    expect(blockers).to.deep.equal([]);
    return [...steps, ...laterSteps].flatMap((step) => ("path" in step ? [step.path] : []));
  }

  it("leaves alone all files, a mode, or the matches of a pattern", async () => {
    expect(await changedPaths()).to.have.members([config, dropIn, flags]);
    expect(await changedPaths("nodes.*.files")).to.deep.equal([]);
    const pattern = dropIn.replace("20-site", "*");
    expect(await changedPaths(`nodes.*.files["${flags}"].mode`, `nodes.*.files["${pattern}"]`)).to.deep.equal([config]);
  });
});
