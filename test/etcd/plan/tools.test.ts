// A member without etcdctl is observed like any other, but no repair starts that could later need the missing tool.

import { expect } from "chai";
import type { EtcdDeclaration } from "../../../src/etcd/declaration";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { copyEtcdWorld } from "../../../src/etcd/simulated/copy-world";
import { worldNodes } from "../../../src/etcd/world/etcd-world";
import {
  type Change,
  change,
  declare,
  fields,
  healthyViews,
  membership,
  nodeNames,
  planInput,
  stopped,
  wiped,
} from "./builders";

const nodes = nodeNames(3);
const healthy = healthyViews(membership(nodes), nodes);
const withoutEtcdctl = fields({ tools: { server: "3.5.21" } });

function plan(toolless: string, fault: Change, etcd: EtcdDeclaration = declare(3), more = {}) {
  const views = change(change(healthy, "cp-2", fault), toolless, withoutEtcdctl);
  const { steps, blockers, assessment } = planEtcd(planInput(etcd, views, more));
  return {
    state: assessment.clusterState.kind,
    kinds: steps.map(({ kind }) => kind),
    blockers: blockers.map(({ reason, where }) => `${reason} ${where}`),
  };
}

describe("a member without etcdctl", () => {
  it("is healthy while nothing needs a repair", () => {
    expect(plan("cp-1", (etcd) => etcd)).to.deep.equal({ state: "healthy", kinds: [], blockers: [] });
  });

  it("is reported in a note, and is not rehearsed as if it had the tool", () => {
    const input = planInput(declare(3), change(healthy, "cp-1", withoutEtcdctl));
    const { notes, assessment } = planEtcd(input);
    expect(notes.filter(({ kind }) => kind === "etcdctl-missing").map(({ where }) => where)).to.deep.equal(["cp-1"]);
    expect(worldNodes(copyEtcdWorld(input, assessment)).map(({ tools }) => tools)).to.deep.equal([
      "good",
      "missing",
      "good",
    ]);
  });

  for (const node of nodes)
    it(`on ${node} prevents the replacement of cp-2`, () => {
      expect(plan(node, wiped)).to.deep.include({ kinds: [], blockers: [`etcd-tool-failure ${node}`] });
    });

  it("does not prevent the start of another member on its own data", () => {
    expect(plan("cp-1", stopped).kinds).to.include("etcdStartMember");
    expect(plan("cp-2", stopped).blockers).to.deep.equal(["etcd-tool-failure cp-2"]);
  });

  it("is not assumed if a declared command has answered the queries", () => {
    const etcd = declare(3, "systemd", { client: { command: ["/opt/wrapper"] } });
    expect(plan("cp-1", wiped, etcd).kinds).to.include("etcdRemoveMember");
  });

  it("is a fault of a static pod only while the pod is running", () => {
    const pod = { spec: { containers: [{ name: "etcd", command: ["etcd"] }] } };
    const pods = Object.fromEntries(nodes.map((node) => [node, pod]));
    expect(plan("cp-2", stopped, declare(3, "static-pod"), { pods }).blockers).to.deep.equal([]);
    expect(plan("cp-1", wiped, declare(3, "static-pod"), { pods }).blockers).to.deep.equal(["etcd-tool-failure cp-1"]);
  });
});
