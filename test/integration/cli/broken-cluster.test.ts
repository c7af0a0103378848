// Declares a simulated kubeadm cluster that is broken, as `init` and a `restore` without a project do.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { prepareCapture } from "../../../src/cli/capture/prepare";
import { declareNodes } from "../../../src/cli/options/nodes";
import { discoverControlPlane } from "../../../src/control-plane/converge/discover";
import { withBackupFiles } from "../../../src/control-plane/discover/backup";
import { withEtcdDefaults } from "../../../src/control-plane/discover/etcd";
import { captureAsFound } from "../../../src/control-plane/discover/manifests";
import { commandWords } from "../../../src/core/next-action";
import { findStack } from "../../../src/engine/stack";
import type { BrokenClusterMode } from "../../../src/project/capture/health";
import { writeProject } from "../../../src/project/write-project";
import { findRestoreOffers } from "../../../src/runs/doctor/restore-offers";
import { nodeObserver, observeUndeclaredNodes } from "../../../src/runs/open/observer";
import { deriveControlPlane } from "../../../src/runs/restore/derive";
import { DerivedProject } from "../../../src/runs/restore/derived-project";
import { advance, createWorldFile, type Fault, injectFault, openWorldFile } from "../../../src/simulator";
import { pendingFileOf } from "../../../src/stack/pending-restore";
import { runInProcess } from "../../cli/in-process";
import { TestContext } from "../../cli/test-context";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";

const pods = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
const diskLost = (node: string): Fault => ({ kind: "member-fault", node, fault: { kind: "disk-lost", node } });
const damaged = (node: string): Fault => ({
  kind: "member-fault",
  node,
  fault: { kind: "etcd-database-damaged", node },
});
const removed = (node: string, pod: string): Fault => ({ kind: "manifest-removed", node, fileName: `${pod}.yaml` });
const down = (node: string): Fault => ({ kind: "unreachable", node, level: "connect", message: "no route to host" });

