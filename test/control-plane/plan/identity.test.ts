// Nothing is written or signed on a cluster that is not the recorded one, until the operator adopts it.

import { expect } from "chai";
import type { Plan } from "../../../src/control-plane/control-plane-plan";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import type { RecordedState } from "../../../src/control-plane/plan/history";
import { Planner } from "../../../src/control-plane/plan/planner";
import { actionsOf } from "../../../src/core/advice";
import { openRisks } from "../../../src/core/consent/ids";
import { seen, valueIn } from "../../../src/nodes/observation";
import { advance, type Fault, injectFault, observeNode } from "../../../src/simulator";
import { type Change, data, fields, id, membership, silent, status, voterEtcd } from "../../etcd/plan/builders";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";
import { expectWording } from "../../wording";

interface Case {
  readonly count?: number;
  readonly faults?: readonly Fault[];
  /** Changes what is observed of each member. */
  readonly member?: (etcd: Parameters<Change>[0], node: string) => ReturnType<Change>;
  readonly recorded?: Partial<RecordedState>;
  readonly etcd?: object;
  readonly declared?: object;
  readonly accept?: readonly string[];
}

function run({ count = 3, faults = [], member = (etcd) => etcd, recorded, etcd, declared, accept }: Case) {
  const controlPlane = controlPlaneSchema.parse({
    ...etcdDeclaration(etcd, count),
    certificates: {},
    accept,
    ...declared,
  });
  const world = advance(faults.reduce(injectFault, kubeadmWorld(count)), 120);
  const observations = Object.keys(controlPlane.nodes).map((name) => {
    const node = observeNode(world, name, controlPlane);
    if (node.kind !== "observed") return node;
    // The simulated etcd does not check certificates.
    const isRejected = faults.some((fault) => fault.kind === "certificates-expired" && fault.node === name);
    const own = isRejected ? silent("certificate", "bad certificate")(valueIn(node.etcd)) : valueIn(node.etcd);
    return { ...node, etcd: seen(member(own, name)) };
  });
  const planner = new Planner({
    controlPlane,
    recorded: { lastRevision: undefined, ...recorded },
    listSnapshots: () => ({ backups: [] }),
  });
  const plan = planner.plan(observations);
  return { plan, ids: openRisks(plan).map((risk) => risk.id), state: planner.memory.settle(plan) };
}

const reasonsOf = ({ blockers }: Plan) => blockers.map(({ reason }) => reason);
const kindsOf = ({ steps }: Plan) => steps.map(({ kind }) => kind);
const acceptedOf = ({ accepted = [] }: Plan) => accepted.map(({ kind, by }) => `${kind} by ${by}`);
const nodes = ["cp-0", "cp-1", "cp-2"];
const expired = (node: string): Fault => ({ kind: "certificates-expired", node });
const down = (node: string): Fault[] => [
  { kind: "service-stopped", node, service: "kubelet" },
  { kind: "containers-stopped", node },
];
/** cp-0 serves a cluster of its own. */
const alone = (cluster: object) => (etcd, node: string) => {
  if (node !== "cp-0") return etcd;
  const own = voterEtcd(membership(["cp-0"], { clusterId: id(88), ...cluster }), node);
  return {
    ...etcd,
    status: own.status,
    members: own.members,
    read: own.read,
    alarms: own.alarms,
    data: { ...etcd.data, identity: own.data.identity },
  };
};
const newUid = "22222222-2222-4222-8222-222222222222";
const oldUid = "11111111-1111-4111-8111-111111111111";

