// A CA that was replaced is neither used nor recorded without consent.

import { expect } from "chai";
import type { CertificatesObservation } from "../../../src/certificates/observation";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import type { RecordedState } from "../../../src/control-plane/plan/history";
import { Planner } from "../../../src/control-plane/plan/planner";
import { narrowReports } from "../../../src/control-plane/plan/scope/partial-plans";
import { seen, unknown } from "../../../src/nodes/observation";
import { type Fault, injectFault, observeNode } from "../../../src/simulator";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

/** Returns undefined if the certificates cannot be read. */
type Change = (own: CertificatesObservation) => CertificatesObservation | undefined;

const intact: Change = (own) => own;

/** Gives the node other CAs, which sign everything but the kubeconfigs. */
function otherCas(newerBySeconds: number): Change {
  return (own) => ({
    ...own,
    authorities: own.authorities.map((ca) => ({
      ...ca,
      fingerprints: [`new ${ca.subject}`],
      notBeforeSeconds: (own.certificates[0]?.notBeforeSeconds ?? 0) + newerBySeconds,
    })),
    certificates: own.certificates.map((file) => (file.holder === "file" ? file : { ...file, authority: undefined })),
  });
}
const regenerated = otherCas(60);
const unrecorded: RecordedState = { lastRevision: undefined };

function run(
  changes: readonly Change[],
  recorded = unrecorded,
  certificates: object | null = {},
  faults: readonly Fault[] = [],
  accept: readonly string[] = [],
) {
  const controlPlane = controlPlaneSchema.parse({
    ...etcdDeclaration({}, changes.length),
    certificates: certificates ?? undefined,
    accept,
  });
  const world = faults.reduce(injectFault, kubeadmWorld(changes.length));
  const observations = changes.map((change, index) => {
    const node = observeNode(world, `cp-${index}`, controlPlane);
    if (node.kind !== "observed" || node.certificates?.kind !== "seen") return node;
    const changed = change(node.certificates.value);
    return { ...node, certificates: changed === undefined ? unknown("cut off") : seen(changed) };
  });
  const planner = new Planner({ controlPlane, recorded, listSnapshots: () => ({ backups: [] }) });
  const plan = planner.plan(observations);
  const refused = plan.blockers.filter(({ reason }) => reason === "certificates-ca-replaced");
  return { plan, refused, kinds: plan.steps.map(({ kind }) => kind), state: planner.memory.settle(plan) };
}

