// The checks before a machine becomes a control-plane node, and the waits afterwards.

import { execFileSync } from "node:child_process";
import { expect } from "chai";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../../src/control-plane/declaration";
import { replaceWordEdit } from "../../../src/core/quote";
import { type ObservedNode, seen, unknown, valueIn } from "../../../src/nodes/observation";
import { advance, type Fault, injectFault, observeNode } from "../../../src/simulator";
import { planOf } from "../../../src/simulator/rehearsal/subject";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const declared = controlPlaneSchema.parse({ ...etcdDeclaration(), certificates: {} });
const healthy = kubeadmWorld(3, "new machine");
const reinstalled: Fault = { kind: "node-made-anew", node: "cp-1" };

type Change = (node: ObservedNode) => Partial<ObservedNode>;

function planWith(faults: readonly Fault[], change: Change = () => ({}), controlPlane = declared) {
  const world = advance(faults.reduce(injectFault, healthy), 30);
  const observations = Object.keys(world.nodes).map((name) => {
    const one = observeNode(world, name, controlPlane);
    return one.kind === "observed" && name === "cp-1" ? { ...one, ...change(one) } : one;
  });
  return planOf({ controlPlane, lastRevision: 1000 }, world, observations);
}

const edited = (from: string, to: string): ControlPlaneDeclaration =>
  JSON.parse(JSON.stringify(declared).replaceAll(from, to));
const hostOf = ({ host }: ObservedNode) => valueIn(host) ?? expect.fail("no host");
const without =
  (service: string): Change =>
  ({ services }) => ({
    services: seen(
      (valueIn(services) ?? []).map((one) => (one.name === service ? { ...one, state: "missing" as const } : one)),
    ),
  });

describe("a new machine", () => {
  const lacks: readonly (readonly [condition: string, mentions: string, Change, ControlPlaneDeclaration?])[] = [
    ["containerd is not installed", "containerd", without("containerd")],
    ["the kubelet is not installed", "kubelet", without("kubelet")],
    [
      "openssl is not installed",
      "openssl",
      () => ({ certificates: seen({ canSign: false, authorities: [], certificates: [] }) }),
    ],
    ["the kubelet is too new", "v1.99.0", () => ({ equipment: seen({ kubeletVersion: "v1.99.0" }) })],
    ["the kubelet is too old", "v1.2.0", () => ({ equipment: seen({ kubeletVersion: "v1.2.0" }) })],
    ["its node name is different", '"db-7"', (node) => ({ host: seen({ ...hostOf(node), kubeletNodeName: "db-7" }) })],
    ["its software is unknown", ": late", () => ({ equipment: unknown("late") })],
    ["its certificates are unknown", ": cut off", () => ({ certificates: unknown("cut off") })],
    ["its name is unknown", "hostname: late", () => ({ host: unknown("late") })],
    [
      "a missing image is never pulled",
      "etcd",
      () => ({ equipment: seen({ images: [] }) }),
      { ...edited('"IfNotPresent"', '"Never"'), revertWorkingChanges: true },
    ],
  ];
  for (const [condition, mentions, change, controlPlane] of lacks)
    it(`gets no keys and no etcd member if ${condition} [guard: hold-chain-for-unready-nodes, hold-unverified-machine]`, () => {
      const { blockers, steps } = planWith([reinstalled], change, controlPlane);
      const messages = blockers.filter(({ where }) => where === "cp-1").map(({ message }) => message);
      expect(messages.join("\n")).to.contain(mentions);
      expectWording(messages);
      expect(steps.filter(({ node, kind }) => node === "cp-1" || kind.startsWith("etcd"))).to.deep.equal([]);
    });

  it("is set up when all checks pass, and the last step waits for its Node", () => {
    const { blockers, steps, notes } = planWith([reinstalled]);
    expect([blockers, notes]).to.deep.equal([[], []]);
    expect([steps[0]?.kind, steps.at(-1)?.kind]).to.deep.equal(["copyAuthorities", "waitForNode"]);
  });

  it("is set up with a note that lists the images to pull", () => {
    const { blockers, notes } = planWith([reinstalled], ({ equipment }) => ({
      equipment: seen({
        ...valueIn(equipment),
        images: valueIn(equipment)?.images?.filter((name) => !name.includes("scheduler")),
      }),
    }));
    expect(blockers).to.deep.equal([]);
    expect(notes.map(({ kind }) => kind)).to.deep.equal(["images-to-pull"]);
    expect(notes[0]?.cause).to.contain("kube-scheduler:");
    expectWording(notes[0]?.cause);
  });

  it("is set up with notes if its kubelet version and images are unknown", () => {
    const { blockers, notes } = planWith([reinstalled], () => ({ equipment: seen({}) }));
    expect(blockers).to.deep.equal([]);
    expect(notes.map(({ kind }) => kind)).to.deep.equal(["kubelet-version-unknown", "images-unknown"]);
    expectWording(notes.map(({ cause }) => cause));
  });

  it("gets the files that its components' flags refer to, but not another node's kubeconfig", () => {
    const flag = "--encryption-provider-config=/etc/kubernetes/pki/secrets.yaml";
    const { steps } = planWith([reinstalled], undefined, edited('["kube-apiserver",', `["kube-apiserver","${flag}",`));
    expect(steps.find(({ kind }) => kind === "copyAuthorities")).to.deep.include({
      settings: ["/etc/kubernetes/pki/secrets.yaml"],
    });
  });
});

