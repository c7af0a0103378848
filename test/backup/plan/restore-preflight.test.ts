// A restore reports its blockers before it writes a backup's files.

import { expect } from "chai";
import type { FilePlan } from "../../../src/backup/plan/restore-files";
import { checkBeforeFiles } from "../../../src/backup/plan/restore-preflight";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { observedViews } from "../../../src/etcd/assessment";
import { heldClusters } from "../../../src/etcd/plan/cluster-identity";
import { viewOf } from "../../../src/etcd/plan/views";
import { type Fault, injectFault, observeNode } from "../../../src/simulator";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

const names = ["cp-0", "cp-1", "cp-2"];
const ca = "/etc/kubernetes/pki/etcd/ca.crt";
const unreachable: Fault = { kind: "unreachable", node: "cp-2", level: "connect", message: "refused" };
const foreign = (node: string): Fault => ({ kind: "authorities-made-anew", node });

function rollBack(faults: readonly Fault[], files: Partial<FilePlan> = { replaced: [ca] }) {
  const world = faults.reduce(injectFault, kubeadmWorld());
  const declare = (etcd = {}) => controlPlaneSchema.parse({ ...etcdDeclaration(etcd), certificates: {} });
  const observations = names.map((name) => observeNode(world, name, declare()));
  const views = observedViews(observations.map(viewOf));
  const snapshot = { kind: "snapshot", file: "/s.db", sha256: "a".repeat(64), revision: 2 };
  const restore = { name: "back", source: { ...snapshot, replacesClusters: heldClusters(views) } };
  const input = { controlPlane: declare({ restore }), observations, history: { lastRevision: 2, backups: [] } };
  const plans = views.map(({ node }) => ({ node, missing: [], replaced: [], kept: [], ...files }));
  const { blockers, stops } = checkBeforeFiles(input, planOnce(input), plans);
  return {
    reasons: blockers.map(({ reason }) => reason),
    stopped: stops.filter(({ kind }) => kind === "etcdStopMember").map(({ node }) => node),
  };
}

describe("the checks before a restore writes files", () => {
  it("stop every member before a CA is replaced, also on nodes without the CA's key", () => {
    expect(rollBack([])).to.deep.equal({ reasons: [], stopped: ["cp-1", "cp-2", "cp-0"] });
  });

  it("refuse to write any file while a member's node is unreachable", () => {
    for (const files of [{ replaced: [ca] }, { replaced: ["/etc/audit.yaml"] }, { missing: [ca] }])
      expect(rollBack([unreachable], files).reasons).to.deep.equal(["node-unreachable"]);
  });

  it("refuse while a node is locked", () => {
    const locked: Fault = { kind: "locked", node: "cp-1", holder: "kim", host: "laptop", seconds: 60 };
    expect(rollBack([locked]).reasons).to.deep.equal(["node-locked"]);
  });

  it("refuse while the first node lacks etcd's tools", () => {
    const fault = { kind: "tools", node: "cp-0", state: "missing" } as const;
    expect(rollBack([{ kind: "member-fault", node: "cp-0", fault }]).reasons).to.deep.equal([
      "etcd-tool-failure",
      "etcd-restore-tool",
    ]);
  });

  it("refuse to replace the CA under a member that the plan does not stop [guard: replace-ca-under-running-member]", () => {
    expect(rollBack([foreign("cp-1"), foreign("cp-2")]).reasons).to.include("restore-ca-in-use");
  });

  it("allow the files to be put back on reinstalled nodes", () => {
    const faults = names.map((node): Fault => ({ kind: "node-made-anew", node }));
    expect(rollBack(faults, { missing: [ca], replaced: ["/etc/audit.yaml"] }).reasons).to.deep.equal([]);
  });
});
