// A restore with a backup's files is one plan, and every blocker comes before its first change.

import { expect } from "chai";
import type { NodeFiles } from "../../../../src/control-plane/backup-files";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import { Planner, planOnce } from "../../../../src/control-plane/plan/planner";
import { withRestore } from "../../../../src/control-plane/plan/restore/request";
import { isForecast } from "../../../../src/control-plane/step";
import { observedViews } from "../../../../src/etcd/assessment";
import { heldClusters } from "../../../../src/etcd/plan/assess/cluster-identity";
import { viewOf } from "../../../../src/etcd/plan/assess/views";
import { seen } from "../../../../src/nodes/observation";
import { advance, type Fault, injectFault, observeNode } from "../../../../src/simulator";
import { encryptionFile } from "../../../../src/simulator/encryption-keys";
import { rehearseLive, summariseLive } from "../../../../src/simulator/rehearsal/live-subject";
import { adminConf, mountingPod, withPods } from "../../../control-plane/converge/mounting-pods";
import { etcdDeclaration, kubeadmWorld } from "../../../simulator/worlds";
import { expectWording } from "../../../wording";

const ca = "/etc/kubernetes/pki/etcd/ca.crt";
const unreachable: Fault = { kind: "unreachable", node: "cp-2", level: "connect", message: "refused" };
const locked: Fault = { kind: "locked", node: "cp-0", holder: "kim", host: "laptop", seconds: 60 };
const foreign = (node: string): Fault => ({ kind: "authorities-made-anew", node });
const wiped: readonly Fault[] = [
  { kind: "service-stopped", node: "cp-0", service: "kubelet" },
  { kind: "member-fault", node: "cp-0", fault: { kind: "etcd-killed", node: "cp-0" } },
  { kind: "etcd-data-lost", node: "cp-0", state: "empty" },
];

function inputOf(faults: readonly Fault[], files: Partial<NodeFiles>, more = {}) {
  const { size = 3, rollsBack = size === 3, request = "data", edit = (text) => text, pods, ...backup } = more;
  const world = advance(faults.reduce(injectFault, pods ? withPods(kubeadmWorld(size), pods) : kubeadmWorld(size)), 5);
  const declare = () => controlPlaneSchema.parse({ ...etcdDeclaration({}, size), certificates: {} });
  const observed = Object.keys(declare().nodes).map((name) => observeNode(world, name, declare()));
  const observations = JSON.parse(edit(JSON.stringify(observed)));
  const views = observedViews(observations.map(viewOf));
  const snapshot = { kind: "snapshot", file: "/s.db", sha256: "a".repeat(64), revision: 900 };
  const restore = {
    name: "back",
    source: { ...snapshot, ...(rollsBack && { replacesClusters: heldClusters(views) }) },
  };
  const nodes = views.map(({ node }) => {
    const paths = [...(files.missing ?? []), ...(files.replaced ?? [])];
    const delivery = paths.length > 0 ? { paths, links: [], localFile: "f.tgz", sha256: "b".repeat(64) } : undefined;
    return { node, missing: [], replaced: [], kept: [], delivery, ...files };
  });
  const history = { lastRevision: 2, backups: [], backupFiles: { nodes, ...backup } };
  return {
    controlPlane: withRestore(declare(), request === "files" ? undefined : restore),
    observations,
    history,
    request,
  };
}

function plan(...args: Parameters<typeof inputOf>) {
  const { blockers, steps } = planOnce(inputOf(...args));
  if (blockers.length > 0 && args[2]?.request !== "files") expect(steps).to.deep.equal([]);
  return {
    blockers,
    reasons: blockers.map(({ reason }) => reason),
    steps: steps.map(({ kind, node }) => `${kind} ${node}`),
    runnable: steps.filter((step) => !isForecast(step)).map(({ kind }) => kind),
  };
}

describe("a restore that replaces the encryption configuration", () => {
  it("stops the API servers before it writes the file [guard: replace-keys-under-running-server]", () => {
    const encryption = { path: encryptionFile, ids: ["sha256:old"], sha256: "old" };
    const { steps } = plan([], { replaced: [encryptionFile], encryption });
    expect(steps.slice(0, steps.indexOf("deliverPki cp-0"))).to.include("etcdStopWriters cp-2");
  });
});

