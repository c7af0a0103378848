// Runs `up` on simulated nodes whose declared files change together with something else, or take effect without a restart.

import { expect } from "chai";
import { retireNode } from "../../../../src/control-plane/change-members";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import { planControlPlane } from "../../../../src/control-plane/plan/propose/control-plane";
import { withRestore } from "../../../../src/control-plane/plan/restore/request";
import { mapStrings } from "../../../../src/core/json";
import { observedFile } from "../../../../src/nodes/files/readers";
import { seen } from "../../../../src/nodes/observation";
import { encryptionFile } from "../../../../src/simulator/encryption-keys";
import { createFileSite } from "../../../../src/simulator/episode/file-site";
import { kubeadmPaths } from "../../../../src/simulator/kubeadm-files";
import { observeNode } from "../../../../src/simulator/observe/node";
import { declareMove } from "../../../../src/simulator/readdress";
import { FileCluster } from "../../../control-plane/converge/file-cluster";
import { expectWording } from "../../../wording";

const { kubeletConfiguration: config, kubeletFlags, auditPolicy } = kubeadmPaths;
const names = ["cp-0", "cp-1", "cp-2"];

describe("a file without a restart", function () {
  this.timeout(60_000);

  async function adopted(path: string, text: string, entry: object): Promise<FileCluster> {
    const cluster = new FileCluster(3).suffer(names.map((node) => ({ kind: "file-written", node, path, text })));
    await cluster.declare(path, () => entry).repair();
    return cluster;
  }
  const withHosts = (name: string) =>
    adopted("/etc/hosts", `10.0.0.9 ${name}\n`, { kind: "shared", entries: { [name]: ["10.0.0.9"] } });

  it("is edited on one node at a time, but repaired on all at once [guard: spread-file-without-readers]", async () => {
    const path = "/etc/cni/net.d/net.conf";
    const cluster = await adopted(path, '{"mtu":1500}', { kind: "configuration", content: '{"mtu":1500}' });
    const { steps } = await cluster.edit(path, "1500", "1400").up();
    expect([...steps, ...(await cluster.accepting().repair())]).to.deep.equal(
      names.flatMap((node) => [`${node} writeFile net.conf`, `${node} settleFiles finished`]),
    );
    cluster.suffer(names.map((node) => ({ kind: "file-removed", node, path })));
    expect(await cluster.repair()).to.deep.equal(names.map((node) => `${node} writeFile net.conf`));
  });

  it("gets a note if an edit can break the pod network, but not for a repair", async () => {
    const path = "/etc/cni/net.d/net.conf";
    const cluster = await adopted(path, '{"mtu":1500}', { kind: "configuration", content: '{"mtu":1500}' });
    const notes = () => {
      const { controlPlane } = cluster.subject;
      const observations = names.map((node) => observeNode(cluster.world, node, controlPlane));
      return planControlPlane(controlPlane, observations, { backups: [], ...cluster.recorded }).notes.map(
        ({ kind }) => kind,
      );
    };
    cluster.suffer([{ kind: "file-removed", node: "cp-0", path }]);
    expect(notes()).not.to.include("file-change-untested");
    cluster.edit(path, "1500", "1400");
    expect(notes()).to.include("file-change-untested");
  });

  it("is taken back if the node no longer reaches the API server", async () => {
    const cluster = (await withHosts("api")).declare("/etc/hosts", () => ({ entries: { api: ["10.0.0.8"] } }));
    const watchNodes = (nodes) => ({
      ...nodes,
      async checkApi(node: string) {
        const observed = await nodes.observe(node);
        const { timeSeconds } = observed.host.value;
        const request = {
          check: "kubelet-lease",
          kubeconfig: "/etc/kubernetes/kubelet.conf",
          server: "https://api:6443",
          kubeconfigChangedAtSeconds: 0,
          sentAtSeconds: timeSeconds,
        };
        const answer = observedFile(observed, "/etc/hosts").text.includes("10.0.0.8")
          ? { outcome: "not-connected" }
          : {
              outcome: "answered",
              status: 200,
              lease: { holder: node, renewedAtSeconds: timeSeconds, durationSeconds: 40 },
            };
        return { api: seen({ timeSeconds, responses: [{ ...request, ...answer }], errors: [] }), isTimedOut: false };
      },
    });
    const { steps, reasons } = await cluster.up({ watchNodes });
    expect([...steps, ...reasons]).to.deep.equal([
      "cp-0 writeFile hosts",
      "cp-0 takeBack hosts",
      "cp-0 settleFiles rejected",
      "file-rejected",
    ]);
    expect(cluster.declare("/etc/hosts", () => ({ entries: { api: ["10.0.0.7"] } })).preview().blockers).to.deep.equal(
      [],
    );
  });

  it("does not point a working member's name elsewhere [guard: repoint-working-member]", async () => {
    const cluster = (await withHosts("peer")).declare("/etc/hosts", () => ({ entries: { peer: ["10.0.0.8"] } }));
    const etcd = mapStrings(cluster.controlPlane.etcd, (text) => text.replace("10.0.0.12:2380", "peer:2380"));
    cluster.controlPlane = { ...cluster.controlPlane, etcd };
    const { steps, blockers } = cluster.preview();
    expect(steps.map(({ kind }) => kind)).not.to.include("writeFile");
    expect(blockers.map(({ reason }) => reason)).to.include("file-not-loadable");
  });
});

