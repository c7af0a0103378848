import { expect } from "chai";
import { bootstrapClusterId } from "../../src/etcd/cluster-id";
import { controlPlaneOfSite, type SiteAccess } from "../../src/kubespray/derive/observed-control-plane";
import { assessObservedSite } from "../../src/kubespray/derive/observed-site";
import { deriveRecovery } from "../../src/kubespray/prove/recovery";
import { parseIniInventory } from "../../src/kubespray/read/parse-ini";
import type { RecoveryRequest, RecoveryResult } from "../../src/kubespray/recovery";
import { type NodeObservation, type ObservedNode, seen, unknown } from "../../src/nodes/observation";
import * as builders from "../builders";
import {
  type Change,
  change,
  fields,
  healthyViews,
  leaderless,
  lose,
  type Membership,
  membership,
  nodeNames,
  peerUrl,
  silent,
  status,
  voterEtcd,
  wiped,
} from "../etcd/plan/builders";
import { expectWording } from "../wording";
import { treeOfTag } from "./trees";

const version = treeOfTag("v2.30.0");
const access: SiteAccess = { baseFolder: "/site" };
const hosts = nodeNames(3);
const inventory = (lines: readonly string[]) => ({
  inventory: parseIniInventory("hosts.ini", `${lines.join("\n")}\n`),
  variablesFiles: [],
  extraVars: [],
});
const site = inventory([
  "[kube_control_plane]",
  ...hosts.map((host) => `${host} ip=${host}.lab etcd_member_name=${host}`),
  "[etcd]",
  ...hosts,
]);
const controlPlane = controlPlaneOfSite(site, version, access);
const pods = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"].map((name) => builders.pod(name));

/** Returns an observation for each host, with the given etcd view and healthy static pods. */
function observe(
  views: ReturnType<typeof healthyViews>,
  changed: Readonly<Record<string, Partial<ObservedNode>>> = {},
): readonly NodeObservation[] {
  return views.map((view) => {
    if (view.kind === "unreachable") return builders.unreachableNode(view.node);
    const etcd = view.kind === "observed" ? { etcd: seen(view.etcd) } : {};
    return builders.observed(view.node, pods, { ...etcd, ...changed[view.node] });
  });
}

const cluster = membership(hosts);
const healthy = healthyViews(cluster, hosts);
const without = (...names: readonly string[]) =>
  seen(pods.flatMap((pod) => (names.includes((pod.metadata as { name: string }).name) ? [] : [manifestOf(pod)])));

function manifestOf(pod: (typeof pods)[number]) {
  return builders.file(`${(pod.metadata as { name: string }).name}.yaml`, pod);
}

function derive(observations: readonly NodeObservation[], request: Partial<RecoveryRequest> = {}): RecoveryResult {
  const complete: RecoveryRequest = {
    replacements: [],
    source: { kind: "none" },
    flavor: "kubespray",
    tree: version,
    inventoryAs: "out/hosts.ini",
    recoveryVarsAs: "out/recovery-vars.yml",
    withFollowUp: false,
    ...request,
  };
  return deriveRecovery(site, complete, assessObservedSite(controlPlane, observations).facts);
}

function codes(result: RecoveryResult): readonly string[] {
  return result.kind === "refused" ? result.violations.map(({ code }) => code) : [];
}