describe("a restore that replaces a CA", () => {
  const files = { replaced: [ca] };

  it("stops every member, writes the files, restarts the clients and restores, in one plan", () => {
    const { reasons, steps, runnable } = plan([], files);
    expect([reasons, runnable]).to.deep.equal([[], ["etcdDeliverSnapshot"]]);
    expectWording(steps.join("\n"));
  });

  it("passes its rehearsal", async function () {
    this.timeout(120_000);
    const live = await rehearseLive(inputOf([], files), { sample: { casesMax: 30, seed: "files" } });
    const { failures, steps, words } = summariseLive("back", "A rollback.", live);
    expect(failures.length, words.join("\n")).to.equal(0);
    expect(JSON.stringify(steps), words.join("\n")).to.match(/deliverPki.*etcdRestoreSnapshot/s);
  });

  it("is refused while a node is locked, or the first node lacks etcd's tools", () => {
    expect(plan([locked], files).reasons).to.deep.equal(["node-locked"]);
    const fault = { kind: "tools", node: "cp-0", state: "missing" } as const;
    expect(plan([{ kind: "member-fault", node: "cp-0", fault }], files).reasons).to.include("etcd-restore-tool");
  });

  it("is refused under a member that the plan does not stop [guard: replace-ca-under-running-member]", () => {
    expect(plan([foreign("cp-1"), foreign("cp-2")], files).reasons).to.include("restore-ca-in-use");
  });

  it("restarts the clients that are older than the files after an interruption [guard: leave-old-ca-loaded]", () => {
    expect(plan([], { writtenAtSeconds: { [ca]: 4e9 } }).runnable).to.deep.equal(["restartPod"]);
    const { steps } = plan([], { writtenAtSeconds: { [ca]: 1 } });
    expect(steps.slice(0, steps.indexOf("etcdRestoreSnapshot cp-0")).join())
      .to.contain("etcd")
      .and.not.to.contain("restart");
  });

  it("restarts an undeclared pod that mounts a restored file, and none that mounts its directory", () => {
    const pods = [mountingPod("kube-vip", adminConf), mountingPod("parent", "/etc/kubernetes")];
    const restartsFor = (path: string) =>
      planOnce(inputOf([], { writtenAtSeconds: { [path]: 4e9 } }, { pods }))
        .steps.filter(({ kind, pod }) => kind === "restartPod" && pods.some(({ metadata }) => metadata.name === pod))
        .map(({ node, pod, isWatched }) => `${node} ${pod} ${isWatched}`);
    expect(restartsFor(adminConf)).to.deep.equal(["cp-0 kube-vip true", "cp-1 kube-vip true", "cp-2 kube-vip true"]);
    expect(restartsFor(ca)).to.deep.equal([]);
  });
});

describe("a rollback", () => {
  it("runs with the ID that the refusal names, and lists the same risk as --roll-back", () => {
    const input = inputOf([], {}, { rollsBack: false });
    const [{ id }] = planOnce(input).blockers[0].risks;
    const byId = planOnce({ ...input, controlPlane: { ...input.controlPlane, accept: [id] } });
    const byFlag = planOnce(inputOf([], {}));
    const declared = planOnce({ ...input, request: undefined, controlPlane: { ...input.controlPlane, accept: [id] } });
    expect([byId.steps, declared.steps]).to.deep.equal([byFlag.steps, byFlag.steps]);
    expect([...byId.accepted, ...byFlag.accepted].map((risk) => `${risk.id} ${risk.by}`)).to.deep.equal([
      `${id} accept`,
      `${id} --roll-back`,
    ]);
  });

  it("is stopped by the gate if a planner proposes it without consent [guard: gate-restore-over-data]", () => {
    const { controlPlane, observations, history } = inputOf([], {}, { rollsBack: false });
    const parts = { planner: () => planOnce(inputOf([], {})) };
    const planner = new Planner({ controlPlane, recorded: history, listSnapshots: () => history, parts });
    const { steps, blockers } = planner.plan(observations);
    expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["etcd-restore-source"]]);
  });

  it("stops nothing if a member's program crashes [guard: start-broken-etcd-program]", () => {
    const edit = (text: string) => text.replace('"tools":{', '"tools":{"brokenServer":"/usr/local/bin/etcd",');
    for (const files of [{}, { missing: [ca] }])
      expect(plan([], files, { edit }).reasons).to.deep.equal(["etcd-node-unready"]);
  });

  it("stops nothing if a declared program was altered [guard: restore-onto-damaged-program]", () => {
    const path = "/usr/bin/kubelet";
    for (const files of [{}, { missing: [ca] }]) {
      const input = inputOf([], files);
      input.controlPlane.nodes["cp-1"].files = { [path]: { kind: "packaged", checksum: "1 9", services: ["kubelet"] } };
      input.observations[1].files = seen({ files: [{ path, state: "present", checksum: "2 9" }], readers: [] });
      const { steps, blockers } = planOnce(input);
      expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["file-not-restorable"]]);
    }
  });
});