describe("a file and a manifest", function () {
  this.timeout(60_000);

  function changed(count: number, level: string, from = "--allow-privileged=true", to = "--allow-privileged=false") {
    const cluster = new FileCluster(count).applied().edit(auditPolicy, "Metadata", level);
    cluster.controlPlane = mapStrings(cluster.controlPlane, (text) => text.replace(from, to));
    return cluster;
  }

  it("are taken back together, and reach no other node [guard: take-back-manifest-with-file]", async () => {
    const cluster = changed(3, "Everything");
    const { drifts } = cluster.preview();
    const { steps, reasons, plan, failures } = await cluster.up();
    expectWording([...steps, ...failures, ...plan.blockers.flatMap(({ message, nextStep }) => [message, nextStep])]);
    expect(steps.filter((step) => !step.startsWith("cp-0"))).to.deep.equal([]);
    expect(plan.drifts.map(({ kind }) => kind)).to.deep.equal(drifts.map(({ kind }) => kind));
    expect(reasons).to.deep.equal(["file-rejected"]);
    expect(await cluster.up()).to.deep.include({ steps: [], reasons });
    expect(await cluster.edit(auditPolicy, "Everything", "None").repair()).to.deep.equal(
      names.flatMap((node) => [
        `${node} writeFile policy.yaml`,
        `${node} writeManifest kube-apiserver.yaml`,
        `${node} settleFiles finished`,
      ]),
    );
  });

  it("are taken back if the manifest is the mistake, although each run stops after one step", async () => {
    const cluster = changed(1, "None", "apiserver.crt", "apiserver.cert");
    const steps: string[] = [];
    for (let run = 0; run < 5; run += 1) {
      let hasEnded = false;
      steps.push(
        ...(
          await cluster.up({ onEvent: ({ kind }) => (hasEnded ||= kind === "step-ended"), isCancelled: () => hasEnded })
        ).steps,
      );
    }
    expect(steps.slice(2)).to.deep.equal([
      "cp-0 takeBack policy.yaml",
      "cp-0 takeBack kube-apiserver.yaml",
      "cp-0 settleFiles rejected",
    ]);
    cluster.controlPlane = mapStrings(cluster.controlPlane, (text) => text.replace("apiserver.cert", "apiserver.crt"));
    await cluster.repair();
  });

  it("keep a new version, and get only the old file back", async () => {
    const images = ["registry.k8s.io/kube-apiserver:v1.33.13"];
    const cluster = changed(1, "Everything", "apiserver:v1.33.0", "apiserver:v1.33.13");
    const { steps, plan } = await cluster.suffer([{ kind: "images-pulled", node: "cp-0", images }]).up();
    expect(steps.filter((step) => step.includes("takeBack"))).to.deep.equal(["cp-0 takeBack policy.yaml"]);
    expect(plan.drifts.map(({ kind }) => kind)).to.deep.equal(["file-differs"]);
  });
});

