// Checks the obstacles that are reported for a healthy cluster, and that the planner refuses the same in an outage.

import { expect } from "chai";
import { checkRecoverability } from "../../../src/control-plane/plan/recoverability/outage-plans";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import type { EtcdTools } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { EtcdPlanInput } from "../../../src/etcd/planning";
import { parseMemberSections } from "../../../src/etcd/probe/member";
import { monitReader } from "../../../src/etcd/probe/runners/monit";
import { etcdProbeSections } from "../../../src/etcd/probe-sections";
import { etcdRunnerNames } from "../../../src/etcd/runners";
import { expectWording } from "../../wording";
import {
  type Change,
  change,
  data,
  declare,
  fields,
  healthyViews,
  lose,
  membership,
  nodeNames,
  nowSeconds,
  planInput,
  status,
  wiped,
} from "./builders";
import { clusterOf, inputOf } from "./run-cluster";

const history = { lastRevision: 900, backups: [] };
const check = (input: EtcdPlanInput) => checkRecoverability(input, planEtcd(input).assessment);
const viewsOf = (count = 3, version = "3.5.21") =>
  healthyViews(membership(nodeNames(count), { version }), nodeNames(count));
const everywhere = (views: readonly EtcdNodeView[], apply: Change) =>
  views.reduce((changed, { node }) => change(changed, node, apply), views);
const inputFor = (views: readonly EtcdNodeView[], more: Partial<EtcdPlanInput> = {}) =>
  planInput(declare(views.length), views, { history, ...more });
const tools =
  (changed: EtcdTools): Change =>
  (etcd) => ({ ...etcd, tools: { ...etcd.tools, ...changed } });

/** Returns "code node: what it blocks" for each obstacle, and checks its wording. */
function obstaclesOf(input: EtcdPlanInput): readonly string[] {
  const { obstacles, unchecked } = check(input);
  expect(unchecked).to.deep.equal([]);
  if (obstacles.length > 0) expectWording(obstacles.flatMap(({ blocker }) => [blocker.message, blocker.nextStep]));
  return obstacles
    .map(({ blocker, replacements, blocksRestore }) =>
      [`${blocker.reason} ${blocker.where}:`, ...replacements, ...(blocksRestore ? ["restore"] : [])].join(" "),
    )
    .sort();
}

const wrongName = fields({
  certificates: [{ role: "peer", path: "/pki/peer.crt", state: "readable", names: ["old.lab"] }],
});

