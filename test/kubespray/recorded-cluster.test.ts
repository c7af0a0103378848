// Replays observations of a healthy cluster that kubespray v2.31.0 set up on lab hosts. node1 and node2 run the control plane and etcd,
// node3 runs only etcd, and node4 is a worker with nginx-proxy.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect } from "chai";
import { captureNodes } from "../../src/control-plane/capture/pods";
import type { ControlPlaneDeclaration } from "../../src/control-plane/declaration";
import { diagnoseNodes } from "../../src/control-plane/doctor/diagnose";
import { planControlPlane } from "../../src/control-plane/plan/propose/control-plane";
import { controlPlaneOfSite } from "../../src/kubespray/derive/observed-control-plane";
import { assessObservedSite } from "../../src/kubespray/derive/observed-site";
import { parseIniInventory } from "../../src/kubespray/read/parse-ini";
import { type ObservedNode, seen, unknown, valueIn } from "../../src/nodes/observation";
import { etcdData, service } from "../builders";
import { wiped } from "../etcd/plan/builders";
import { treeOfTag } from "./trees";

interface Recording {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly ObservedNode[];
  /** The etcd probe of a host without etcd, etcdctl, a unit or certificates. */
  readonly absentEtcd: NonNullable<ObservedNode["etcd"]>;
}

const packed = readFileSync(join(__dirname, "recorded/healthy-v2.31.json.gz"));
const { controlPlane, observations, absentEtcd }: Recording = JSON.parse(gunzipSync(packed).toString());

function siteWith(...workers: readonly string[]) {
  const members = [1, 2, 3].map((number) => `node${number} ip=172.28.50.${number + 1}`);
  const lines = ["[etcd]", ...members, "[kube_control_plane]", "node1", "node2", "[kube_node]", ...workers, ""];
  const site = { inventory: parseIniInventory("hosts.ini", lines.join("\n")), variablesFiles: [], extraVars: [] };
  return controlPlaneOfSite(site, treeOfTag("v2.31.0"), { baseFolder: "/site" });
}

function changed(names: readonly string[], change: (node: ObservedNode) => Partial<ObservedNode>) {
  return observations.map((node) => (names.includes(node.node) ? { ...node, ...change(node) } : node));
}

describe("a recorded kubespray cluster", () => {
  const site = siteWith("node4");
  const roles = { ...site.roles, node4: "worker" } as const;
  const findingsIn = (nodes: readonly ObservedNode[]) => diagnoseNodes({ ...controlPlane, roles }, nodes).findings;

  it("takes its roles from the inventory", () => {
    expect(site.roles).to.deep.equal({ node1: "control-plane", node2: "control-plane", node3: "etcd-only" });
    expect(siteWith("node1", "node3").roles).to.include({ node1: "control-plane", node3: "worker" });
  });

  it("has no finding, and its control-plane nodes share all manifests", () => {
    expect(findingsIn(observations)).to.deep.equal([]);
    const { common, own } = captureNodes(observations, [], roles);
    expect(common).to.have.all.keys("kube-apiserver", "kube-controller-manager", "kube-scheduler");
    expect(own).to.deep.equal({});
  });

  it("has a finding if a control-plane node loses its manifests", () => {
    const findings = findingsIn(changed(["node2"], () => ({ manifests: seen([]) })));
    expect(findings.map(({ where, code }) => `${where} ${code}`)).to.include("node2 manifest-missing");
  });

  it("gets a plan that replaces a wiped member, also on the etcd-only host", () => {
    for (const name of ["node1", "node3"]) {
      const nodes = changed([name], ({ etcd }) => ({
        etcd: seen(wiped(valueIn(etcd) ?? expect.fail())),
        etcdData: etcdData("empty"),
      }));
      const { steps, blockers } = planControlPlane(controlPlane, nodes);
      expect(blockers).to.deep.equal([]);
      expect(steps.map(({ kind }) => kind)).to.include.members(["etcdRemoveMember", "etcdPromoteMember"]);
    }
  });

  it("is assessed when one host or all hosts are blank", () => {
    const blank = () => ({
      etcd: absentEtcd,
      manifests: seen([]),
      containers: unknown("no container runtime"),
      services: seen([service("kubelet", { state: "missing" })]),
    });
    const one = assessObservedSite(site, changed(["node1"], blank)).facts;
    expect(one.verdict).to.equal("minority-lost");
    expect(one.hosts[0]).to.include({ isReachable: true, isHealthyVoter: false, isControlPlaneBroken: true });
    const all = assessObservedSite(site, changed(["node1", "node2", "node3"], blank)).facts;
    expect(all).to.include({ verdict: "quorum-lost", canBeStarted: false });
    for (const host of all.hosts) expect(host).to.include({ isReachable: true, isHealthyVoter: false });
  });
});
