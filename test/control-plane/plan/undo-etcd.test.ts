import { expect } from "chai";
import { converge, observeAll } from "../../../src/control-plane/converge/round";
import {
  checkEarlierManifest,
  declareEarlier,
  type EarlierManifest,
  planUndo,
} from "../../../src/control-plane/plan/undo";
import type { JsonObject } from "../../../src/core/json";
import { etcdCommand } from "../../../src/nodes/etcd/pod";
import {
  advance,
  type Fault,
  injectFault,
  memoryWorld,
  simulatedClock,
  simulatedNodes,
  type World,
} from "../../../src/simulator";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const oldSetting = ["--snapshot-count=10000", "--snapshot-count=5000"] as const;

function oldPod(node: string, from: string, to: string): JsonObject {
  return JSON.parse(JSON.stringify(etcdDeclaration().nodes[node]?.staticPods.etcd).replaceAll(from, to));
}

function commandOn(world: World, node: string): readonly string[] {
  const content = world.nodes[node]?.manifests["etcd.yaml"]?.content;
  return content?.kind === "pod" ? etcdCommand(content.pod as JsonObject) : [];
}

describe("checkEarlierManifest for etcd", () => {
  const check = (from: string, to: string) => {
    const content = { kind: "pod", pod: oldPod("cp-0", from, to) } as const;
    return checkEarlierManifest(
      { node: "cp-0", pod: "etcd", writtenAtSeconds: 0 },
      content,
      undefined,
      etcdDeclaration(),
    );
  };
  const refusals: readonly (readonly [what: string, from: string, to: string, mentions: string])[] = [
    ["another data directory", "/var/lib/etcd", "/var/lib/old", "data"],
    ["another host path", '"path":"/var/lib/etcd"', '"path":"/mnt/empty"', "data"],
    ["no volume for its data", '"mountPath":"/var/lib/etcd"', '"mountPath":"/data"', "data"],
    ["another name", "--name=cp-0", "--name=old", "--name"],
    ["another address", "10.0.0.11", "10.0.0.99", "peer URL"],
    ["a configuration file", oldSetting[0], "--config-file=/etc/etcd.yaml", "flags"],
    ["discovery", oldSetting[0], "--discovery-srv=example", "--discovery-srv"],
    [
      "a variable that forces a cluster",
      '"command":',
      '"env":[{"name":"ETCD_FORCE_NEW_CLUSTER"}],"command":',
      "FORCE_NEW",
    ],
  ];
  for (const [what, from, to, mentions] of refusals)
    it(`refuses a manifest with ${what} [guard: undo-to-other-etcd-member]`, () => {
      const result = check(from, to);
      expect(result).to.include({ reason: "undo-etcd" }).and.have.property("message").that.contains(mentions);
      expectWording("message" in result ? result.message : undefined);
    });

  it("accepts a manifest that differs only in a setting", () =>
    expect(check(...oldSetting)).to.have.property("manifest"));
});

describe("undo of etcd manifests", () => {
  async function undoAfter(faults: readonly Fault[], pods: Readonly<Record<string, JsonObject>>, count = 3) {
    const start = advance(faults.reduce(injectFault, kubeadmWorld(count)), 600);
    const manifests = Object.entries(pods).map(([node, manifest]): EarlierManifest => {
      const writtenAtSeconds = Math.floor((start.nodes[node]?.manifests["etcd.yaml"]?.modifiedAtMs ?? 0) / 1000);
      return { node, pod: "etcd", manifest, text: undefined, writtenAtSeconds };
    });
    const controlPlane = declareEarlier(etcdDeclaration({}, count), manifests);
    const holder = memoryWorld(start);
    const nodes = simulatedNodes(holder, { controlPlane });
    const history = { lastRevision: 2, backups: [] };
    const first = planUndo(controlPlane, await observeAll(controlPlane, nodes), manifests, history);
    const result = await converge({
      controlPlane,
      nodes,
      clock: simulatedClock(holder),
      planner: (earlier, seen) => planUndo(earlier, seen, manifests, history),
    });
    const starts = result.applied.filter(({ kind }) => kind === "etcdStartMember").map(({ node }) => node);
    return { ...result, starts, refusals: first.blockers.map(({ reason }) => reason), world: holder.read() };
  }
  const edit = (node: string, to: string): Fault => ({
    kind: "manifest-edited",
    node,
    fileName: "etcd.yaml",
    from: oldSetting[0],
    to,
  });
  const typo = (node: string): Fault => ({
    kind: "manifest-set",
    node,
    fileName: "etcd.yaml",
    path: ["spec", "containers", 0, "image"],
    value: "registry.k8s.io/etcdd:3.5.21-0",
  });
  const older = (...nodes: readonly string[]) =>
    Object.fromEntries(nodes.map((node) => [node, oldPod(node, ...oldSetting)]));

  it("restarts only the chosen members, and leaves another member's own setting alone", async () => {
    const { starts, plan, world } = await undoAfter([edit("cp-2", "--snapshot-count=7")], older("cp-0", "cp-1"));
    expect(starts).to.have.members(["cp-0", "cp-1"]);
    expect([plan.drifts, plan.blockers, plan.etcd?.assessment.clusterState.kind]).to.deep.equal([[], [], "healthy"]);
    expect(commandOn(world, "cp-1")).to.include(oldSetting[1]);
    expect(commandOn(world, "cp-2")).to.include("--snapshot-count=7");
  });

  it("uses the current membership instead of old flags that would start a new cluster", async () => {
    const pod = oldPod("cp-0", oldSetting[0], `${oldSetting[1]}","--force-new-cluster","--initial-cluster=cp-0=x`);
    const { world, plan } = await undoAfter([], { "cp-0": pod });
    expect(commandOn(world, "cp-0"))
      .to.include("--initial-cluster-state=existing")
      .and.not.include("--force-new-cluster");
    expect(plan.etcd?.assessment.quorum?.members).to.have.length(3);
  });

  for (const count of [1, 3])
    it(`brings back a member that the run's manifest keeps from starting, in a cluster of ${count}`, async () => {
      const { starts, plan } = await undoAfter([typo("cp-0")], older("cp-0"), count);
      expect([starts, plan.drifts, plan.etcd?.assessment.clusterState.kind]).to.deep.equal([["cp-0"], [], "healthy"]);
    });

  const refusals: readonly (readonly [string, Fault, number])[] = [
    ["another member is unreachable", { kind: "power-lost", node: "cp-2" }, 3],
    ["another member is stopped", { kind: "manifest-removed", node: "cp-2", fileName: "etcd.yaml" }, 3],
    ["the member has lost its data", { kind: "etcd-data-lost", node: "cp-0", state: "empty" }, 3],
    ["the only member has lost its data", { kind: "etcd-data-lost", node: "cp-0", state: "empty" }, 1],
  ];
  for (const [what, fault, count] of refusals)
    it(`changes nothing while ${what}`, async () => {
      const { applied, refusals: reasons } = await undoAfter([fault], older("cp-0"), count);
      expect(applied).to.deep.equal([]);
      expect(reasons).to.not.deep.equal([]);
    });
});
