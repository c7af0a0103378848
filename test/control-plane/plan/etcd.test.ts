import { expect } from "chai";
import type { Plan } from "../../../src/control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../../src/control-plane/declaration";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import type { EtcdObservation } from "../../../src/etcd/observation";
import { etcdRunnerNames } from "../../../src/etcd/runners";
import type { NodeObservation, ObservedNode } from "../../../src/nodes/observation";
import { controlPlane, file, nowSeconds, observed, pod, seen, service, unknown, unreachableNode } from "../../builders";
import {
  type Change,
  data,
  declare,
  membership,
  nodeNames,
  type RunnerKind,
  stopped,
  voterEtcd,
  wiped,
} from "../../etcd/plan/builders";
import { expiringIn } from "../../etcd/plan/certificate-samples";
import { expectWording } from "../../wording";

const nodes = nodeNames(3);
const cluster = membership(nodes);
const etcd = (node: string) => pod("etcd", ["etcd", `--name=${node}`, "--data-dir=/var/lib/etcd"]);
const apiServer = pod("kube-apiserver");

function declared(runner: RunnerKind, change: object = {}, extra: object = {}): ControlPlaneDeclaration {
  const made = controlPlane(nodes, runner === "static-pod" ? [etcd("cp"), apiServer] : [apiServer]);
  return { ...made, etcd: declare(3, runner, change), ...extra };
}

/** Returns observations of healthy nodes, with per-node changes to etcd and other sections. */
function observe(
  runner: RunnerKind,
  at: Readonly<Record<string, { readonly etcd?: readonly Change[]; readonly fields?: Partial<ObservedNode> }>> = {},
): readonly NodeObservation[] {
  return nodes.map((node) => {
    const own: EtcdObservation = (at[node]?.etcd ?? []).reduce((one, apply) => apply(one), voterEtcd(cluster, node));
    const pods = runner === "static-pod" ? [etcd("cp"), apiServer] : [apiServer];
    return observed(node, pods, { etcd: seen(own), ...at[node]?.fields });
  });
}

const kinds = (plan: Plan) => plan.steps.map((step) => `${step.kind} ${step.node}`);
const kubeletDown = { services: seen([service("containerd"), service("kubelet", { state: "stopped" })]) };