describe("a restore of one node out of three", () => {
  const killed = (node: string): Fault => ({ kind: "power-lost", node });
  function planAlone(request: "data" | undefined, more = {}, recorded = {}, accept = []) {
    const world = advance(
      [...wiped.slice(0, 2), killed("cp-1"), killed("cp-2")].reduce(injectFault, kubeadmWorld(3)),
      5,
    );
    const restore = { name: "back", source: { kind: "survivor", node: "cp-0" }, ...more };
    const controlPlane = { ...etcdDeclaration({ restore }, 1), accept };
    const observations = [observeNode(world, "cp-0", controlPlane)];
    return planOnce({ controlPlane, observations, history: { lastRevision: 2, backups: [], ...recorded }, request });
  }

  it("runs if it is declared, and the recorded members were removed from the declaration", () => {
    const lastPeerUrls = Object.values(etcdDeclaration().etcd.members).map(({ peerUrl }) => peerUrl);
    expect(planAlone(undefined, {}, { lastPeerUrls }).blockers).to.deep.equal([]);
    expect(planAlone("data", {}, { lastPeerUrls }).steps).to.deep.equal([]);
  });

  it("leaves no undeclared quorum running, also if it is declared [guard: restore-beside-undeclared-quorum]", () => {
    for (const request of ["data", undefined] as const) {
      const { steps, blockers } = planAlone(request);
      expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["restore-other-cluster"]]);
      const ids = blockers[0].risks.map(({ id }) => id);
      expect(planAlone(request, {}, {}, ids.slice(1)).steps).to.deep.equal([]);
      expect(planAlone(request, {}, {}, ids).blockers).to.deep.equal([]);
      expect(planAlone(request, {}, {}, ids).steps.map(({ kind }) => kind)).to.include("etcdRestoreSnapshot");
    }
  });
});

