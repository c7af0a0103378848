// Members with IPv6 addresses and several URLs: which URLs are declared, and that repairs keep all of them.

import { expect } from "chai";
import { checkRecoverability } from "../../src/control-plane/plan/recoverability/outage-plans";
import type { EtcdDeclaration } from "../../src/etcd/declaration";
import { pickMemberUrls } from "../../src/etcd/member-urls";
import { planEtcd } from "../../src/etcd/plan/plan";
import { createEtcdWorld } from "../../src/etcd/simulated/create-etcd-world";
import { injectEtcdFault } from "../../src/etcd/simulated/etcd-fault";
import { worldOfMembers } from "../../src/simulator/bare-nodes";
import { controlPlaneOfMembers } from "../../src/simulator/rehearsal/scenario-subject";
import { planOf, runUp } from "../../src/simulator/rehearsal/subject";
import { memoryWorld } from "../../src/simulator/world";
import { declare, healthyViews, memberOf, membership, nodeNames, peerUrl, planInput } from "./plan/builders";

describe("the declared client URL", () => {
  const peerUrls = ["https://10.0.0.1:2380", "https://[fd00::1]:2380"];
  const at = (...hosts: readonly string[]) => hosts.map((host) => `https://${host}:4001`);
  const cases = [
    ["is not on loopback", { clientUrls: at("127.0.0.1", "[::1]", "a.lab") }, "a.lab"],
    ["is not a wildcard", { clientUrls: at("0.0.0.0"), listenClientUrls: at("[::]") }, "10.0.0.1"],
    ["is not a load balancer", { clientUrls: at("etcd.lab", "[FD00::1]") }, "[FD00::1]"],
    ["is in the certificate", { clientUrls: at("10.0.0.1", "a.lab"), serverNames: ["DNS:a.lab"] }, "a.lab"],
    ["has a listener", { clientUrls: at("10.0.0.1", "[fd00::1]"), listenClientUrls: at("[fd00::1]") }, "[fd00::1]"],
    ["is IPv4 on a dual stack", { clientUrls: at("[fd00::1]", "10.0.0.1") }, "10.0.0.1"],
  ] as const;
  for (const [title, known, host] of cases)
    it(title, () => {
      const expected = { peerUrl: peerUrls[0], otherPeerUrls: [peerUrls[1]], clientUrl: at(host)[0] };
      expect(pickMemberUrls({ peerUrls, ...known })).to.deep.equal(expected);
    });
});

describe("a dual-stack cluster", () => {
  const ipv4 = (index: number) => `https://10.0.0.${index + 1}:12380`;
  const ipv6 = (index: number, prefix = "fd00::") => `https://[${prefix}${index + 1}]:12380`;
  const both = (index: number) => ({ peerUrl: ipv6(index), otherPeerUrls: [ipv4(index)] });
  const onlyMain = (index: number) => ({ peerUrl: ipv6(index) });
  const allUrls = [0, 1, 2].map((index) => [ipv4(index), ipv6(index)]);
  const restore = { name: "night", source: { kind: "survivor", node: "cp-0" } };

  function declareAt(urlsOf: (index: number) => object, more: object = {}): EtcdDeclaration {
    const members = nodeNames(3).map((name, index) => [
      name,
      { name, clientUrl: `https://${name}.lab:12379`, ...urlsOf(index) },
    ]);
    return declare(3, "systemd", { members: Object.fromEntries(members), ...more });
  }

  function setUp(etcd: EtcdDeclaration, wiped: readonly string[], version = "3.5.21") {
    let world = createEtcdWorld({ etcd: declareAt(both), version });
    for (const node of wiped)
      world = injectEtcdFault(injectEtcdFault(world, { kind: "etcd-stopped", node }), {
        kind: "etcd-data-wiped",
        node,
      });
    return [
      { controlPlane: controlPlaneOfMembers(etcd, {}), lastRevision: 1000 },
      worldOfMembers(world, "urls"),
    ] as const;
  }

  async function urlsAfterUp(...situation: Parameters<typeof setUp>) {
    const [subject, world] = setUp(...situation);
    const holder = memoryWorld(world);
    const { violations, recorded } = await runUp(subject, holder);
    const { drifts, blockers, etcd } = planOf({ ...subject, ...recorded }, holder.read());
    expect([...violations, ...drifts, ...blockers]).to.deep.equal([]);
    return etcd?.assessment.members.map(({ entry }) => entry?.peerUrls);
  }

  for (const version of ["3.3.10", "3.5.21"])
    it(`keeps every peer URL through a replacement and a restore on etcd ${version}`, async () => {
      expect(await urlsAfterUp(declareAt(both), ["cp-2"], version)).to.deep.equal(allUrls);
      expect(await urlsAfterUp(declareAt(both, { restore }), ["cp-1", "cp-2"], version)).to.deep.equal(allUrls);
    });

  it("is left alone if the declaration has another spelling, or only the main URL", async () => {
    const respelled = (index: number) => ({ ...both(index), peerUrl: ipv6(index, "FD00:0::0") });
    for (const urlsOf of [respelled, onlyMain]) expect(await urlsAfterUp(declareAt(urlsOf), [])).to.deep.equal(allUrls);
  });

  it("loses a URL that is removed from otherPeerUrls", async () => {
    const etcd = declareAt((index) => ({ ...both(index), otherPeerUrls: [] }));
    expect(await urlsAfterUp(etcd, [])).to.deep.equal(allUrls.map((urls) => urls.slice(1)));
  });

  it("is not repaired or restored until all peer URLs are declared [guard: replace-member-with-undeclared-urls]", () => {
    for (const situation of [
      setUp(declareAt(onlyMain), ["cp-2"]),
      setUp(declareAt(onlyMain, { restore }), ["cp-1", "cp-2"]),
    ]) {
      const { steps, blockers } = planOf(...situation);
      expect(steps.filter(({ kind }) => kind !== "etcdPauseMember")).to.deep.equal([]);
      expect(blockers.map(({ nextStep }) => nextStep)).to.include(
        `set etcd.members.cp-2.otherPeerUrls: ["${ipv4(2)}"]`,
      );
    }
  });

  it("reports undeclared peer URLs as an obstacle while it is healthy", () => {
    const nodes = nodeNames(3);
    const members = nodes.map((node, index) => memberOf(node, { peerUrls: [ipv6(index), peerUrl(node)] }));
    const input = planInput(declare(3), healthyViews(membership(nodes, { members }), nodes));
    const { obstacles } = checkRecoverability(input, planEtcd(input).assessment);
    expect(obstacles.map(({ blocker }) => blocker.nextStep)).to.have.members(
      nodes.map((node, index) => `set etcd.members.${node}.otherPeerUrls: ["${ipv6(index)}"]`),
    );
  });

  it("cannot be declared with one URL on two members", () => {
    const shared = (index: number) => ({
      peerUrl: ipv4(index),
      otherPeerUrls: [ipv6(0, `fd00::${"0".repeat(index)}`)],
    });
    expect(() => declareAt(shared)).to.throw("is also used by cp-0");
  });
});
