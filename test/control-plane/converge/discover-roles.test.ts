// Discovery, diagnosis and capture of kubespray's layouts, in which the hosts have different roles.

import { expect } from "chai";
import { declareNodes } from "../../../src/cli/options/nodes";
import { captureNodes } from "../../../src/control-plane/capture/pods";
import { discoverControlPlane } from "../../../src/control-plane/converge/discover";
import { findFaults } from "../../../src/control-plane/doctor/findings";
import { type JsonObject, mapValues } from "../../../src/core/json";
import type { ServiceObservation } from "../../../src/nodes/observation";
import { podName } from "../../../src/nodes/pod";
import type { NodeRoles } from "../../../src/nodes/role";
import { file, observed, pod, seen, service, unknown } from "../../builders";
import { membership, silent, voterEtcd, wiped } from "../../etcd/plan/builders";
import { expectWording } from "../../wording";

interface Host {
  readonly units: Readonly<Record<string, ServiceObservation["state"]>>;
  readonly pods: readonly JsonObject[];
  readonly loadBalancer?: string;
  readonly isLoadBalancerDown?: boolean;
}

const members = ["cp-0", "cp-1", "cp-2"];
const etcdServers = "--etcd-servers=https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379";
const podUnits = { containerd: "running", kubelet: "running" } as const;
const etcdOnly: Host = { units: { "etcd.service": "running" }, pods: [] };
const worker: Host = { units: { ...etcdOnly.units, ...podUnits }, pods: [] };
const master = (number: number, flags = [etcdServers]): Host => ({
  ...worker,
  pods: [
    pod("kube-apiserver", ["kube-apiserver", `--advertise-address=10.0.0.${number}`, ...flags]),
    pod("kube-scheduler"),
  ],
});
const masters = { "cp-0": master(1), "cp-1": master(2) };
const withoutEtcd = { ...master(4), units: podUnits };

function etcdOn(name: string) {
  if (members.includes(name)) return voterEtcd(membership(members), name);
  const etcd = silent("tool-missing", "etcdctl: not found")(wiped(voterEtcd(membership(members), "cp-0")));
  return {
    ...etcd,
    definition: { state: "absent" as const, isForcingNewCluster: false },
    service: { ...etcd.service, hasProcess: false },
  };
}

async function discover(hosts: Readonly<Record<string, Host>>, roles: NodeRoles = {}) {
  const nodes = declareNodes(
    mapValues(hosts, (_, host) => ({ kind: "ssh" as const, host })),
    [],
  );
  const found = await discoverControlPlane({ ...nodes, roles }, async (asked) =>
    Object.entries(hosts).map(([name, { units, pods, loadBalancer, isLoadBalancerDown }]) => {
      const balancers = loadBalancer === undefined ? [] : [pod(loadBalancer)];
      const services = Object.entries(asked.nodes[name]?.services ?? {});
      return observed(name, isLoadBalancerDown ? pods : [...pods, ...balancers], {
        manifests: seen([
          ...pods.map((each) => file(`${podName(each)}.yaml`, each)),
          ...balancers.map((each) => file(`${podName(each)}.yml`, each)),
        ]),
        services: seen(
          services.map(([unit, { manager }]) => service(unit, { manager, state: units[unit] ?? "missing" })),
        ),
        ...(units.containerd === undefined && { containers: unknown("no container runtime") }),
        ...(asked.etcd?.members[name] && { etcd: seen(etcdOn(name)) }),
      });
    }),
  );
  const { controlPlane, observations } = found;
  const faults = findFaults(controlPlane, observations)
    .filter(({ severity }) => severity === "fault")
    .map(({ where, kind }) => `${where} ${kind}`);
  const reachable = observations.filter((node) => node.kind === "observed");
  return { ...found, faults, reachable, captured: captureNodes(reachable, [], controlPlane.roles) };
}

