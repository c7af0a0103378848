// Every kind of risk has an ID for one cluster and one outage. A new kind must be added to the table here.

import { expect } from "chai";
import { consentsOf as boshConsents } from "../../../src/bosh/plan/gate";
import { consentsOf } from "../../../src/control-plane/plan/consents";
import { withRestore } from "../../../src/control-plane/plan/restore/request";
import type { Consents } from "../../../src/core/consent";
import type { Risk, RiskKind } from "../../../src/core/consent/risk";
import { riskTable } from "../../../src/core/consent/table";
import { type NodeObservation, type ObservedNode, seen, valueIn } from "../../../src/nodes/observation";
import { advance, type Fault, injectFault, observeNode, type World } from "../../../src/simulator";
import { planOf } from "../../../src/simulator/rehearsal/subject";
import { declaration, observe as observeBosh } from "../../bosh/plan/builders";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

interface Case<Kind extends RiskKind> {
  readonly facts: Risk<Kind>["facts"];
  /** The facts that are bound to differ in the next outage. Without any, the scope alone must tell the two apart. */
  readonly later?: Partial<Risk<Kind>["facts"]>;
  readonly isOfBosh?: true;
  /** Set if nothing but time separates two outages, or if the risk is a standing condition and no outage. */
  readonly ends?: "with-time" | "never";
}

const source = { facts: { source: "snapshot" } };
const file = { path: "/etc/f", from: "sha256:1", changedAt: 1 };
const changed = { changedAt: 2 };
const process = { subject: "kube-apiserver", incarnation: "1" };
const adoption = {
  facts: { clusterId: "b", name: "uid", recorded: "a/uid/100", discarded: [] },
  later: { recorded: "a/uid/200" },
};

const cases: { readonly [Kind in RiskKind]: Case<Kind> } = {
  "adopt-cluster": adoption,
  "adopt-emptied": adoption,
  "adopt-keys": { facts: { keyIds: ["b"], recorded: ["a"] }, ends: "with-time" },
  "adopt-revision": adoption,
  "backup-of-older-data": { facts: { known: ["a 100"] }, later: { known: ["a 200"] } },
  "data-switch": { facts: { from: "/a", to: "/b", changedAt: 1 }, later: changed },
  "defeated-remedy": { facts: { code: "zone-down", vms: ["vm-1"] }, isOfBosh: true },
  "disable-etcd-auth": source,
  "discard-data": { facts: { cluster: "a", source: "s", hasQuorum: true, revision: undefined, isLeftOver: false } },
  "drop-settings": { facts: { source: "s", settings: ["--v"] } },
  "failed-trial": { facts: { vmCid: "vm-1" }, isOfBosh: true },
  "foreign-source": source,
  "former-address": { facts: { from: "192.0.2.1", to: "192.0.2.2", isTaken: false } },
  "former-host": { facts: { subject: "/etc/f", hosts: ["old"], members: ["1"], changedAt: 1 } },
  "guessed-setting": { facts: { subject: "etcd", value: "3.6.5-0" } },
  "keep-cluster": adoption,
  "last-copy": { facts: process },
  "member-gone": { facts: { peerUrl: "https://192.0.2.1:2380" } },
  "needed-vote": { facts: { incarnation: "vm-1 2", lastRepairId: 1 }, later: { lastRepairId: 2 }, isOfBosh: true },
  "no-reason": { facts: process },
  "other-members": { facts: { source: "s", declared: ["cp-0"] } },
  "overwrite-key": { facts: file, later: changed },
  "rejected-file": { facts: { path: "/etc/f", triedAt: 1, lastApiServer: undefined }, later: { triedAt: 2 } },
  "roll-back": { facts: { clusters: ["a"] } },
  "repeat-restore": { facts: { name: "night" } },
  "replace-files": source,
  "replace-member": { facts: { memberId: "1", revision: undefined } },
  "restart-without-peers": { facts: { path: "/etc/f", peer: "cp-1", incarnation: "kubelet 1" } },
  "revert-change": { facts: { changed: ["etcd 1"] }, later: { changed: ["etcd 2"] } },
  "revert-file": { facts: file, later: changed },
  "revert-setting": { facts: { pod: "etcd", from: "3.6", to: "3.5", changedAt: 1 }, later: changed },
  "several-down": { facts: { cluster: "a", members: ["cp-1", "cp-2"], outage: "" } },
  "sudo-log": { facts: { user: "ops" }, ends: "never" },
  "unchecked-files": source,
  "unexplained-stop": { facts: { taskIds: [1, 2] }, later: { taskIds: [3, 4] }, isOfBosh: true },
  "unproven-manifest": { facts: { pod: "etcd", incarnation: "1", triedOn: "cp-1" } },
  "disputed-backup": { ...source, ends: "with-time" },
  "unsealed-backup": { ...source, ends: "with-time" },
  "untested-edit": { facts: { ...file, edit: "e" }, later: changed },
  unverified: { facts: process },
};

const controlPlane = etcdDeclaration();
const day = 86_400;
const nodes = Object.keys(controlPlane.nodes);
const power = (kind: "power-lost" | "power-back", names: readonly string[]) => (world: World) =>
  advance(names.map((node): Fault => ({ kind, node })).reduce(injectFault, world), 90);