describe("a restore with a backup's files", () => {
  it("says what was not checked", () => {
    const { notes } = planOnce(inputOf([], { unchecked: ["cannot check the CA"] }));
    expect(notes.filter(({ kind }) => kind === "restore-unchecked")).to.have.length(3);
  });

  const missing = { missing: [ca] };

  it("writes none while a member's node is unreachable [guard: restore-files-despite-blockers]", () => {
    for (const files of [{ replaced: [ca] }, { replaced: ["/etc/audit.yaml"] }, missing])
      expect(plan([unreachable], files).reasons).to.deep.equal(["node-unreachable"]);
  });

  it("shows the restore of etcd for reinstalled nodes", () => {
    const faults = ["cp-0", "cp-1", "cp-2"].map((node): Fault => ({ kind: "node-made-anew", node }));
    const { reasons, steps } = plan(faults, { ...missing, replaced: ["/etc/audit.yaml"] }, { rollsBack: false });
    expect(reasons).to.deep.equal([]);
    expect(steps).to.include.members(["deliverPki cp-2", "etcdRestoreSnapshot cp-0"]);
  });

  it("changes nothing while etcd has a quorum [guard: restore-not-needed]", () => {
    const { reasons, blockers } = plan([], missing, { rollsBack: false });
    expect(reasons).to.deep.equal(["restore-not-needed"]);
    expectWording(blockers[0]?.nextStep);
  });

  it("first pauses a member without data [guard: restore-files-to-unpaused-member]", () => {
    expect(plan(wiped, missing, { size: 1 }).steps.slice(0, 2)).to.deep.equal([
      "etcdPauseMember cp-0",
      "deliverPki cp-0",
    ]);
  });

  it("is refused if a node would keep another CA, or lack a key [guard: restore-with-other-keys]", () => {
    const unfit = { otherCas: [ca], lackingKeys: ["k8s:enc:aescbc:v1:key1"] };
    for (const files of [unfit, { ...unfit, ...missing }])
      expect(plan(wiped, files, { size: 1 }).reasons).to.deep.equal(["restore-other-ca", "restore-key-missing"]);
    expectWording(
      plan(wiped, unfit, { size: 1 })
        .blockers.map((b) => `${b.message}\n${b.nextStep}`)
        .join("\n"),
    );
  });

  it("is refused until the operator has chosen between differing settings [guard: restore-with-other-settings]", () => {
    const settings = ["kube-apiserver (--v)", "extra (only in the backup)"];
    const texts = ["data", undefined].flatMap((request) =>
      [{ settings }, { settings, ...missing }].map((files) => {
        const input = { ...inputOf(wiped, files, { size: 1 }), request };
        const { blockers, steps } = planOnce(input);
        expect([steps, blockers.at(-1)?.reason]).to.deep.equal([[], "restore-settings-differ"]);
        input.controlPlane.etcd.restore.source.files = { archives: {}, mode: "missing", settings: "declared" };
        expect(planOnce(input).blockers).to.deep.equal([]);
        return `${blockers.at(-1)?.message}\n${blockers.at(-1)?.nextStep}`;
      }),
    );
    expectWording([...new Set(texts)].join("\n"));
  });

  it("copies no other node's keys to a machine with the wrong hostname", () => {
    const faults = ["cp-0", "cp-1", "cp-2"].map((node): Fault => ({ kind: "node-made-anew", node }));
    const input = inputOf(faults, { missing: [ca, "/etc/audit.yaml"] }, { rollsBack: false });
    const [, , machine] = input.observations;
    machine.manifests.value = [];
    machine.host.value.kubeletNodeName = "other";
    const certificates = { canSign: true, authorities: [], certificates: [] };
    input.history.backupFiles.nodes[2].lender = { node: "old-2", certificates };
    const { blockers, steps } = planOnce(input);
    expect([blockers.map(({ reason }) => reason), steps]).to.deep.equal([["machine-not-prepared"], []]);
  });

  it("is refused if a node could not be compared [guard: restore-with-unread-files]", () => {
    expect(plan(wiped, {}, { size: 1, unread: { "cp-0": "tar failed" } }).reasons).to.deep.equal([
      "restore-files-unread",
    ]);
  });

  it("keeps an API server that may have loaded a newer key [guard: restore-files-over-loaded-key]", () => {
    const flag = `"--encryption-provider-config=${encryptionFile}"`;
    const edit = (text: string) => text.replaceAll('"--tls-cert-file', `${flag},$&`);
    const files = { missing: [encryptionFile], encryption: { path: encryptionFile, ids: ["sha256:a"], sha256: "a" } };
    const reasonsAt = (takenAtSeconds: number) => plan(wiped, files, { size: 1, edit, takenAtSeconds }).reasons;
    expect([reasonsAt(1), reasonsAt(4e9)]).to.deep.equal([["key-only-in-memory"], []]);
  });
});

describe("a restore of files alone", () => {
  const lost: Fault = { kind: "member-fault", node: "cp-1", fault: { kind: "etcd-data-damaged", node: "cp-1" } };

  it("writes them while etcd has a quorum", () => {
    expect(plan([], { missing: [ca] }, { request: "files" }).steps).to.deep.equal(
      ["cp-0", "cp-1", "cp-2"].map((node) => `deliverPki ${node}`),
    );
  });

  it("replaces a CA only with a consent for the node's current keys [guard: replace-authorities-without-consent]", () => {
    const planWith = (replacedDigest: string, accept: readonly string[] = []) => {
      const input = inputOf([unreachable], { replaced: [ca], replacedDigest }, { request: "files" });
      return planOnce({ ...input, controlPlane: { ...input.controlPlane, accept } });
    };
    const refused = planWith("new");
    expect([refused.steps, refused.blockers.map(({ reason }) => reason)]).to.deep.equal([
      [],
      ["restore-replaces-keys", "restore-replaces-keys"],
    ]);
    expectWording(refused.blockers.map(({ message, nextStep }) => `${message}: ${nextStep}`));
    const ids = refused.blockers.flatMap(({ risks }) => risks.map(({ id }) => id));
    expect(planWith("new", ids).steps[0]).to.include({ kind: "deliverPki", node: "cp-0" });
    expect(planWith("new", ids.slice(1)).steps).to.deep.equal([]);
    expect(planWith("newer", ids).steps).to.deep.equal([]);
  });

  it("replaces no member [guard: change-data-with-files-only]", () => {
    const { steps, reasons } = plan([lost], {}, { request: "files" });
    expect([steps.filter((step) => step.startsWith("etcd")), reasons]).to.deep.equal([[], ["restore-files-only"]]);
  });
});