describe("the roles of kubespray's hosts", () => {
  it("expects no services or pods on an etcd-only host", async () => {
    const { faults, controlPlane, captured, events } = await discover({ ...masters, "cp-2": etcdOnly });
    expect([faults, events]).to.deep.equal([[], []]);
    expect(controlPlane.nodes["cp-2"]?.services).to.deep.equal({});
    expect(captured.common).to.have.all.keys("kube-apiserver", "kube-scheduler");
    expect(captured.own).to.deep.equal({});
  });

  it("accepts etcd on a worker, with or without nginx-proxy, and a control-plane node without etcd", async () => {
    for (const host of [worker, { ...worker, loadBalancer: "nginx-proxy" }]) {
      const hosts = { ...masters, "cp-2": host, "cp-3": withoutEtcd };
      const { faults, controlPlane, captured } = await discover(hosts, { "cp-2": "worker" });
      expect(faults).to.deep.equal([]);
      expect(controlPlane.nodes["cp-2"]?.services).to.have.all.keys("containerd", "kubelet");
      expect(controlPlane.etcd?.members).to.have.all.keys(members);
      expect(captured.own).to.deep.equal({});
    }
  });

  it("does not give the member of an omitted host to a control-plane node without etcd", async () => {
    expect((await discover({ ...masters, "cp-3": withoutEtcd })).etcd.kind).to.equal("unclear");
  });

  it("reports a control-plane node that has lost its runtime or its manifests", async () => {
    const faultsOf = async (host: Host, roles?: NodeRoles) =>
      (await discover({ ...masters, "cp-2": host }, roles)).faults;
    expect(await faultsOf({ ...master(3), units: { ...etcdOnly.units, kubelet: "running" } })).to.include(
      "cp-2 service-not-running",
    );
    expect(await faultsOf(worker)).to.deep.equal(["cp-2 no-manifests"]);
    expect(await faultsOf({ ...worker, loadBalancer: "kube-vip" })).to.deep.equal(["cp-2 no-manifests"]);
    expect(await faultsOf(etcdOnly, { "cp-2": "control-plane" })).to.not.deep.equal([]);
  });

  it("accepts a bare etcd cluster, unless the inventory names a control-plane node", async () => {
    const hosts = { "cp-0": etcdOnly, "cp-1": etcdOnly, "cp-2": etcdOnly };
    expect((await discover(hosts)).faults).to.deep.equal([]);
    expect((await discover(hosts, { "cp-0": "control-plane" })).faults).to.not.deep.equal([]);
  });

  it("does not declare the control plane's pods on a broken worker", async () => {
    const { reachable, controlPlane } = await discover({ ...masters, "cp-2": worker }, { "cp-2": "worker" });
    const broken = { node: "cp-2", observed: undefined, address: "10.0.0.3" };
    expect(captureNodes(reachable.slice(0, 2), [broken], controlPlane.roles).own).to.deep.equal({});
  });

  it("shares one manifest if every node names the same etcd hosts", async () => {
    const overrides = "--etcd-servers-overrides=/events#https://10.0.0.1:2383;https://10.0.0.2:2383";
    for (const flag of [etcdServers, overrides, "--etcd-servers=https://10.0.0.1:2379"]) {
      const { captured } = await discover({ "cp-0": master(1, [flag]), "cp-1": master(2, [flag]), "cp-2": etcdOnly });
      expect(JSON.stringify(captured.common)).to.contain(flag).and.contain("--advertise-address={{address}}");
    }
  });

  it("leaves kube-vip.yml undeclared, and reports its pod if it is down or missing", async () => {
    const withVip = (host: Host): Host => ({ ...host, loadBalancer: "kube-vip" });
    const third = (host: Host) => discover({ ...mapValues(masters, withVip), "cp-2": host });
    const { faults, captured } = await third(withVip(master(3)));
    expect(faults).to.deep.equal([]);
    expect(captured.common).to.not.have.property("kube-vip");
    expectWording(captured.skipped);
    expect((await third({ ...withVip(master(3)), isLoadBalancerDown: true })).faults).to.deep.equal([
      "cp-2 pod-outdated",
    ]);
    expect((await third(master(3))).faults).to.deep.equal(["cp-2 manifest-missing"]);
  });

  it("leaves the etcd cluster for Events undeclared, and reports a unit that is down", async () => {
    const { events, controlPlane } = await discover(
      mapValues(
        { ...masters, "cp-2": etcdOnly },
        (host, name): Host => ({
          ...host,
          units: { ...host.units, "etcd-events.service": name === "cp-2" ? "failed" : "running" },
        }),
      ),
    );
    expect(JSON.stringify(controlPlane)).to.not.contain("events");
    expect(events.map(({ severity, where }) => `${severity} ${where}`)).to.deep.equal([
      "fault cp-2",
      "note etcd-events",
    ]);
    expectWording(events.map(({ cause }) => cause));
  });
});