describe("a replaced CA", () => {
  for (const isRecorded of [true, false])
    describe(isRecorded ? "with recorded CAs" : "without recorded CAs", () => {
      const stateOf = (nodes: number) => (isRecorded ? run(Array(nodes).fill(intact)).state : unrecorded);

      it("is refused on a single node, which is not changed", () => {
        const stopped: Fault = { kind: "service-stopped", node: "cp-0", service: "kubelet" };
        const { refused, kinds, state } = run([regenerated], stateOf(1), {}, [stopped]);
        expect(refused).to.have.length(1);
        expect(kinds).to.deep.equal([]);
        expect(state.lastAuthorities).to.deep.equal(stateOf(1).lastAuthorities);
        expectWording(refused.flatMap(({ message, nextStep }) => [message, nextStep]));
      });

      for (const changes of [[regenerated], [regenerated, intact, intact]])
        it(`is not loaded on one of ${changes.length} nodes if certificates are not declared`, () => {
          const stopped: Fault[] = [{ kind: "service-stopped", node: "cp-0", service: "kubelet" }];
          const healthy = run(
            changes.map(() => intact),
            unrecorded,
            null,
            stopped,
          );
          expect(healthy.kinds).to.include("startService");
          expect(healthy.state.lastAuthorities).to.be.an("object");
          const { plan, refused, kinds } = run(changes, isRecorded ? healthy.state : unrecorded, null, stopped);
          expect(refused.map(({ where }) => where)).to.deep.equal(["cp-0"]);
          expect(plan.blockers.map(({ reason }) => reason)).not.to.include("certificates-disputed");
          expect(kinds).to.deep.equal([]);
        });

      it("is used and recorded only if the consent names it", () => {
        const { refused } = run([regenerated], stateOf(1), {}, [], ["adopt-keys-0123456789"]);
        const accepted = run([regenerated], stateOf(1), {}, [], refused[0].nextActions.at(-1).ids);
        expect(accepted.kinds).to.include("renewCertificates");
        expect(accepted.plan.accepted?.map(({ by }) => by)).to.deep.equal(["accept"]);
        expect(run([regenerated], accepted.state).refused).to.deep.equal([]);
      });

      it("is not copied over the last old CA [guard: trust-replaced-ca]", () => {
        const { refused, kinds } = run([intact, regenerated, regenerated], stateOf(3));
        expect(refused.map(({ where }) => where)).to.deep.equal(["cp-1", "cp-2"]);
        expect(kinds).to.deep.equal([]);
      });

      it("is repaired from two nodes that have the old CA", () => {
        const { refused, kinds } = run([intact, regenerated, intact], stateOf(3));
        expect(refused).to.deep.equal([]);
        expect(kinds).to.include("copyAuthorities");
      });
    });

  it("is not a front proxy CA that each node has always had to itself, if certificates are not declared", () => {
    const changes = [1, 2, 3].map(
      (notBeforeSeconds): Change =>
        (own) => {
          const ca = {
            ...own.authorities[0],
            path: "/etc/kubernetes/pki/front-proxy-ca.crt",
            subject: "CN=front-proxy-ca",
          };
          const others = own.authorities.filter(({ path }) => path !== ca.path);
          return {
            ...own,
            authorities: [...others, { ...ca, notBeforeSeconds, fingerprints: [`${notBeforeSeconds}`] }],
          };
        },
    );
    const first = run(changes, unrecorded, null);
    expect([...first.plan.blockers, ...run(changes, first.state, null).plan.blockers]).to.deep.equal([]);
    expect(run(changes).refused).to.have.length(2);
  });

  it("offers a resource for one pod no setting that it lacks", () => {
    const { blockers } = narrowReports(run([regenerated], unrecorded, null).plan, {
      declares: "pod",
      observations: [],
    });
    expect(JSON.stringify(blockers)).to.contain("put the old CA back").and.not.to.contain("adopt-keys");
  });

  it("is found by the record alone if it is older than the certificates", () => {
    expect(run([otherCas(-60)]).refused).to.deep.equal([]);
    expect(run([otherCas(-60)], run([intact]).state).refused).to.have.length(1);
  });

  describe("after a complete regeneration, without recorded CAs", () => {
    const createdAt =
      (notBeforeSeconds: number): Change =>
      (own) => ({
        ...own,
        authorities: own.authorities.map((ca) => ({
          ...ca,
          notBeforeSeconds,
          fingerprints: [`${notBeforeSeconds} ${ca.subject}`],
        })),
      });
    const [old, fresh] = [createdAt(1), createdAt(2)];

    it("is not copied over the last old CA", () => {
      const { refused, kinds } = run([old, fresh, fresh]);
      expect(kinds).to.deep.equal([]);
      expect(refused.map(({ where }) => where)).to.deep.equal(["cp-1", "cp-2"]);
    });

    it("is repaired from two nodes that have the old CA", () => {
      const { refused, kinds } = run([old, fresh, old]);
      expect(refused).to.deep.equal([]);
      expect(kinds).to.include("copyAuthorities");
    });
  });

  describe("on a node whose certificates cannot be read", () => {
    const unread: Change = () => undefined;
    const stopped: Fault = { kind: "service-stopped", node: "cp-0", service: "kubelet" };

    it("is not ruled out, so nothing is started there [guard: hold-for-replaced-ca]", () => {
      const { plan, kinds } = run([unread], run([intact]).state, {}, [stopped]);
      expect(plan.blockers.map(({ reason }) => reason)).to.include("observation-unknown");
      expect(kinds).to.deep.equal([]);
    });

    it("keeps the CAs from being recorded, but not another node from being repaired", () => {
      const { kinds, state } = run([intact, unread, intact], unrecorded, {}, [stopped]);
      expect(kinds).to.include("startService");
      expect(state.lastAuthorities).to.equal(undefined);
    });
  });

  it("is not reported if the CA was renewed with its key", () => {
    const renewed: Change = (own) => ({
      ...own,
      authorities: own.authorities.map((ca) => ({ ...ca, keyIds: ca.fingerprints, fingerprints: ["renewed"] })),
    });
    expect(run([renewed], run([intact]).state).refused).to.deep.equal([]);
  });
});