describe("the Node object of a control-plane node", () => {
  for (const [what, registration] of [
    ["does not exist", { kind: "absent" }],
    ["has the boot ID of an earlier boot", { kind: "present", bootId: "earlier", isMaster: true }],
  ] as const)
    it(`is waited for when it ${what}`, () => {
      const { drifts, steps } = planWith([], () => ({ registration: seen(registration) }));
      expect([...drifts, ...steps].map(({ kind }) => kind)).to.deep.equal(["node-unregistered", "waitForNode"]);
    });

  it("blocks nothing while no API server responds", () => {
    const { drifts, steps, blockers } = planWith([], () => ({ registration: unknown("connection refused") }));
    expect([...drifts, ...steps, ...blockers]).to.deep.equal([]);
  });

  it("gets a note with the label and taint commands if it registered as a worker", () => {
    const { notes } = planWith([], (node) => ({
      registration: seen({ kind: "present", bootId: hostOf(node).bootId ?? "", isMaster: false }),
    }));
    expect(notes[0]?.nextStep).to.match(/^kubectl label node cp-1 .* && kubectl taint node cp-1 /);
  });
});

describe("two control-plane nodes with different CAs", () => {
  it("are both reported, and no CA is copied, while the third node is down [guard: trust-disputed-ca]", () => {
    const { blockers, steps } = planWith([
      { kind: "authorities-made-anew", node: "cp-1" },
      { kind: "power-lost", node: "cp-2" },
    ]);
    expect(blockers.filter(({ reason }) => reason === "certificates-disputed").map(({ where }) => where)).to.deep.equal(
      ["cp-0", "cp-1"],
    );
    expect(steps.map(({ kind }) => kind)).not.to.include("copyAuthorities");
  });
});

describe("a control-plane node with its own CAs", () => {
  const own: Fault = { kind: "authorities-made-anew", node: "cp-1" };

  it("gets no keys if its node name is different, as on a node of another cluster", () => {
    const { blockers, steps } = planWith([own], (node) => ({
      host: seen({ ...hostOf(node), kubeletNodeName: "staging-7" }),
    }));
    expect(blockers.map(({ reason }) => reason)).to.include("machine-not-prepared");
    expect(steps).to.deep.equal([]);
  });

  it("keeps them if the CAs of the other nodes have expired", () => {
    const world = injectFault(healthy, own);
    const observations = Object.keys(world.nodes).map((name) => {
      const one = structuredClone(observeNode(world, name, declared));
      if (one.kind === "observed" && name !== "cp-1")
        for (const authority of valueIn(one.certificates)?.authorities ?? []) authority.notAfterSeconds = 1000;
      return one;
    });
    const { steps } = planOf({ controlPlane: declared, lastRevision: 1000 }, world, observations);
    expect(steps.map(({ kind }) => kind)).not.to.include("copyAuthorities");
  });
});

describe("a name that a node reports", () => {
  it("cannot inject a command into the sed script that replaces it", () => {
    const edit = replaceWordEdit({ from: "a//;e echo ran #", to: "b/;e echo ran #" });
    expect(execFileSync("sed", [edit], { input: "a\n", encoding: "utf8" })).to.equal("a\n");
  });
});
