// Which changes on one of three nodes `capture --update` adopts, with an unrelated fault on the same node and another node down.

import { expect } from "chai";
import { updateDeclaration } from "../../../../src/control-plane/capture/declaration";
import { findWarnings } from "../../../../src/control-plane/capture/warnings";
import { seen } from "../../../../src/nodes/observation";
import { diffFiles } from "../../../../src/nodes/plan/file-drift";
import { fileAt, nodeSeconds, withFile } from "../../../../src/nodes/world/disk";
import { type Fault, memoryWorld, observeNode, simulatedNodes } from "../../../../src/simulator";
import { declareKubeadmFiles, kubeadmPaths, withKubeadmFiles } from "../../../../src/simulator/kubeadm-files";
import { misspeltScheduler } from "../../../simulator/worlds";
import { expectWording } from "../../../wording";
import { edited, removed, Site } from "./site";

const node = "cp-0";
const { kubeletConfiguration: config, kubeletProgram: program, runtimeConfiguration: runtime } = kubeadmPaths;
const dropIn = "/etc/systemd/system/kubelet.service.d/20-site.conf";
const [network, otherNetwork] = ["/etc/cni/net.d/10-a.conflist", "/etc/cni/net.d/20-b.conflist"];
const write = (path: string, text: string): Fault => ({ kind: "file-written", node, path, text });
const remove = (path: string): Fault => ({ kind: "file-removed", node, path });
const chmod = (path: string, mode: string): Fault => ({ kind: "file-mode-set", node, path, mode });
const restart = (reader: string): Fault => ({ kind: "reader-restarted", node, reader });
const setPods: Fault = { kind: "file-edited", node, path: config, from: "110", to: "20" };

