// A machine that gives any sign of life is not gone, and silence at a former address proves nothing.

import { expect } from "chai";
import { deriveWithoutDead } from "../../../src/control-plane/converge/dead-machines";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { CommandConsents } from "../../../src/core/consent";
import { openRisks } from "../../../src/core/consent/ids";
import { presenceOverSsh } from "../../../src/nodes/presence";
import { advance, type Fault, injectFault, memoryWorld, observeNode, type World } from "../../../src/simulator";
import { declareMove } from "../../../src/simulator/readdress";
import { planOf } from "../../../src/simulator/rehearsal/subject";
import { simulatedNodes } from "../../../src/simulator/simulated-nodes";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

const peers = ["cp-1", "cp-2"];
const refused = "ssh: connect to host 192.0.2.1 port 22: Connection refused";
const after = (fault: (node: string) => Fault): World =>
  advance(peers.map(fault).reduce(injectFault, kubeadmWorld()), 60);
const off = () => after((node) => ({ kind: "power-lost", node }));
const withoutSshd = () => after((node) => ({ kind: "unreachable", node, level: "connect", message: refused }));

describe("a failed login", () => {
  const cases = [
    ["connect", refused, "up"],
    ["connect", "channel 0: open failed: connect failed: Connection refused", "up"],
    ["connect", "kex_exchange_identification: read: Connection reset by peer", "up"],
    ["connect", "Connection closed by 192.0.2.1 port 22", "up"],
    ["auth", "Permission denied (publickey).", "up"],
    ["host-key", "Host key verification failed.", "up"],
    ["connect", "ssh: connect to host 192.0.2.1 port 22: No route to host", "silent"],
    ["timeout", "ssh: connect to host 192.0.2.1 port 22: Connection timed out", "silent"],
    ["dns", "ssh: Could not resolve hostname cp-1", "silent"],
    ["connect", "Connection closed by UNKNOWN port 65535", undefined],
  ] as const;

  it("shows a live machine unless it meets silence [guard: refused-connection-shows-life]", () => {
    for (const [level, message, presence] of cases)
      expect(presenceOverSsh({ level, message }), message).to.equal(presence);
  });
});

describe("a restore without a project", () => {
  function derive(world: World, accept: readonly string[] = []) {
    const { etcd, nodes, ...rest } = etcdDeclaration();
    const named = { ...rest, nodes: { "cp-0": nodes["cp-0"] } };
    const controlPlane = { ...named, etcd: { ...etcd, members: { "cp-0": etcd.members["cp-0"] } } };
    const access = simulatedNodes(memoryWorld(world), { controlPlane });
    const observe = async (_declared, wish?) => [await access.observe("cp-0", wish)];
    const consents = new CommandConsents({ accept, restore: { isCommand: true } });
    const discovered = async () => ({
      seen: { controlPlane, observations: await observe(controlPlane), etcd: { kind: "seen" }, events: [] },
    });
    return deriveWithoutDead(named, observe, consents, discovered).then(
      () => undefined,
      (error) => error,
    );
  }

  it("asks about each member that is left out [guard: restore-without-unconfirmed-member]", async () => {
    const ids = (await derive(off())).risks.map(({ id }) => id);
    expect(ids).to.have.length(2);
    expect((await derive(off(), ids.slice(1))).risks).to.have.length(1);
    expect(await derive(off(), ids)).to.equal(undefined);
  });

  it("offers no consent while their machines answer [guard: restore-beside-live-member]", async () => {
    const ids = (await derive(off())).risks.map(({ id }) => id);
    const { code, risks, message } = await derive(withoutSshd(), ids);
    expect([code, risks]).to.deep.equal(["blocked", []]);
    expect(message).to.contain("members that are not gone");
  });
});

describe("a restore without the retired majority", () => {
  function plan(isGone: boolean, presence?: string, message?: string) {
    const world = off();
    const { etcd, nodes, ...rest } = etcdDeclaration();
    const retired = peers.map((node) => {
      const { name, peerUrl, clientUrl } = etcd.members[node];
      return [node, { name, peerUrl, clientUrl, ...(!isGone && { access: nodes[node].access }) }];
    });
    const controlPlane = controlPlaneSchema.parse({
      ...rest,
      nodes: { "cp-0": nodes["cp-0"] },
      etcd: {
        ...etcd,
        members: { "cp-0": etcd.members["cp-0"] },
        retired: Object.fromEntries(retired),
        restore: { name: "night", source: { kind: "survivor", node: "cp-0" } },
      },
    });
    const [own, ...others] = ["cp-0", ...(isGone ? [] : peers)].map((node) => observeNode(world, node, controlPlane));
    const found = presence && { presence: { [etcd.members["cp-1"].peerUrl]: presence } };
    const logins = others.map((node) => ({ ...node, ...(message && { message }) }));
    const { steps, blockers } = planOf({ controlPlane, lastRevision: 1 }, world, [{ ...own, ...found }, ...logins]);
    return steps.length > 0 ? "restores" : blockers.find(({ reason }) => reason === "restore-other-cluster")?.reason;
  }

  it("goes on only if their machines give no sign of life [guard: restore-beside-live-member]", () => {
    expect([plan(false), plan(true)]).to.deep.equal(["restores", "restores"]);
    expect(plan(false, "up")).to.equal("restore-other-cluster");
    expect(plan(false, "silent", refused)).to.equal("restore-other-cluster");
    expect(plan(true, "etcd")).to.equal("restore-other-cluster");
  });

  it("goes on with --gone if a machine without etcd has taken over an address", () => {
    expect(plan(true, "up")).to.equal("restores");
  });
});

describe("a move to a new address", () => {
  function plan(presence: string, accept?: readonly string[]) {
    const from = kubeadmWorld().nodes["cp-1"].address;
    const world = injectFault(kubeadmWorld(), { kind: "address-changed", node: "cp-1", address: `${from}9` });
    const declared = controlPlaneSchema.parse({ ...etcdDeclaration(), certificates: {}, accept });
    const controlPlane = declareMove(declared, "cp-1", from, `${from}9`);
    const found = { [controlPlane.etcd.members["cp-1"].formerPeerUrl]: presence };
    const observations = ["cp-0", ...peers].map((node) => ({
      ...observeNode(world, node, controlPlane),
      presence: found,
    }));
    const planned = planOf({ controlPlane, lastRevision: 1000 }, world, observations);
    return { isMoved: planned.steps.some(({ node }) => node === "cp-1"), ids: openRisks(planned).map(({ id }) => id) };
  }

  it("needs no consent if no machine claims the old address", () => {
    expect(plan("absent")).to.deep.equal({ isMoved: true, ids: [] });
  });

  it("needs a consent after silence, which does not cover an answer [guard: move-from-silent-address]", () => {
    const { isMoved, ids } = plan("silent");
    expect([isMoved, ids.length, plan("silent", ids).isMoved]).to.deep.equal([false, 1, true]);
    expect(plan("up", ids).isMoved).to.equal(false);
    expect(plan("etcd", ids)).to.deep.equal({ isMoved: false, ids: [] });
  });
});