describe("a cluster that is not the recorded one", () => {
  const stateOf = (count = 3) => run({ count }).state;
  const typo = [misspeltScheduler("cp-0")];
  const other = () => ({ ...stateOf(), lastClusterId: id(77) });
  const ahead = () => ({ ...stateOf(), lastRevision: 1_000_000 });
  const emptied = () => ({
    recorded: { ...stateOf(), lastKubeSystem: oldUid },
    member: fields({ kubeSystem: { uid: newUid } }),
  });
  /** The old CA was copied back to a node whose certificates were issued 100 days after that CA. */
  const underOtherCa = (createdAtSeconds: number): Case => ({
    count: 1,
    faults: [expired("cp-0")],
    recorded: { lastKubeSystem: oldUid },
    member: (etcd) => ({
      ...data({ createdAtSeconds })(etcd),
      certificates: [
        { role: "ca", path: "/ca.crt", state: "readable", names: [], notBeforeSeconds: 1000 },
        {
          role: "server",
          path: "/server.crt",
          state: "readable",
          names: [],
          notBeforeSeconds: 8_640_000,
          isSignedByCa: false,
        },
      ],
    }),
  });
  const cases: readonly (readonly [string, string, () => Case])[] = [
    ["has another ID [guard: change-foreign-cluster]", "adopt-cluster", () => ({ faults: typo, recorded: other() })],
    [
      "has another ID, and one member needs a renewal",
      "adopt-cluster",
      () => ({ faults: [...typo, expired("cp-1")], recorded: other() }),
    ],
    [
      "has another ID, and all certificates are rejected",
      "adopt-cluster",
      () => ({ faults: nodes.map(expired), recorded: other() }),
    ],
    ["has another ID, and is down", "adopt-cluster", () => ({ faults: nodes.flatMap(down), recorded: other() })],
    ["has a lower revision", "adopt-revision", () => ({ faults: typo, recorded: ahead() })],
    ["has a lower revision, and is down", "adopt-revision", () => ({ faults: nodes.flatMap(down), recorded: ahead() })],
    ["was emptied", "adopt-emptied", () => ({ faults: typo, ...emptied() })],
    [
      "was emptied, and is down [guard: trust-disk-created-again]",
      "adopt-emptied",
      () => ({
        count: 1,
        faults: down("cp-0"),
        recorded: run({ count: 1, member: fields({ kubeSystem: { uid: oldUid } }) }).state,
        member: data({ createdAtSeconds: 4_000_000_000 }),
      }),
    ],
    [
      "was emptied and is down, and the state has only a UID [guard: trust-disk-younger-than-its-manifests]",
      "adopt-emptied",
      () => {
        const { state } = run({ count: 1, member: fields({ kubeSystem: { uid: oldUid } }) });
        const recorded = { ...state, lastCreatedBySeconds: undefined };
        return { count: 1, faults: down("cp-0"), recorded, member: data({ createdAtSeconds: 4_000_000_000 }) };
      },
    ],
    [
      "was installed again, and has got the old CA back [guard: trust-disk-created-under-other-ca]",
      "adopt-emptied",
      () => underOtherCa(8_640_310),
    ],
  ];

  for (const [title, kind, make] of cases)
    it(`is changed only after its adoption if it ${title}`, () => {
      const given = make();
      const refused = run(given);
      expect(kindsOf(refused.plan)).to.deep.equal([]);
      expect(refused.state.lastClusterId).to.equal(given.recorded.lastClusterId);
      const { message, nextStep } = refused.plan.blockers.find(({ risks }) => risks !== undefined);
      expectWording([message, String(nextStep)]);

      const adopted = run({ ...given, accept: refused.ids });
      expect(acceptedOf(adopted.plan)).to.deep.equal([`${kind} by accept`]);
      expect(kindsOf(adopted.plan)).not.to.be.empty;
      const later = run({ ...given, recorded: adopted.state });
      expect([kindsOf(later.plan), later.ids, acceptedOf(later.plan)]).to.deep.equal([kindsOf(adopted.plan), [], []]);
    });

  it("is not one whose certificates alone were generated again", () => {
    expect(kindsOf(run(underOtherCa(1310)).plan)).to.include("renewCertificates");
  });

  it("is not a stopped one whose newest deletions were compacted", () => {
    const compactedAt = (compactRevision: number) =>
      kindsOf(run({ faults: nodes.flatMap(down), recorded: ahead(), member: data({ compactRevision }) }).plan);
    expect(compactedAt(1_000_000)).to.include("startService");
    expect(compactedAt(999_999)).to.deep.equal([]);
  });

  it("is replayed from its log, not rolled back, if etcd rejects its outdated database", () => {
    const faults: Fault[] = [{ kind: "member-fault", node: "cp-0", fault: { kind: "etcd-log-damaged", node: "cp-0" } }];
    const { plan } = run({ count: 1, faults, recorded: { ...stateOf(1), lastRevision: 1_000_000 } });
    const restore = plan.blockers.flatMap((blocker) => actionsOf(blocker)).find(({ kind }) => kind === "restore");
    expect(restore).to.nested.include({ "source.kind": "data-directory" });
  });

  it("is not one with a single forked member, which is replaced", () => {
    const member = alone({ revision: 1 });
    const { plan, ids } = run({ member, recorded: stateOf() });
    expect(plan.etcd.assessment.members[0].state).to.equal("forked");
    expect([kindsOf(plan).includes("etcdAddMember"), ids]).to.deep.equal([true, []]);
    const stopped = run({ member, faults: [...down("cp-1"), ...down("cp-2")], recorded: stateOf() });
    expect(kindsOf(stopped.plan)).to.include("startService");
  });

  it("keeps a conflict between members in the plan while a renewal is pending [guard: drop-identity-refusal]", () => {
    const member = (etcd, node) =>
      node === "cp-1" ? data({ offline: { revision: 1_000_000, totalKeys: 9 } })(etcd) : etcd;
    expect(reasonsOf(run({ faults: [expired("cp-1")], recorded: stateOf(), member }).plan)).to.include("etcd-forked");
  });

  it("cannot be adopted while one of its members has newer data [guard: adopt-cluster-behind-member]", () => {
    const member = (etcd, node) =>
      node === "cp-1" ? data({ offline: { revision: 1_000_000, totalKeys: 9 } })(etcd) : etcd;
    const { plan, ids } = run({ faults: down("cp-1"), recorded: ahead(), member });
    expect([reasonsOf(plan), ids]).to.deep.equal([["etcd-forked"], []]);
  });

  it("keeps its risk's ID while clients write, but not in a later outage", () => {
    const { ids } = run({ recorded: ahead() });
    expect(run({ recorded: ahead(), member: status({ revision: 999_999 }) }).ids).to.deep.equal(ids);
    const { plan } = run({ faults: typo, recorded: { ...ahead(), lastRevision: 2_000_000 }, accept: ids });
    expect([kindsOf(plan), acceptedOf(plan)]).to.deep.equal([[], []]);
  });

  it("is not adopted if the recorded cluster is accepted too [guard: adopt-two-clusters]", () => {
    const faults: Fault[] = [...down("cp-1"), ...down("cp-2")];
    const member = alone({ revision: 50 });
    const given = { faults, member, recorded: stateOf() };
    const accept = run(given).plan.blockers.flatMap((blocker) => actionsOf(blocker).flatMap(({ ids = [] }) => ids));
    expect(accept).to.have.length(2);
    expect(acceptedOf(run({ ...given, accept }).plan)).to.deep.equal([]);
    expect(acceptedOf(run({ ...given, accept: accept.slice(0, 1) }).plan)).to.deep.equal(["keep-cluster by accept"]);
  });

  it("gets no certificate after `kubeadm reset` and `kubeadm init`, until the cluster and its new CAs are accepted", () => {
    const given = {
      ...emptied(),
      count: 1,
      recorded: { ...stateOf(1), lastKubeSystem: oldUid, lastAuthorities: { "/etc/kubernetes/pki/ca.crt": ["old"] } },
      declared: { certificates: { names: ["api.example"] } },
    };
    const { plan, ids } = run(given);
    expect([kindsOf(plan), reasonsOf(plan).sort()]).to.deep.equal([[], ["certificates-ca-replaced", "etcd-forked"]]);
    const whole = run({ ...given, accept: [...ids, ...run({ ...given, accept: ids }).ids] });
    expect(kindsOf(whole.plan)).to.include("renewCertificates");
    expect(whole.state).to.deep.include({ lastKubeSystem: newUid, lastAuthorities: stateOf(1).lastAuthorities });
  });
});