/** The clusters differ only in the UID of kube-system. `writes` raises the revision of the members that have a leader. */
function look(world: World, { uid = "own", seconds = 0, writes = 0 } = {}): readonly NodeObservation[] {
  return nodes.map((name) => {
    const node = observeNode(world, name, controlPlane);
    if (node.kind !== "observed") return node;
    const [etcd, host] = [valueIn(node.etcd), valueIn(node.host)];
    const { status } = etcd;
    const written = status.value?.leaderId && seen({ ...status.value, revision: status.value.revision + writes });
    return {
      ...node,
      host: seen({ ...host, timeSeconds: host.timeSeconds + seconds }),
      etcd: seen({ ...etcd, status: written || status, kubeSystem: { uid } }),
    };
  });
}

const on = (observations: readonly NodeObservation[]) => (accept?: readonly string[]) =>
  consentsOf({ controlPlane, observations }, { accept });

function controlPlaneOutage(down: readonly string[]) {
  const first = power("power-lost", down)(kubeadmWorld());
  // The whole site has lost power in between, on the same day.
  const healed = power("power-back", nodes)(power("power-lost", nodes)(first));
  const [now, later] = [first, power("power-lost", down)(healed)];
  return {
    now: on(look(now)),
    again: on(look(advance(now, 60), { writes: 500 })),
    tomorrow: on(look(now, { seconds: day })),
    twins: [on(look(now, { uid: "twin" }))],
    later: on(look(later, { writes: 500 })),
    nextWeek: on(look(now, { seconds: 7 * day })),
  };
}

function boshOutage() {
  const at =
    (observed: object, deployment = declaration.deployment) =>
    (accept?: readonly string[]) =>
      boshConsents({
        declaration: { ...declaration, deployment, accept },
        observation: observeBosh(new Map(), { directorUuid: "own", lastRepairId: 1, ...observed }),
      });
  const twins = [at({ directorUuid: "twin" }), at({}, "twin")];
  return { now: at({}), again: at({}), tomorrow: at({}), twins, later: at({ lastRepairId: 2 }), nextWeek: at({}) };
}

describe("a risk's ID", () => {
  let outages: ReturnType<typeof controlPlaneOutage>[];
  before(() => {
    outages = [controlPlaneOutage(["cp-2"]), controlPlaneOutage(["cp-1", "cp-2"])];
  });

  it("is tested for every kind", () => {
    expect(Object.keys(cases)).to.have.members(Object.keys(riskTable));
  });

  for (const [kind, { facts, later, isOfBosh, ends }] of Object.entries<Case<RiskKind>>(cases))
    it(`is for one cluster and one outage: ${kind}`, () => {
      const risk = { kind, where: "", facts, summary: "" } as Risk;
      const laterRisk = { ...risk, facts: { ...facts, ...later } } as Risk;
      for (const outage of isOfBosh ? [boshOutage()] : outages) {
        const { id } = outage.now().name(risk);
        const holds = (consents: (accept: string[]) => Consents, own = risk) => consents([id]).accepts(own);
        expect(outage.again().name(risk).id, "a second look").to.equal(id);
        expect(holds(outage.tomorrow), "after midnight").to.equal(true);
        for (const twin of outage.twins) expect(holds(twin), "another cluster").to.equal(false);
        const next = ends === "with-time" ? outage.nextWeek : outage.later;
        expect(holds(next, laterRisk), "a later outage").to.equal(ends === "never");
      }
    });
});

describe("the ID of a restore's risk", () => {
  const gone: Risk = { kind: "member-gone", where: "", facts: { peerUrl: "https://192.0.2.1:2380" }, summary: "" };
  const peers = ["cp-1", "cp-2"];

  it("ends if the survivor has taken writes since, although it has not booted", () => {
    const [own] = look(power("power-lost", peers)(kubeadmWorld())) as readonly ObservedNode[];
    const etcd = valueIn(own.etcd);
    const status = seen({ ...etcd.status.value, revision: etcd.status.value.revision + 1 });
    const { id } = on([own])().name(gone);
    expect(on([{ ...own, etcd: seen({ ...etcd, status }) }])([id]).accepts(gone)).to.equal(false);
  });

  it("lasts while the restore is unfinished, whatever it has changed, and no longer", () => {
    const stopped = peers.flatMap((node): Fault[] => [
      { kind: "service-stopped", node, service: "kubelet" },
      { kind: "member-fault", node, fault: { kind: "etcd-killed", node } },
      { kind: "etcd-data-lost", node, state: "empty" },
    ]);
    const world = advance(stopped.reduce(injectFault, kubeadmWorld()), 120);
    const declared = withRestore(controlPlane, { name: "night", source: { kind: "survivor", node: "cp-0" } });
    const plan = planOf({ controlPlane: declared, lastRevision: 1 }, world, look(world));
    const { id } = consentsOf({ controlPlane, observations: look(world), history: { lastRevision: 1 } }).name(gone);
    const record = plan.restoreRecord?.record ?? expect.fail("no record");
    const rebooted = injectFault(injectFault(world, { kind: "power-lost", node: "cp-0" }), {
      kind: "power-back",
      node: "cp-0",
    });
    const holds = (phase: string) =>
      on(look(rebooted, { uid: "restored" }).map((node) => ({ ...node, restore: seen({ ...record, phase }) })))([
        id,
      ]).accepts(gone);
    expect(["replacing", "ended"].map(holds)).to.deep.equal([true, false]);
  });
});
