// `doctor` reports a lost quorum as a separate fault, whatever else is wrong on the nodes.

import { expect } from "chai";
import { unreachableNode } from "../../src/adapters/script-run";
import { findCauses } from "../../src/causes";
import { groupUnderCauses } from "../../src/causes/grouping";
import { discoverEtcd, guessEtcd } from "../../src/control-plane/discover/etcd";
import { causesOutsidePlan, diagnoseNodes } from "../../src/control-plane/doctor/diagnose";
import { findFaults } from "../../src/control-plane/doctor/findings";
import { planControlPlane } from "../../src/control-plane/plan/propose/control-plane";
import { fault } from "../../src/core/finding";
import type { EtcdFault } from "../../src/etcd/simulated/etcd-fault";
import { worldOfMembers } from "../../src/simulator/bare-nodes";
import { withDiagnostics } from "../../src/simulator/diagnostics";
import { observeNode } from "../../src/simulator/observe/node";
import { controlPlaneOfMembers } from "../../src/simulator/rehearsal/scenario-subject";
import { declare, nodeNames } from "../etcd/plan/builders";
import { clusterOf, withFaults } from "../etcd/plan/run-cluster";
import { expectWording } from "../wording";

function observe(faults: readonly EtcdFault[], declaration: object = {}) {
  const controlPlane = controlPlaneOfMembers(declare(3, "systemd", declaration), {});
  const world = worldOfMembers(withFaults(clusterOf("systemd", "3.5.21"), ...faults), "seed");
  const observations = nodeNames(3).map((node) => withDiagnostics(world, observeNode(world, node, controlPlane)));
  return { controlPlane, observations };
}

describe("doctor without a quorum", () => {
  const damaged: readonly EtcdFault[] = [
    { kind: "etcd-database-damaged", node: "cp-0" },
    { kind: "etcd-database-damaged", node: "cp-2" },
    { kind: "etcd-killed", node: "cp-1" },
  ];
  const restore = { name: "night-one", source: { kind: "survivor", node: "cp-1" } };

  for (const declaration of [{}, { restore }])
    it(`reports the lost quorum first, ${"restore" in declaration ? "with" : "without"} a declared restore`, () => {
      const { controlPlane, observations } = observe(damaged, declaration);
      const [first] = findCauses(observations, findFaults(controlPlane, observations), controlPlane.manifestDirectory);
      expect(first).to.include({ kind: "etcd-quorum-lost", severity: "fault", about: "quorum" });
      expectWording(first?.cause);
    });

  it("lists a survivor without a leader under the lost quorum", () => {
    const { controlPlane, observations } = observe(damaged.slice(0, 2));
    const { findings } = diagnoseNodes(controlPlane, observations);
    expect(findings.filter(({ variant }) => variant === "isolated")).to.deep.equal([]);
    const lost = findings.find(({ kind }) => kind === "etcd-quorum-lost");
    expect(lost.explains).to.deep.equal(["etcd member cp-1 is running but has no leader (isolated)"]);
  });

  it("knows the members of unreachable nodes from the survivor's write-ahead log when no etcd is declared", () => {
    const { controlPlane, observations } = observe([
      { kind: "power-lost", node: "cp-0" },
      { kind: "power-lost", node: "cp-2" },
    ]);
    const seen = discoverEtcd({ ...controlPlane, etcd: guessEtcd(controlPlane, observations) }, observations);
    expect(seen.kind === "seen" && seen.etcd.members["cp-2"]).to.include({
      name: "cp-2",
      peerUrl: "https://cp-2.lab:2380",
    });
  });

  describe("with unreachable nodes that are named by ssh aliases", () => {
    function seenWith(addresses: Readonly<Record<string, string>>) {
      const { controlPlane, observations } = observe([
        { kind: "power-lost", node: "cp-0" },
        { kind: "power-lost", node: "cp-2" },
      ]);
      const away = Object.entries(addresses).map(([alias, address]) =>
        unreachableNode(alias, "connect", `ssh: connect to host ${address} port 22: Connection timed out`),
      );
      const all = [...observations.filter(({ kind }) => kind === "observed"), ...away];
      const nodes = Object.fromEntries(
        all.map(({ node }) => [
          node,
          { ...(controlPlane.nodes["cp-1"] ?? expect.fail()), access: { kind: "ssh" as const, host: node } },
        ]),
      );
      const named = { ...controlPlane, nodes };
      return discoverEtcd({ ...named, etcd: guessEtcd(named, all) }, all);
    }

    it("matches each to its member by the address that ssh tried", () => {
      const seen = seenWith({ left: "cp-2.lab", right: "cp-0.lab" });
      expect(seen.kind === "seen" && [seen.etcd.members.left?.name, seen.etcd.members.right?.name]).to.deep.equal([
        "cp-2",
        "cp-0",
      ]);
    });

    it("does not guess from the address of a jump host", () => {
      expect(seenWith({ left: "cp-2.lab", right: "cp-2.lab" }).kind).to.equal("unclear");
    });
  });
});

describe("a cluster with another identity than the declared one", () => {
  const identity = "1234567890abcdef";

  it("is a problem of its own beside a full disk", () => {
    const { controlPlane, observations } = observe([{ kind: "disk-full", node: "cp-0" }], { identity });
    const { findings } = diagnoseNodes(controlPlane, observations);
    expect(findings.map(({ kind }) => kind)).to.deep.equal(["disk-full", "etcd-forked"]);
  });

  for (const kind of ["etcd-forked", "etcd-revision-went-back"])
    it(`is not listed under a stopped kubelet or a bad certificate: ${kind}`, () => {
      const data = fault(kind, "cp-0", "the data is not the recorded one", { about: "etcd" });
      const stopped = fault("service-not-running", "cp-0", "kubelet is stopped", { about: "kubelet" });
      const certificate = fault("certificate", "cp-0", "apiserver.crt has expired", { about: "host" });
      const full = { finding: fault("disk-full", "cp-0", "the disk is full", { about: "host" }), components: ["host"] };
      for (const other of [stopped, certificate])
        for (const causes of [[], [full]]) expect(groupUnderCauses(causes, [other, data], [])).to.include(data);
    });

  it("is left to the plan, whose state follows a restore", () => {
    const { controlPlane, observations } = observe([{ kind: "etcd-data-damaged", node: "cp-0" }]);
    const plan = { ...planControlPlane(controlPlane, observations), steps: [] };
    const causes = causesOutsidePlan(controlPlane, observations, plan);
    expect(causes.map(({ code }) => code)).to.deep.equal(["etcd-data-damaged"]);
    const outdated = { ...controlPlane, etcd: { ...controlPlane.etcd, identity } };
    expect(causesOutsidePlan(outdated, observations, plan)).to.deep.equal(causes);
  });
});