describe("a declaration that still names a host that has left etcd", () => {
  const stale = (): Case => {
    const text = JSON.stringify(etcdDeclaration().nodes).replaceAll("--etcd-servers=", "$&https://10.0.0.99:2379,");
    return {
      etcd: {
        retired: { old: { name: "old", peerUrl: "https://10.0.0.99:2380", clientUrl: "https://10.0.0.99:2379" } },
      },
      recorded: run({}).state,
      declared: { nodes: JSON.parse(text), certificates: { names: ["10.0.0.99"] } },
    };
  };

  it("is not written into working manifests and certificates [guard: write-former-host]", () => {
    const { plan, ids } = run(stale());
    expect([kindsOf(plan), [...new Set(reasonsOf(plan))]]).to.deep.equal([[], ["former-host-declared"]]);
    expectWording(plan.blockers.filter(({ where }) => where === "cp-0").map(({ message }) => message));
    const { steps, laterSteps } = run({ ...stale(), accept: ids }).plan;
    expect(kindsOf({ steps: [...steps, ...laterSteps] })).to.include.members(["writeManifest", "renewCertificates"]);
  });

  it("still replaces a lost manifest", () => {
    const { plan } = run({
      ...stale(),
      faults: [{ kind: "manifest-removed", node: "cp-1", fileName: "kube-apiserver.yaml" }],
    });
    expect(plan.steps.filter(({ kind }) => kind === "writeManifest").map(({ node }) => node)).to.deep.equal(["cp-1"]);
  });
});