describe("the recoverability of a healthy cluster", () => {
  for (const runner of etcdRunnerNames)
    it(`has no obstacle under ${runner}, whatever its size and version`, () => {
      for (const version of ["3.3.27", "3.4.23", "3.5.21", "3.6.5"])
        for (const count of [1, 2, 3, 4, 5]) {
          const found = check(inputOf(clusterOf(runner, version, count), { history }));
          expect(found, `${count} of ${version}`).to.deep.equal({ obstacles: [], unchecked: [] });
        }
    });

  it("has no obstacle in concurrent writes, or in the opt-ins of an earlier outage", () => {
    const restore = { name: "last-year", source: { kind: "survivor", node: "cp-1" } };
    const views = change(viewsOf(), "cp-1", status({ revision: 1040 }));
    expect(obstaclesOf(inputFor(views, { etcd: declare(3, "systemd", { restore }) }))).to.deep.equal([]);
  });

  it("is not checked if a part was not observed", () => {
    for (const views of [
      lose(viewsOf(), "cp-1"),
      change(viewsOf(), "cp-1", fields({ unseen: ["tool"], tools: {} })),
      change(viewsOf(), "cp-1", data({ freeBytes: undefined })),
    ]) {
      const { obstacles, unchecked } = check(inputFor(views));
      expect(obstacles).to.deep.equal([]);
      expect(unchecked.join()).to.contain("cp-1");
    }
  });

  it("is not checked if any section of a member timed out", () => {
    const input = inputOf(clusterOf("monit", "3.4.23"), { history });
    for (const section of etcdProbeSections) {
      const late = parseMemberSections({ [section]: { stdout: "", stderr: "", exitCode: undefined, timedOut: true } });
      const field = { tool: "tools", keys: "keyCount" }[section] ?? section;
      const lost = fields({ ...(field in late && { [field]: late[field] }), unseen: [section], timedOut: [section] });
      const { obstacles, unchecked } = check({ ...input, views: change(input.views, "cp-1", lost) });
      expect([obstacles.length, unchecked.length], section).to.deep.equal([0, 1]);
    }
  });

  it("reports a BOSH job that has lost the file for its member list", () => {
    const input = inputOf(clusterOf("monit", "3.4.23"), { history });
    const definition = monitReader(input.etcd.runner).readDefinition({ definition: [] });
    const { obstacles } = check({ ...input, views: change(input.views, "cp-1", fields({ definition })) });
    expect(obstacles.map(({ blocker }) => `${blocker.where} ${blocker.reason}`)).to.deep.equal([
      "cp-1 etcd-node-unready",
    ]);
  });

  it("reports an etcdctl without learners, with which no member is removed [guard: repair-without-tools]", () => {
    const views = change(viewsOf(), "cp-1", tools({ etcdctl: "3.3.25" }));
    expect(planEtcd(inputFor(change(views, "cp-2", wiped))).steps).to.deep.equal([]);
    expect(obstaclesOf(inputFor(views))).to.deep.equal(["etcd-tool-failure cp-1: cp-0 cp-1 cp-2 restore"]);
  });

  it("reports an untrusted etcdctl once, with the reason", () => {
    const untrusted = [{ path: "/opt/bin/etcdctl", reason: "/opt/bin is owned by core" }];
    const views = change(viewsOf(3, "3.4.23"), "cp-0", fields({ tools: { untrusted, server: "3.4.23" } }));
    expect(obstaclesOf(inputFor(views))).to.deep.equal(["etcd-tool-failure cp-0: cp-0 cp-1 cp-2 restore"]);
  });

  it("reports an etcdutl of a distant version [guard: restore-without-file-tool]", () => {
    const withTool = (etcdutl: string) => inputFor(change(viewsOf(), "cp-2", tools({ etcdutl })));
    expect(obstaclesOf(withTool("3.6.5"))).to.deep.equal([]);
    expect(obstaclesOf(withTool("3.7.4"))).to.deep.equal(["etcd-restore-tool cp-2: restore"]);
  });

  it("saves the snapshot on a node that has etcdutl", () => {
    const views = change(viewsOf(3, "3.6.5"), "cp-1", tools({ etcdutl: undefined }));
    expect(obstaclesOf(inputFor(views))).to.deep.equal(["etcd-restore-tool cp-1: restore"]);
    const [first] = planEtcd(inputFor(change(views, "cp-2", wiped))).steps;
    expect(first).to.include({ kind: "etcdSaveSnapshot", node: "cp-0" });
  });

  it("reports that no node could verify a snapshot, although each has a recent one", () => {
    const path = `/var/lib/etcd-snapshots/${membership(nodeNames(3)).clusterId}-r1000.db`;
    const files = [{ path, bytes: 1, takenAtSeconds: nowSeconds, sha256: "a", isVerified: true, revision: 1000 }];
    const snapshots = { kind: "seen", value: { freeBytes: 5e10, files } } as const;
    const views = everywhere(viewsOf(3, "3.6.5"), fields({ snapshots, tools: { etcdctl: "3.6.5", server: "3.6.5" } }));
    expect(obstaclesOf(inputFor(views))).to.deep.equal([
      "etcd-restore-tool cp-0: cp-1 cp-2 restore",
      "etcd-restore-tool cp-1: cp-0 cp-2 restore",
      "etcd-restore-tool cp-2: cp-0 cp-1 restore",
    ]);
  });

  it("reports a certificate without the member's name in a cluster of any size", () => {
    const found = [1, 2, 3].map((count) => obstaclesOf(inputFor(change(viewsOf(count), `cp-${count - 1}`, wrongName))));
    expect(found).to.deep.equal([
      ["etcd-certificates cp-0: restore"],
      ["etcd-certificates cp-1: restore"],
      ["etcd-certificates cp-2: cp-2"],
    ]);
  });

  it("reports a Pod that cannot join", () => {
    const pod = (...command: string[]) => ({ spec: { containers: [{ name: "etcd", command }] } });
    const pods = { "cp-0": pod("etcd"), "cp-1": pod("sh", "-c", "etcd"), "cp-2": pod("etcd") };
    const input = inputFor(viewsOf(), { etcd: declare(3, "static-pod"), pods });
    expect(obstaclesOf(input)).to.deep.equal(["etcd-node-unready cp-1: cp-1 restore"]);
  });

  it("reports tools that run only in the member's own container", () => {
    const views = change(viewsOf(), "cp-0", tools({ execOnly: ["etcdutl"] }));
    expect(obstaclesOf(inputFor(views))).to.deep.equal(["etcd-restore-tool cp-0: restore"]);
  });

  it("reports an API server that a restore could not stop [guard: restore-with-undeclared-writer]", () => {
    const writers = [{ name: "kube-apiserver", isRunning: true, unit: "kube-apiserver" }];
    const views = change(viewsOf(), "cp-2", fields({ writers }));
    expect(obstaclesOf(inputFor(views))).to.deep.equal(["etcd-node-unready cp-2: restore"]);
  });

  it("reports a snapshot directory that others can write to [guard: restore-into-unsafe-snapshot-directory]", () => {
    const unsafe = "/var/lib/etcd-snapshots must be a directory that only root can write to";
    const snapshots = { kind: "seen" as const, value: { freeBytes: 5e10, files: [], unsafe } };
    const views = change(viewsOf(), "cp-1", fields({ snapshots }));
    expect(obstaclesOf(inputFor(views))).to.deep.equal(["etcd-node-unready cp-1: restore"]);
    expect(planEtcd(inputFor(change(views, "cp-2", wiped))).steps[0]).to.include({ node: "cp-0" });
  });

  it("reports each full snapshot disk once", () => {
    const views = everywhere(viewsOf(), fields({ snapshots: { kind: "seen", value: { freeBytes: 1e6, files: [] } } }));
    expect(obstaclesOf(inputFor(views))).to.deep.equal([
      "etcd-disk-full cp-0: cp-1 cp-2 restore",
      "etcd-disk-full cp-1: cp-0 cp-2 restore",
      "etcd-disk-full cp-2: cp-0 cp-1 restore",
    ]);
  });

  it("reports an unknown owner once, also for the replacement of a BOSH job's member", () => {
    const views = change(viewsOf(), "cp-1", data({ ownerObstacle: "its owner etcd:etcd does not exist" }));
    expect(obstaclesOf(inputFor(views))).to.deep.equal(["etcd-node-unready cp-1: restore"]);
    const ofJob = inputFor(views, { etcd: declare(3, "monit") });
    expect(obstaclesOf(ofJob)).to.deep.equal(["etcd-node-unready cp-1: cp-1 restore"]);
  });

  it("reports several obstacles of one node together", () => {
    const obstacle = { detail: "the file system is read-only", nextStep: "mount it for writing" };
    const views = change(viewsOf(), "cp-1", wrongName, data({ obstacle, freeBytes: 70_000_000 }));
    const hostObstacles = { "cp-1": [{ detail: "flock is not installed", nextStep: "install util-linux" }] };
    expect(obstaclesOf(inputFor(views, { hostObstacles })).map((text) => text.split(":")[0])).to.deep.equal([
      "etcd-certificates cp-1",
      "etcd-disk-full cp-1",
      "etcd-node-unready cp-1",
      "etcd-tool-failure cp-1",
    ]);
  });
});