describe("`capture --update` beside unrelated faults", () => {
  let site: Site;
  /** The times that a search reports, by path. */
  let times: Record<string, number>;
  let base: Pick<Site, "world" | "controlPlane">;

  before(() => {
    site = new Site(3);
    site.world = withKubeadmFiles(site.world);
    site.inject(misspeltScheduler(node), { kind: "power-lost", node: "cp-2" });
    base = { world: site.world, controlPlane: declareKubeadmFiles(site.controlPlane) };
  });
  beforeEach(() => {
    site.world = base.world;
    site.controlPlane = JSON.parse(JSON.stringify(base.controlPlane));
    times = {};
  });

  const own = () => site.controlPlane.nodes[node];
  function add(path: string, text: string, entry: object = {}): void {
    site.inject(write(path, text));
    own().files[path] = { kind: "configuration", content: text, ...entry };
  }
  function change(fault: Fault & { path: string }): void {
    times[fault.path] = nodeSeconds(site.world, node) + 1;
    site.inject(fault);
  }
  function chown(path: string, owner: string): void {
    const changedAtSeconds = nodeSeconds(site.world, node) + 1;
    site.world = withFile(site.world, node, { ...fileAt(site.world, node, path), owner, changedAtSeconds });
  }
  function capture(more: object = {}, history: object = {}, origin?) {
    const observations = site.nodes.map((name) => structuredClone(observeNode(site.world, name, site.controlPlane)));
    for (const file of observations[0].files.value.files) file.modifiedAtSeconds = times[file.path];
    Object.assign(observations[0], more);
    const update = updateDeclaration(site.controlPlane, observations, { backups: [], ...history }, origin);
    const { files, staticPods } = update.declaration.nodes[node];
    const left = diffFiles(observations[0], update.declaration.nodes[node]).map(({ path }) => path);
    expect(diffFiles(observations[1], update.declaration.nodes["cp-1"])).to.deep.equal([]);
    const reasons = update.nodeFiles.kept.map(({ path, kind, reason }) => `${path} ${kind}: ${reason}`);
    return { update, files, staticPods, left, reasons };
  }
  function expectAdopted(result = capture()) {
    expect([result.left, result.reasons]).to.deep.equal([[], []]);
    return result.files;
  }
  function expectKept(path: string, result = capture()): void {
    expect(result.left).to.include(path);
    expectWording(result.reasons);
  }
  const endpoint = (outcome: string) => ({
    api: seen({ responses: [{ check: "endpoint", server: "https://api:6443", outcome }], errors: [], timeSeconds: 0 }),
  });

  describe("contents", () => {
    it("adopts the kubelet's settings, also if their mode was tightened after its restart", () => {
      change(setPods);
      site.inject(restart("kubelet"));
      site.inject(chmod(config, "0600"));
      expect(expectAdopted()[config]).to.include({ mode: "0600", content: fileAt(site.world, node, config).text });
    });

    it("keeps a file that was moved into place after the restart", () => {
      times[config] = 1;
      site.inject(setPods);
      expectKept(config);
    });

    it("keeps the kubelet's settings if a pod fails without a fault of its own", () => {
      site.inject(setPods, restart("kubelet"));
      const { containers } = structuredClone(observeNode(site.world, node, site.controlPlane));
      const all = containers.value.containers;
      containers.value.containers = all.filter(({ name }) => name !== "kube-controller-manager");
      expectKept(config, capture({ containers }));
    });
  });

  describe("owners and modes", () => {
    it("adopts tighter modes and a new owner", () => {
      site.inject(chmod(config, "0400"), chmod(program, "0700"));
      chown(runtime, "root:adm");
      const files = expectAdopted();
      expect([files[config].mode, files[program].mode, files[runtime].owner]).to.deep.equal([
        "0400",
        "0700",
        "root:adm",
      ]);
    });

    it("adopts the modes of a key, a certificate and its private key", () => {
      const [ca, certificate, keyPath] = ["/pki/tokens", "/pki/a.crt", "/pki/a.key"];
      site.inject(...[ca, certificate, keyPath].flatMap((path) => [write(path, "x"), chmod(path, "0400")]));
      const fingerprint = `sha256:${fileAt(site.world, node, ca).sha256}`;
      const pods = ["kube-scheduler"];
      own().files[ca] = { kind: "key", fingerprint, mode: "0600", pods };
      own().files[certificate] = { kind: "issued", subject: "/CN=a", keyPath, mode: "0644", keyMode: "0600", pods };
      const { files, left } = capture();
      expect([left, files[ca].mode, files[certificate].mode, files[certificate].keyMode]).to.deep.equal([
        [],
        "0400",
        "0400",
        "0400",
      ]);
    });

    it("adopts no permission that a file has gained [guard: adopt-loosened-mode]", () => {
      site.inject(chmod(config, "0666"), chmod(runtime, "0660"));
      const result = capture();
      expect([result.files[config].mode, result.files[runtime].mode]).to.deep.equal(["0644", "0640"]);
      expectKept(config, result);
    });

    it("keeps a mode or owner with which a reader may not start [guard: adopt-unreadable-file]", () => {
      add("/etc/systemd/system/haproxy.service", "[Service]\nUser=lb\n");
      add("/etc/lb.yml", "name: a\n", { services: ["haproxy"], owner: "lb:lb", mode: "0600" });
      site.inject(chmod(program, "0644"));
      chown("/etc/lb.yml", "root:root");
      site.inject(chmod("/etc/lb.yml", "0600"));
      const result = capture();
      expect(result.left).to.have.members([program, "/etc/lb.yml"]);
      expectWording(result.reasons);
    });

    it("keeps the edited mode of a program", () => {
      const lastDeclared = structuredClone(site.controlPlane.nodes);
      own().files[program].mode = "0775";
      expect(capture({}, { lastDeclared }).files[program].mode).to.equal("0775");
    });

    it("does not take an unread drop-in for one that names no user", () => {
      add("/etc/systemd/system/haproxy.service", "[Service]\n");
      add("/etc/lb.yml", "name: a\n", { services: ["haproxy"], owner: "root:root", mode: "0644" });
      site.inject(chmod("/etc/lb.yml", "0600"));
      expect(capture().files["/etc/lb.yml"].mode).to.equal("0600");
      const { files } = structuredClone(observeNode(site.world, node, site.controlPlane));
      files.value.files.push({ path: "/etc/systemd/system/haproxy.service.d/user.conf", state: "unknown" });
      expect(capture({ files }).files["/etc/lb.yml"].mode).to.equal("0644");
    });

    it("keeps a mode that was edited in the project", () => {
      own().files[config].mode = "0664";
      const origin = {
        isIgnored: () => false,
        isAsCaptured: () => true,
        isEntryEdited: (name, path) => name === node && path === config,
      };
      expectKept(config, capture({}, {}, origin));
    });
  });

  describe("deleted files", () => {
    it("removes a drop-in only once its service has started without it [guard: adopt-lost-file]", () => {
      add(dropIn, "[Service]\nEnvironmentFile=/etc/site.env\n", { services: ["kubelet"] });
      add("/etc/site.env", "A=1\n", { services: ["kubelet"] });
      site.inject(restart("kubelet"));
      change(remove(dropIn));
      site.inject(remove("/etc/site.env"));
      expectKept(dropIn);
      site.inject(restart("kubelet"));
      expect(expectAdopted()).not.to.have.any.keys(dropIn, "/etc/site.env");
    });

    it("keeps the files that a unit names, whenever they were deleted", () => {
      for (const path of [config, program, kubeadmPaths.kubeletFlags]) {
        site.inject(remove(path));
        times[path] = 1;
      }
      const { left, reasons } = capture();
      expect(left).to.have.length(3);
      expectWording(reasons);
    });

    it("removes a network configuration unless it is the last one", () => {
      add(network, "{}");
      add(otherNetwork, "{}");
      site.inject(remove(network));
      expect(expectAdopted()).not.to.have.property(network);
      site.inject(remove(otherNetwork));
      expectKept(otherNetwork);
    });

    it("removes a token file together with its flag", () => {
      const path = "/etc/kubernetes/pki/tokens.csv";
      const entry = { kind: "key", fingerprint: "sha256:0", pods: ["kube-apiserver"] };
      own().files[path] = entry;
      expect(capture().files).to.have.property(path);
      own().staticPods = structuredClone(own().staticPods);
      own().staticPods["kube-apiserver"].spec.containers[0].command.push(`--token-auth-file=${path}`);
      const result = capture();
      expect(expectAdopted(result)).not.to.have.property(path);
      expect(JSON.stringify(result.staticPods)).not.to.contain(path);
    });

    it("keeps a new file of the project that no `up` has written", () => {
      own().files["/etc/new"] = { kind: "configuration", content: "a" };
      const origin = {
        isIgnored: () => false,
        isAsCaptured: () => true,
        isEntryEdited: (_, path) => path === "/etc/new",
      };
      expectKept("/etc/new", capture({}, {}, origin));
    });
  });

  describe("hosts entries", () => {
    beforeEach(() => {
      own().files["/etc/hosts"] = { kind: "shared", entries: { api: ["192.0.2.1"], old: ["192.0.2.2"] } };
      add("/etc/client.yaml", "server: https://api:6443\n");
    });

    it("adopts a new address that answers, and the loss of an unused name", () => {
      site.inject(write("/etc/hosts", "192.0.2.9 api\n"));
      expect(expectAdopted(capture(endpoint("answered")))["/etc/hosts"].entries).to.deep.equal({ api: ["192.0.2.9"] });
      expectKept("/etc/hosts", capture(endpoint("timed-out")));
      expect(capture({ api: seen({ skipped: "no curl" }) }).left).to.deep.equal(["/etc/hosts"]);
    });

    it("keeps a name in use, unless DNS has it", () => {
      site.inject(write("/etc/hosts", "192.0.2.2 old\n"));
      expectKept("/etc/hosts");
      expectAdopted(capture({ clues: { network: seen({ names: [{ name: "api", addresses: ["192.0.2.9"] }] }) } }));
    });
  });

  describe("deleted pods", () => {
    beforeEach(() => {
      own().staticPods.agent = { metadata: { name: "agent" }, spec: { containers: [{ name: "agent", image: "a:1" }] } };
      add("/etc/agent.yaml", "a: 1\n", { pods: ["agent"] });
    });

    it("removes a pod that nothing needs, with its files", () => {
      const result = capture(endpoint("answered"));
      expect(result.staticPods).not.to.have.property("agent");
      expect(expectAdopted(result)).not.to.have.property("/etc/agent.yaml");
    });

    it("keeps a pod that a peer may still run", () => {
      site.controlPlane.nodes["cp-2"].staticPods.agent = own().staticPods.agent;
      expect(capture(endpoint("answered")).staticPods).to.have.property("agent");
    });

    it("keeps a component, a new pod, and a pod whose loss breaks the endpoint [guard: adopt-lost-pod]", () => {
      site.inject(removed(node, "kube-controller-manager"));
      const results = [
        capture(endpoint("not-connected")),
        capture({ api: seen({ skipped: "no curl" }) }),
        capture({}, { lastApplied: { [node]: {} } }),
      ];
      for (const { staticPods } of results) expect(staticPods).to.include.keys("agent", "kube-controller-manager");
      const kept = results.flatMap(({ update }) => update.kept.filter(({ pod }) => pod === "agent"));
      expectWording(kept.map(({ reason }) => reason));
    });
  });

  it("warns of a missing sandbox image, a missing input, and a file that is newer than its reader", async () => {
    change(write(runtime, 'version = 2\nsandbox_image = "pause:0"\n'));
    site.inject(
      restart("containerd"),
      edited(node, "kube-apiserver", "--allow-privileged=true", "--oidc-ca-file=/etc/kubernetes/pki/idp.crt"),
    );
    site.inject(chmod(runtime, "0600"));
    const nodes = simulatedNodes(memoryWorld(site.world), { controlPlane: site.controlPlane });
    const observed = structuredClone(await nodes.observe(node, { withClues: true, withPreflight: true }));
    observed.clues.preflight.value.kubelet.sandboxImage = "pause:0";
    observed.clues.files = seen([{ path: "/etc/kubernetes/pki/idp.crt", kind: "missing" }]);
    const warnings = findWarnings(site.controlPlane, capture().update, [observed]);
    expect(warnings.map(({ kind }) => kind)).to.deep.equal(["image-gone", "file-gone", "file-newer-than-reader"]);
    expectWording(warnings.map(({ cause }) => cause));
  });
});