describe("planControlPlane with a declared etcd", () => {
  for (const runner of etcdRunnerNames) {
    it(`has nothing to do when all members vote (${runner})`, () => {
      const plan = planControlPlane(declared(runner), observe(runner));
      expect(plan).to.deep.include({ drifts: [], steps: [], blockers: [], problems: [] });
      expect(plan.etcd?.assessment.clusterState.kind).to.equal("healthy");
    });
  }

  it("pauses etcd before it starts a kubelet that would start a member without its data", () => {
    const lost = (one: EtcdObservation): EtcdObservation => ({
      ...wiped(one),
      service: { ...one.service, state: "stopped", hasProcess: false, isPaused: false },
    });
    const plan = planControlPlane(
      declared("static-pod"),
      observe("static-pod", { "cp-0": { etcd: [lost], fields: kubeletDown } }),
    );
    const pause = kinds(plan).indexOf("etcdPauseMember cp-0");
    const start = kinds(plan).indexOf("startService cp-0");
    expect(pause).to.be.at.least(0);
    expect(start).to.be.greaterThan(pause);
    const first = plan.etcd?.chain[0];
    expect(first && plan.steps.indexOf(first)).to.be.greaterThan(start);
  });

  for (const [state, step] of [
    ["starting", "waitForService"],
    ["stopped", "startService"],
  ] as const)
    it(`repairs etcd before a ${step} for a monit process, which may be an API server`, () => {
      const process = service("kube-apiserver", { manager: "monit", state });
      const declaration = declared("monit");
      const services = { "kube-apiserver": { manager: "monit" as const, state: "running" as const } };
      const withProcess = {
        ...declaration,
        nodes: Object.fromEntries(
          Object.entries(declaration.nodes).map(([name, node]) => [name, { ...node, services }]),
        ),
      };
      const plan = planControlPlane(
        withProcess,
        observe("monit", { "cp-0": { etcd: [wiped] }, "cp-1": { fields: { services: seen([process]) } } }),
      );
      const first = plan.etcd?.chain[0];
      expect(first && plan.steps.indexOf(first)).to.be.at.least(0);
      expect(first && plan.steps.indexOf(first)).to.be.lessThan(kinds(plan).indexOf(`${step} cp-1`));
      expect(kinds(plan).at(-1)).to.equal("waitForService cp-1");
    });

  it("starts a kubelet immediately when its member's data is intact", () => {
    const plan = planControlPlane(
      declared("static-pod"),
      observe("static-pod", { "cp-0": { etcd: [stopped], fields: kubeletDown } }),
    );
    expect(kinds(plan)[0]).to.equal("startService cp-0");
    expect(kinds(plan)).not.to.include("etcdPauseMember cp-0");
  });

  it("starts no kubelet while its member runs with an expired certificate, and suggests the renewal", () => {
    const at = { "cp-0": { etcd: [expiringIn(-1)], fields: kubeletDown } };
    const plan = planControlPlane(declared("static-pod"), observe("static-pod", at));
    expect(kinds(plan)).to.deep.equal([]);
    expect(plan.blockers.map(({ reason, where }) => `${reason} ${where}`)).to.deep.equal(["etcd-certificates cp-0"]);
    expect(plan.blockers[0]?.nextStep.toString()).to.contain("kubeadm certs renew");
    expect(kinds(planControlPlane(declared("systemd"), observe("systemd", at)))[0]).to.equal("startService cp-0");
  });

  describe("while a member runs with an expired certificate", () => {
    const docker = { services: seen([service("docker", { state: "failed" }), service("kubelet")]) };
    const own = file("etcd.yaml", etcd("cp"));
    const rest = file("kube-apiserver.yaml", apiServer);
    const changed = { ...own, modifiedAtSeconds: nowSeconds - 5 };
    const stray = { manifests: seen([own, rest, file("etcd-old.yaml", etcd("cp"))]) };
    const withDocker = (runner: RunnerKind) => {
      const made = declared(runner);
      const services = { docker: { manager: "systemd" as const, state: "running" as const } };
      return { ...made, nodes: Object.fromEntries(nodes.map((name) => [name, { ...made.nodes[name], services }])) };
    };
    const planPeer = (made: ControlPlaneDeclaration, runner: RunnerKind, fields: Partial<ObservedNode>, days = -1) =>
      planControlPlane(made, observe(runner, { "cp-0": { etcd: [expiringIn(days)] }, "cp-1": { fields } }));

    for (const [what, made, fields, mentions] of [
      ["does not start docker", withDocker("static-pod"), docker, /cp-1.*docker|docker.*cp-1/],
      [
        "does not start a kubelet with a changed etcd manifest",
        declared("static-pod"),
        { ...kubeletDown, manifests: seen([changed, rest]) },
        /cp-1.*kubelet|kubelet.*cp-1/,
      ],
      [
        "does not archive a second etcd manifest",
        declared("static-pod"),
        stray,
        /cp-1.*etcd-old\.yaml|etcd-old\.yaml.*cp-1/,
      ],
    ] as const)
      it(`${what} on a peer, which would stop etcd there, and names the certificate [guard: stop-needed-member]`, () => {
        const { steps, blockers } = planPeer(made as ControlPlaneDeclaration, "static-pod", fields);
        expect(steps).to.deep.equal([]);
        expect(blockers.map(({ reason, where }) => `${reason} ${where}`)).to.deep.equal(["etcd-certificates cp-0"]);
        expect(blockers[0]?.message).to.match(mentions).and.to.contain("/pki/peer.crt");
        expectWording(blockers[0]?.message);
        expect(blockers[0]?.nextStep.toString()).to.contain("kubeadm certs renew");
        expect(planPeer(made as ControlPlaneDeclaration, "static-pod", fields, 300).steps).to.not.deep.equal([]);
      });

    it("starts the kubelet and containerd on a peer, because that does not affect running containers", () => {
      const down = {
        services: seen([service("containerd", { state: "stopped" }), service("kubelet", { state: "stopped" })]),
      };
      const { steps, blockers } = planPeer(declared("static-pod"), "static-pod", down);
      expect(blockers).to.deep.equal([]);
      expect(steps.flatMap((step) => (step.kind === "startService" ? [step.service] : []))).to.deep.equal([
        "containerd",
        "kubelet",
      ]);
    });
  });

  it("starts no kubelet when etcd could not be observed", () => {
    const fields = { ...kubeletDown, etcd: unknown("cut off"), etcdData: unknown("cut off") };
    const plan = planControlPlane(declared("static-pod"), observe("static-pod", { "cp-0": { fields } }));
    expect(kinds(plan)).not.to.include("startService cp-0");
    expect(plan.blockers.map(({ reason }) => reason)).to.include("etcd-data-unknown");
  });

  it("leaves a live etcd manifest that differs to the etcd plan, one member at a time [guard: hold-etcd-owned-steps]", () => {
    const manifests = seen([
      file("etcd.yaml", pod("etcd", ["etcd", "--name=cp-1", "--data-dir=/var/lib/etcd", "--odd"])),
      file("kube-apiserver.yaml", apiServer),
    ]);
    const plan = planControlPlane(declared("static-pod"), observe("static-pod", { "cp-1": { fields: { manifests } } }));
    expect(plan.drifts.map(({ kind }) => kind)).to.deep.equal(["manifest-differs"]);
    expect(kinds(plan)).to.deep.equal(["etcdStartMember cp-1", "etcdWaitForMember cp-1"]);
  });

  it("never starts etcd's own service, which belongs to the chain [guard: hold-etcd-owned-steps]", () => {
    const made = declared("systemd");
    const [first] = nodes;
    const services = { ...made.nodes[first ?? ""]?.services, "etcd.service": { manager: "systemd", state: "running" } };
    const withUnit = {
      ...made,
      nodes: Object.fromEntries(nodes.map((node) => [node, { ...made.nodes[node], services }])),
    } as ControlPlaneDeclaration;
    const down = { services: seen([service("etcd.service", { state: "stopped" })]) };
    const plan = planControlPlane(withUnit, observe("systemd", { "cp-0": { etcd: [wiped], fields: down } }));
    expect(kinds(plan)).not.to.include("startService cp-0");
    expect(kinds(plan)).to.include("etcdStartMember cp-0");
  });

  it("holds API servers back while a lost cluster is rebuilt, and starts them only then [guard: hold-writers-during-restore]", () => {
    const restore = { name: "first-try", source: { kind: "survivor", node: "cp-0" } };
    const down = { manifests: seen([]) };
    const at = {
      "cp-0": { etcd: [stopped, data({ offline: { revision: 1000, totalKeys: 300 } })], fields: down },
      "cp-1": { etcd: [wiped] },
      "cp-2": { etcd: [wiped] },
    };
    const plan = planControlPlane(declared("systemd", { restore }), observe("systemd", at));
    expect(plan.blockers).to.deep.equal([]);
    expect(plan.etcd?.chain).not.to.have.length(0);
    expect(kinds(plan).filter((kind) => kind.startsWith("writeManifest"))).to.deep.equal([]);
    const refused = planControlPlane(declared("systemd"), observe("systemd", at));
    expect(refused.etcd?.chain).to.deep.equal([]);
    expect(refused.blockers.map(({ reason }) => reason)).to.include("etcd-quorum-lost");
    expect(kinds(refused)).to.include("writeManifest cp-0").and.not.include("waitForPod cp-0");
  });

  it("reports an unreachable node once, and does not repair its member", () => {
    const views = observe("systemd").map((node) => (node.node === "cp-2" ? unreachableNode("cp-2") : node));
    const plan = planControlPlane(declared("systemd"), views);
    expect(plan.blockers.map(({ reason, where }) => `${reason} ${where}`)).to.deep.equal(["node-unreachable cp-2"]);
    expect(plan.steps).to.deep.equal([]);
  });

  it("leaves the chain alone while a script runs on a member's node [guard: hold-chain-while-locked]", () => {
    const lock = { holder: "eve", host: "other", since: "now", step: "etcdStopMember" };
    const host = seen({ hostName: "cp-1", kubeletNodeName: "cp-1", timeSeconds: 1_800_000_000, lock });
    const plan = planControlPlane(
      declared("systemd"),
      observe("systemd", { "cp-0": { etcd: [wiped] }, "cp-1": { fields: { host } } }),
    );
    expect(plan.etcd?.chain).to.deep.equal([]);
    expect(plan.blockers.map(({ reason }) => reason)).to.include("node-locked");
  });

  it("treats a stopped member as stale if it started its own cluster with its old IDs", () => {
    const fork = data({ logPeerUrls: ["https://cp-0.lab:2380"], offline: { revision: 1, totalKeys: 1 } });
    const plan = planControlPlane(declared("systemd"), observe("systemd", { "cp-0": { etcd: [stopped, fork] } }));
    expect(plan.etcd?.assessment.members[0]?.state).to.equal("stale");
    expect(kinds(plan)).to.include("etcdArchiveData cp-0");
  });

  it("treats a stopped member as part of the cluster if its log lists the other members", () => {
    const own = data({ logPeerUrls: nodes.map((node) => `https://${node}.lab:2380`) });
    const plan = planControlPlane(declared("systemd"), observe("systemd", { "cp-0": { etcd: [stopped, own] } }));
    expect(plan.etcd?.assessment.members[0]?.state).to.equal("stopped");
  });
});