describe("a cluster with declared files and encryption keys", function () {
  this.timeout(60_000);

  async function adopted(count: number): Promise<FileCluster> {
    const cluster = Object.assign(new FileCluster(count), createFileSite(count, true));
    cluster.controlPlane = controlPlaneSchema.parse({ ...cluster.controlPlane, certificates: {} });
    await cluster.suffer([], 200).repair();
    return cluster;
  }

  it("restarts no kubelet under an API server that has the only key [guard: restart-reader-under-only-key]", async () => {
    const cluster = (await adopted(1)).suffer([{ kind: "reader-restarted", node: "cp-0", reader: "kube-apiserver" }]);
    cluster.suffer([{ kind: "file-emptied", node: "cp-0", path: encryptionFile }]).edit(config, "110", "120");
    const { steps, reasons } = await cluster.up();
    expect([...steps, ...reasons]).to.deep.equal(["key-file-lost", "file-not-loadable"]);
  });

  it("is not rolled back under an API server that has the only key, until the file is back", async () => {
    const cluster = (await adopted(1)).suffer([{ kind: "reader-restarted", node: "cp-0", reader: "kube-apiserver" }]);
    const [text] = cluster.texts(encryptionFile);
    const backup = { file: "kept.db", sha256: "a".repeat(64), revision: 900 };
    cluster.world = { ...cluster.world, etcd: { ...cluster.world.etcd, backups: [{ ...backup, takenAtSeconds: 0 }] } };
    const source = { kind: "snapshot", ...backup, replacesClusters: [cluster.recorded.lastClusterId] };
    cluster.controlPlane = withRestore(cluster.controlPlane, { name: "back", source });
    const { steps, reasons } = await cluster
      .suffer([{ kind: "file-removed", node: "cp-0", path: encryptionFile }])
      .up();
    expect([...steps, ...reasons]).to.deep.equal(["key-file-lost", "key-only-in-memory"]);
    cluster.suffer([{ kind: "file-written", node: "cp-0", path: encryptionFile, text }]);
    expect((await cluster.repair()).join()).to.contain("etcdRestoreSnapshot");
  });

  for (const count of [1, 3])
    it(`is rolled back on ${count} nodes before a file changes [guard: change-file-during-restore]`, async () => {
      const cluster = (await adopted(count)).edit(config, "110", "120").edit(auditPolicy, "Metadata", "None");
      const backup = { file: "kept.db", sha256: "a".repeat(64), revision: 900 };
      cluster.world = {
        ...cluster.world,
        etcd: { ...cluster.world.etcd, backups: [{ ...backup, takenAtSeconds: 0 }] },
      };
      const declared = cluster.controlPlane;
      const source = { kind: "snapshot", ...backup, replacesClusters: [cluster.recorded.lastClusterId] };
      cluster.controlPlane = withRestore(declared, { name: "back", source });
      const steps = await cluster.repair();
      expect(steps.join()).not.to.match(/writeFile.*etcd(Restore|Start)/);
      cluster.controlPlane = declared;
      expect(await cluster.repair()).to.deep.equal([]);
    });

  it("sets up a replaced machine, moves a node, and retires one", async () => {
    const cluster = await adopted(3);
    const lost = [config, kubeletFlags, auditPolicy, encryptionFile].map((path) => ({
      kind: "file-removed",
      node: "cp-1",
      path,
    }));
    await cluster.suffer([...lost, { kind: "node-made-anew", node: "cp-1" }]).repair();

    cluster.suffer([{ kind: "address-changed", node: "cp-2", address: "10.0.0.99" }]);
    cluster.controlPlane = declareMove(cluster.controlPlane, "cp-2", "10.0.0.13", "10.0.0.99");
    cluster.declare(kubeletFlags, ({ content }, node) =>
      node === "cp-2" ? { content: content.replace("--v=2", "--node-ip=10.0.0.99") } : {},
    );
    expect((await cluster.repair()).join()).not.to.contain("etcdRemove");

    cluster.controlPlane = retireNode(cluster.controlPlane, "cp-0");
    expect((await cluster.repair()).join()).to.contain("etcdRemove");
  });
});