describe("assessObservedSite", () => {
  it("finds nothing broken where every member votes and every static pod runs", () => {
    const { facts, summary } = assessObservedSite(controlPlane, observe(healthy));
    expect(facts.verdict).to.equal("healthy");
    expect(summary).to.contain("3 of 3");
    expectWording(summary);
    expect(facts.hosts.every((host) => host.isHealthyVoter && host.isControlPlaneBroken === false)).to.equal(true);
    expect(codes(derive(observe(healthy)))).to.deep.equal(["nothing-broken"]);
  });

  it("marks the hosts of a wiped member and a missing manifest as broken, and recovers both", () => {
    const observations = observe(change(healthy, "cp-1", wiped), { "cp-2": { manifests: without("kube-scheduler") } });
    const { facts, evidence } = assessObservedSite(controlPlane, observations);
    expect(facts.verdict).to.equal("minority-lost");
    expect(facts.hosts.map((host) => [host.isHealthyVoter, host.isControlPlaneBroken])).to.deep.equal([
      [true, false],
      [false, false],
      [true, true],
    ]);
    expect(evidence.join("\n")).to.match(/cp-2: .*kube-scheduler/);
    expectWording(evidence);
    const result = derive(observations);
    if (result.kind === "refused") throw new Error(result.violations[0]?.message);
    const plan = result.files.find((file) => file.path === "settings.yml")?.text ?? "";
    expect(plan).to.contain("BROKEN_ETCD: cp-1\n").and.to.contain("BROKEN_CONTROL_PLANE: cp-2\n");
  });

  const controlPlanes: readonly {
    readonly name: string;
    readonly change: Partial<ObservedNode>;
    readonly isBroken: boolean | undefined;
    readonly answers: boolean | undefined;
  }[] = [
    {
      name: "a manifest that is not a Pod",
      change: {
        manifests: seen([
          builders.file("kube-apiserver.yaml", { kind: "not-yaml", reason: "line 3" }),
          ...pods.slice(1).map(manifestOf),
        ]),
      },
      isBroken: true,
      answers: false,
    },
    {
      name: "a pod that is not running",
      change: {
        containers: seen({
          source: "crictl",
          skipped: [],
          containers: [
            builders.container("cp-1", "kube-apiserver", { state: "exited" }),
            builders.container("cp-1", "kube-controller-manager"),
            builders.container("cp-1", "kube-scheduler"),
          ],
        }),
      },
      isBroken: true,
      answers: false,
    },
    {
      name: "a kubelet that is stopped",
      change: { services: seen([builders.service("kubelet", { state: "stopped" })]) },
      isBroken: true,
      answers: true,
    },
    {
      name: "an unresponsive container runtime",
      change: { containers: unknown("no answer") },
      isBroken: undefined,
      answers: undefined,
    },
    { name: "a host name timeout", change: { host: unknown("late") }, isBroken: undefined, answers: undefined },
    { name: "a service list timeout", change: { services: unknown("late") }, isBroken: undefined, answers: true },
    {
      name: "manifests that cannot be read",
      change: { manifests: unknown("permission denied") },
      isBroken: undefined,
      answers: undefined,
    },
  ];
  for (const { name, change: changed, isBroken, answers } of controlPlanes) {
    it(`treats ${name} as ${isBroken === undefined ? "unknown" : isBroken ? "broken" : "healthy"}`, () => {
      const { facts } = assessObservedSite(controlPlane, observe(healthy, { "cp-1": changed }));
      const host = facts.hosts.find((entry) => entry.host === "cp-1");
      expect([host?.isControlPlaneBroken, host?.apiServerAnswers]).to.deep.equal([isBroken, answers]);
    });
  }

  it("does not mark a control plane as broken if its API server exited because quorum is lost", () => {
    const views = change(change(change(healthy, "cp-0", wiped), "cp-1", wiped), "cp-2", leaderless);
    const dead = seen({ source: "crictl" as const, skipped: [], containers: [] });
    const { facts } = assessObservedSite(controlPlane, observe(views, { "cp-2": { containers: dead } }));
    expect(facts.verdict).to.equal("quorum-lost");
    expect(facts.hosts.map((host) => host.isControlPlaneBroken)).to.deep.equal([false, false, false]);
  });

  it("treats a node without data and certificates as empty, but not a node that lost only its certificates", () => {
    const missing = (["ca", "server", "client"] as const).map((role) => ({
      role,
      path: `/etc/ssl/etcd/ssl/${role}.pem`,
      state: "missing" as const,
      names: [],
    }));
    const refused = silent("certificate", "no such file");
    const isNew = change(healthy, "cp-1", wiped, refused, fields({ certificates: missing }));
    const { facts } = assessObservedSite(controlPlane, observe(isNew));
    expect(facts.verdict).to.equal("minority-lost");
    expect(facts.hosts[1]).to.deep.include({ isHealthyVoter: false, hasCaKey: false });
    const hasData = change(healthy, "cp-1", refused, fields({ certificates: missing }));
    expect(assessObservedSite(controlPlane, observe(hasData)).facts.verdict).to.equal("certificates");
    expect(codes(derive(observe(hasData)))).to.include("verdict");
  });

  it("treats a host without data, etcdctl and a unit as empty, but not one that still has its data or its unit", () => {
    const noTool = silent("tool-missing", "etcdctl: not found");
    const noUnit: Change = (etcd) => ({
      ...etcd,
      definition: { ...etcd.definition, state: "absent" },
      service: { ...etcd.service, hasProcess: false },
    });
    const verdictOf = (...changes: readonly Change[]) =>
      assessObservedSite(controlPlane, observe(change(healthy, "cp-1", ...changes))).facts.verdict;
    expect(verdictOf(wiped, noTool, noUnit)).to.equal("minority-lost");
    expect(verdictOf(noTool, noUnit)).to.equal("tool-failure");
    expect(verdictOf(wiped, noTool)).to.equal("tool-failure");
  });

  it("refuses an unreachable host unless it is listed as broken", () => {
    const observations = observe(lose(healthy, "cp-1"));
    expect(codes(derive(observations))).to.deep.equal(["unreachable-not-named", "unreachable-not-named"]);
    expect(derive(observations, { brokenEtcd: ["cp-1"], brokenControlPlane: ["cp-1"] }).kind).to.equal("proven");
  });

  it("refuses a restore while a listed host refuses ssh [guard: recovery-beside-live-host]", () => {
    const lost = observe(change(lose(lose(healthy, "cp-1"), "cp-2"), "cp-0", leaderless));
    const codesAfter = (message: string) => {
      const observations = lost.map((own) =>
        own.kind === "unreachable" ? { ...own, level: "connect", message } : own,
      );
      const result = derive(observations, { brokenEtcd: ["cp-1", "cp-2"], brokenControlPlane: ["cp-1", "cp-2"] });
      return result.kind === "proven" ? [] : codes(result);
    };
    expect(codesAfter("Connection refused")).to.include("unreachable-not-named");
    expect(codesAfter("No route to host")).not.to.include("unreachable-not-named");
  });

  it("refuses a listed host that is healthy, and a broken host that is not listed", () => {
    const observations = observe(change(healthy, "cp-1", wiped));
    expect(codes(derive(observations, { brokenEtcd: ["cp-2"] }))).to.deep.equal([
      "declared-broken-but-healthy",
      "observed-broken-not-declared",
    ]);
    expect(codes(derive(observations, { brokenEtcd: ["cp-1"], brokenControlPlane: ["cp-0"] }))).to.deep.equal([
      "declared-broken-but-healthy",
    ]);
  });

  it("refuses a survivor that is behind, and accepts the most recent survivor", () => {
    const five = nodeNames(5);
    const big = inventory([
      "[kube_control_plane]",
      ...five.slice(0, 3).map((host) => `${host} ip=${host}.lab`),
      "[etcd]",
      ...five.map((host) => `${host} ip=${host}.lab etcd_member_name=${host}`),
    ]);
    const bigControlPlane = controlPlaneOfSite(big, version, access);
    const lost = five
      .slice(0, 3)
      .reduce((views, host) => change(views, host, wiped), healthyViews(membership(five), five));
    const views = change(change(lost, "cp-3", leaderless, status({ raftIndex: 990 })), "cp-4", leaderless);
    const { facts } = assessObservedSite(bigControlPlane, observe(views));
    expect(facts.verdict).to.equal("quorum-lost");
    const ask = (host: string) =>
      deriveRecovery(
        big,
        {
          replacements: [],
          source: { kind: "survivor", host },
          flavor: "kubespray",
          tree: version,
          inventoryAs: "o/hosts.ini",
          recoveryVarsAs: "o/recovery-vars.yml",
          withFollowUp: false,
        },
        facts,
      );
    const behind = ask("cp-3");
    expect(codes(behind)).to.deep.equal(["data-source-behind"]);
    if (behind.kind !== "refused") return expect.fail("expected a refusal");
    const [violation] = behind.violations;
    expect(violation?.message).to.contain("990").and.to.contain("cp-4");
    expect(violation?.smallestChange).to.contain("--survivor cp-4");
    expectWording([violation?.message, violation?.smallestChange]);
    expect(codes(ask("cp-4"))).to.deep.equal([]);
  });

  it("recognizes the single member that an unfinished recovery restored, and treats any other as a fork", () => {
    const restored = (token: string): Membership => ({
      ...membership(["cp-2"]),
      clusterId: bootstrapClusterId([peerUrl("cp-2")], token),
    });
    const halfJoined: Change = (etcd) => ({
      ...etcd,
      data: { ...etcd.data, state: "incomplete", identity: undefined },
    });
    const assess = (token: string, joiner: Change = wiped, own: Change = (etcd) => etcd) => {
      const alone = restored(token);
      const views = healthyViews(alone, hosts).map((view) =>
        view.node === "cp-2" ? { ...view, etcd: own(voterEtcd(alone, "cp-2")) } : view,
      );
      const blank = change(change(views, "cp-0", wiped, joiner), "cp-1", wiped);
      return assessObservedSite(controlPlane, observe(blank), ["quorate-abc"]).facts;
    };
    expect(assess("another").verdict).to.equal("forked");
    expect(assess("another", halfJoined).verdict).to.equal("forked");
    expect(assess("quorate-abc", halfJoined).verdict, "a member that was not added yet").to.equal("minority-lost");
    expect(assess("quorate-abc", wiped, status({ revision: 1 })).verdict, "a store that was emptied later").to.equal(
      "forked",
    );
    const facts = assess("quorate-abc");
    expect(facts.verdict).to.equal("minority-lost");
    expect(facts.hosts.map((host) => host.isHealthyVoter)).to.deep.equal([false, false, true]);
  });
});