describe("a broken kubeadm cluster without a project", function () {
  this.timeout(180_000);
  let home: string;

  beforeEach(() => {
    home = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-broken-"));
  });
  afterEach(() => fs.rmSync(home, { recursive: true, force: true }));

  const at = (name: string) => path.join(home, name);
  const nodesOf = (count: number) => {
    const names = Object.keys(etcdDeclaration({}, count).nodes);
    return declareNodes(
      Object.fromEntries(names.map((name) => [name, { kind: "simulated", world: at("world.json") }])),
      [],
    );
  };
  const discover = (count: number, ...faults: readonly Fault[]) => {
    fs.rmSync(at("world.json"), { force: true });
    createWorldFile(at("world.json"), advance(faults.reduce(injectFault, kubeadmWorld(count)), 120));
    return observeUndeclaredNodes(nodesOf(count));
  };
  const inject = (...faults: readonly Fault[]) =>
    openWorldFile(at("world.json")).change((before) => ({
      world: advance(faults.reduce(injectFault, before), 300),
      result: undefined,
    }));
  const capture = async (seen: Awaited<ReturnType<typeof discover>>, ifBroken: BrokenClusterMode) => {
    writeProject(at("site"));
    const options = { node: [], service: [], cwd: at("site"), stack: "prod", etcd: true, files: false };
    return (await prepareCapture({ ...options, ifBroken, seen }))();
  };
  const config = () => parse(fs.readFileSync(at("site/stacks/Pulumi.prod.yaml"), "utf8")).config;
  const run = async (exitCode: number, ...args: readonly string[]) => {
    const env = {
      PULUMI_BACKEND_URL: `file://${home}`,
      PULUMI_CONFIG_PASSPHRASE: "",
      PULUMI_STACK: "prod",
      PULUMI_HOME: home,
      XDG_STATE_HOME: home,
    };
    const end = await runInProcess(at("site"), env, args);
    expect(end.exitCode, end.output).to.equal(exitCode);
    return end.output;
  };
  const messageOf = (promise: Promise<unknown>) =>
    promise.then(
      () => "",
      (error: Error) => error.message,
    );

  it("is offered a restore only if it needs one [guard: doctor-offers-needless-restore]", async () => {
    const sources = async (count: number, ...faults: readonly Fault[]) =>
      findRestoreOffers(await discover(count, ...faults)).map(({ action }) => commandWords(action).slice(1).join(" "));
    expect(await sources(3)).to.deep.equal([]);
    expect(await sources(3, diskLost("cp-2"))).to.deep.equal([]);
    expect(await sources(3, damaged("cp-1"), damaged("cp-2"))).to.deep.equal(["--survivor cp-0", "--snapshot FILE"]);
    expect(await sources(1, diskLost("cp-0"))).to.deep.equal(["--snapshot FILE"]);
    expect(await sources(1, damaged("cp-0"))).to.deep.equal(["--snapshot FILE"]);
  });

  it("is declared with each node's own manifests, and restored from its survivor", async () => {
    const seen = await discover(3, damaged("cp-1"), damaged("cp-2"), ...pods.map((pod) => removed("cp-2", pod)));
    expect(await messageOf(capture(seen, "refuse"))).to.contain("not healthy");
    const { text } = await capture(seen, "restore");
    expect(text).to.contain("not verified").and.to.contain("kube-apiserver was copied from");
    expect(withEtcdDefaults(config()["quorate:etcd"])).to.deep.equal(etcdDeclaration().etcd);
    await run(0, "stack", "init", "prod");
    expect(await run(0, "restore", "--survivor", "cp-0", "--yes")).to.contain("etcd was restored");
  });

  it("is not adopted without some of its members [guard: adopt-with-nodes-left-out]", async () => {
    await discover(3, damaged("cp-1"), damaged("cp-2"));
    const all = nodesOf(3);
    const seen = await observeUndeclaredNodes({ ...all, nodes: { "cp-0": all.nodes["cp-0"] } });
    expect(await messageOf(capture(seen, "adopt"))).to.contain("members that are on none of these nodes");
  });

  it("is declared with its unreachable members", async () => {
    await capture(await discover(3, down("cp-1"), down("cp-2")), "adopt");
    expect(withEtcdDefaults(config()["quorate:etcd"])).to.deep.equal(etcdDeclaration().etcd);
    expect(config()["quorate:nodes"]["cp-2"].values).to.deep.equal({ address: "10.0.0.13" });
  });

  it("keeps a repaired manifest until it is adopted [guard: unverified-manifest, verify-broken-cluster, declare-identity-of-broken-cluster]", async () => {
    const kubeletStopped: Fault = { kind: "service-stopped", node: "cp-1", service: "kubelet" };
    const seen = await discover(3, misspeltScheduler("cp-0"), kubeletStopped);
    for (const { etcd } of seen.observations) etcd.value.kubeSystem = { uid: "11111111-2222-3333-4444-555555555555" };
    await capture(seen, "adopt");
    expect(config()["quorate:etcd"]).not.to.have.property("identity");
    expect(config()["quorate:nodes"]["cp-0"].unverified).to.contain("kube-scheduler");
    await run(0, "stack", "init", "prod");
    await run(0, "capture", "--update", "--no-files", "--yes");
    expect(config()["quorate:nodes"]["cp-2"]).to.have.property("unverified");

    await inject({ ...misspeltScheduler("cp-0"), value: "kube-scheduler" });
    expect(await run(3, "up", "--yes", "--skip-preview")).to.contain("captured from a broken cluster");
    await inject();
    await run(0, "capture", "--update", "--no-files", "--yes");
    expect(stringify(config())).not.to.contain("unverified");
    await run(0, "up", "--yes", "--skip-preview");
  });

  it("is refused if no node has a manifest [guard: adopt-without-manifests]", async () => {
    const seen = await discover(1, removed("cp-0", "kube-apiserver"));
    expect(await messageOf(capture(seen, "restore"))).to.equal("no node has a valid manifest for kube-apiserver");
  });

  it("is refused if a node's manifests cannot be read [guard: adopt-unread-manifests]", async () => {
    const seen = await discover(3, damaged("cp-1"), damaged("cp-2"), {
      kind: "section-unseen",
      node: "cp-1",
      section: "manifests",
      reason: "timed out",
    });
    expect(() => captureAsFound(seen.controlPlane, seen.observations)).to.throw("could not read the manifests of cp-1");
  });

  it("is declared from a backup's manifests if its node is blank", async () => {
    const healthy = await discover(1);
    const [{ manifests }] = healthy.observations;
    const files = new Map(
      manifests.value.map(({ fileName, content }) => [
        `/etc/kubernetes/manifests/${fileName}`,
        Buffer.from(stringify(content.pod)),
      ]),
    );
    await discover(1, ...pods.map((pod) => removed("cp-0", pod)), diskLost("cp-0"));
    const observe = async (controlPlane, wish) =>
      (await nodeObserver()(controlPlane, wish)).map((node) =>
        withBackupFiles(node, files, "/etc/kubernetes/manifests"),
      );
    const { controlPlane, observations } = await discoverControlPlane(nodesOf(1), observe, undefined, { members: [] });
    expect(controlPlane.etcd).to.deep.equal(healthy.controlPlane.etcd);
    expect(captureAsFound(controlPlane, observations).own).to.deep.equal(
      captureAsFound(healthy.controlPlane, healthy.observations).own,
    );
  });

  it("is not restored without nodes, without a source, or into a directory that has other files", async () => {
    fs.mkdirSync(at("site"));
    fs.writeFileSync(at("site/notes.txt"), "");
    expect(await run(1, "restore", "--snapshot", "etcd.db", "--yes")).to.contain("name the nodes with -n");
    expect(await run(1, "restore", "-n", "cp-0=127.0.0.1", "--yes")).to.contain("needs a source");
    const keep = ["restore", "--survivor", "cp-0", "--keep-project", ".", "--yes"];
    expect(await run(1, ...keep)).to.contain("for a restore without a project");
    expect(await run(1, ...keep, "-n", "cp-0=127.0.0.1")).to.contain("is not empty");
  });

  it("is not derived from a node that has lost etcd's manifest [guard: derive-without-etcd]", async () => {
    await discover(1, removed("cp-0", "etcd"), diskLost("cp-0"));
    const derived = deriveControlPlane(new TestContext(), { survivor: "cp-0", files: "missing" }, nodesOf(1));
    expect(await messageOf(derived)).to.contain("no node has etcd's manifest or unit");
  });

  it("is not derived while another run has a node's lock [guard: derive-during-other-run]", async () => {
    await discover(1, { kind: "locked", node: "cp-0", holder: "kim", host: "laptop", seconds: 600 });
    const derived = deriveControlPlane(new TestContext(), { survivor: "cp-0", files: "missing" }, nodesOf(1));
    expect(await messageOf(derived)).to.contain("kim on laptop");
  });

  it("is not derived without the nodes that an emptied member does not list [guard: derive-without-installed-member]", async () => {
    const stopped = (node: string): readonly Fault[] => [
      { kind: "service-stopped", node, service: "kubelet" },
      { kind: "member-fault", node, fault: { kind: "etcd-killed", node } },
    ];
    await discover(
      3,
      ...stopped("cp-1"),
      ...stopped("cp-2"),
      { kind: "etcd-data-lost", node: "cp-0", state: "empty" },
      stopped("cp-0")[1],
    );
    const derived = deriveControlPlane(new TestContext(), { survivor: "cp-1", files: "missing" }, nodesOf(3));
    expect(await messageOf(derived)).to.contain("etcd on cp-1, cp-2 is in neither");
  });

  it("uses the project of an earlier release only while a recent restore is pending [guard: reuse-old-derivation]", () => {
    const env = { XDG_STATE_HOME: home };
    const { folder } = DerivedProject.create(env, nodesOf(3));
    const released = folder.replace(/run-(?=[^/]*$)/, "");
    fs.renameSync(folder, released);
    const project = new DerivedProject(released);
    const pending = pendingFileOf(findStack({ cwd: project.folder, stack: "prod", env: project.environment }));
    expect(DerivedProject.findUnfinished(env, nodesOf(3))).to.equal(undefined);
    fs.mkdirSync(path.dirname(pending), { recursive: true });
    fs.writeFileSync(pending, "{}");
    expect(DerivedProject.findUnfinished(env, nodesOf(3))?.folder).to.equal(project.folder);
    expect(DerivedProject.findUnfinished(env, nodesOf(1))).to.equal(undefined);
    expect(() => project.resume(Date.now() + 25 * 3600_000)).to.throw("may be out of date");
  });
});