describe("a recovery that has replaced hosts at new addresses", () => {
  /** The declaration still has the dead hosts, as members, in --etcd-servers and in the certificates. */
  function recovered(...dead: readonly string[]): Case {
    const { etcd, nodes: declared } = etcdDeclaration();
    const addresses = dead.map((_node, index) => `10.0.0.9${index}`);
    const old = dead.map((node, index) => [
      node,
      {
        name: `old-${index}`,
        peerUrl: `https://${addresses[index]}:2380`,
        clientUrl: `https://${addresses[index]}:2379`,
      },
    ]);
    const text = JSON.stringify(declared).replaceAll("--etcd-servers=", `$&https://${addresses[0]}:2379,`);
    return {
      faults: dead.map((node) => ({ kind: "unreachable", node, level: "connect", message: "no route" })),
      recorded: { ...run({}).state, lastClusterId: id(77), lastApplied: undefined },
      etcd: { members: { ...etcd.members, ...Object.fromEntries(old) } },
      declared: { nodes: JSON.parse(text), certificates: { nodeNames: { "cp-0": addresses } } },
    };
  }

  it("gets no write, neither before nor after its adoption", () => {
    const { plan, ids } = run(recovered("cp-2"));
    expect([kindsOf(plan), ids.length]).to.deep.equal([[], 1]);
    expectWording(plan.blockers.map(({ reason, nextStep }) => `${reason}: ${nextStep}`));
    const adopted = run({ ...recovered("cp-2"), accept: ids }).plan;
    expect([kindsOf(adopted), acceptedOf(adopted)]).to.deep.equal([[], ["adopt-cluster by accept"]]);
    expect(reasonsOf(adopted)).to.include.members(["former-host-declared", "etcd-member-undeclared"]);
  });

  it("cannot be adopted until most of its hosts are declared [guard: adopt-uncounted-cluster]", () => {
    const { plan, ids } = run(recovered("cp-1", "cp-2"));
    expect([kindsOf(plan), ids]).to.deep.equal([[], []]);
    expectWording(plan.blockers.map(({ reason, nextStep }) => `${reason}: ${nextStep}`));
    // The same cluster has this ID while all of its hosts are declared.
    const accept = run({ recorded: recovered().recorded }).ids;
    expect(acceptedOf(run({ ...recovered("cp-1", "cp-2"), accept }).plan)).to.deep.equal([]);
  });
});
