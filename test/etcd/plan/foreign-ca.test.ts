// Tests plans for a node that was rebuilt with its own CA. Its certificates match each other, but not those of its peers.

import { expect } from "chai";
import type { EtcdCertificate, EtcdMember } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { parseCertificates } from "../../../src/etcd/probe/certificates";
import { severalDown } from "../../consents";
import { expectWording } from "../../wording";
import {
  type Change,
  change,
  data,
  declare,
  fields,
  healthyViews,
  looping,
  memberOf,
  membership,
  nodeNames,
  nowSeconds,
  peerUrl,
  planInput,
  status,
  wiped,
} from "./builders";
import { another, ours } from "./ca-samples";

const file = (role: EtcdCertificate["role"], pem: string): EtcdCertificate => ({
  role,
  path: `/etc/etcd/${role}.crt`,
  state: "readable",
  notBeforeSeconds: nowSeconds - 1,
  notAfterSeconds: nowSeconds + 1000,
  isSignedByCa: true,
  names: nodeNames(3).map((node) => `${node}.lab`),
  pem,
});
const signedBy = ({ authority, member }: typeof ours, also = ""): Change =>
  fields({ certificates: [file("ca", `${authority}\n${also}`), file("peer", member)] });

const plan = (first: readonly Change[], others: readonly Change[] = [signedBy(ours)]) => {
  const healthy = healthyViews(membership(nodeNames(3)), nodeNames(3));
  const views = nodeNames(3).reduce((all, node) => change(all, node, ...(node === "cp-0" ? first : others)), healthy);
  return planEtcd(planInput(declare(3), views, { consents: severalDown() }));
};

describe("planEtcd for a member that needs to rejoin", () => {
  for (const [title, state] of [
    ["whose data is gone", wiped],
    ["that keeps crashing", looping],
  ] as const) {
    it(`does not remove a member ${title} if another CA signed its certificates`, () => {
      const { steps, blockers } = plan([state, signedBy(another)]);
      expect(steps).to.deep.equal([]);
      expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-certificates"]);
      expect(blockers[0]?.message).to.contain("/etc/etcd/peer.crt");
      expect(blockers[0]?.nextStep.toString()).to.contain("cp-0").and.to.contain("cp-1");
      expectWording([blockers[0]?.message, blockers[0]?.nextStep]);
    });

    it(`replaces a member ${title} if the same CA signed all certificates`, () => {
      const { steps, blockers } = plan([state, signedBy(ours)]);
      expect(blockers).to.deep.equal([]);
      expect(steps.map(({ kind }) => kind)).to.include("etcdAddMember");
    });
  }

  it("does not remove and re-add a member that was added but failed to join", () => {
    const ids = (entry: EtcdMember): EtcdMember =>
      entry.peerUrls.includes(peerUrl("cp-0")) ? { ...entry, name: "", clientUrls: [], isLearner: true } : entry;
    const unstarted: Change = (etcd) =>
      etcd.members.kind === "seen"
        ? { ...etcd, members: { ...etcd.members, value: etcd.members.value.map(ids) } }
        : etcd;
    const led = status({ leaderId: memberOf("cp-1").id });
    const { steps } = plan([looping, data({ state: "incomplete", identity: undefined })], [unstarted, led]);
    const kinds = steps.map(({ kind }) => kind);
    expect(kinds).to.include("etcdStartMember");
    expect(kinds).to.not.include.members(["etcdRemoveMember"]);
    expect(kinds).to.not.include.members(["etcdAddMember"]);
  });

  it("refuses if the member would not trust its peers, even though they trust it", () => {
    const mixed = fields({ certificates: [file("ca", another.authority), file("peer", ours.member)] });
    const { steps, blockers } = plan([wiped, mixed]);
    expect(steps).to.deep.equal([]);
    expect(blockers[0]?.message).to.contain("peer.crt").and.to.contain("cp-1");
    expectWording(blockers[0]?.message);
  });

  it("replaces the member during a CA rotation if all members trust both CAs", () => {
    const { steps } = plan([wiped, signedBy(another, ours.authority)], [signedBy(ours, another.authority)]);
    expect(steps.map(({ kind }) => kind)).to.include("etcdAddMember");
  });

  it("replaces the member if the certificate contents are unknown", () => {
    const { steps } = plan([wiped], []);
    expect(steps.map(({ kind }) => kind)).to.include("etcdAddMember");
  });
});

describe("parseCertificates", () => {
  it("keeps a file's PEM for comparison", () => {
    const dates = "notBefore=Jan  1 00:00:00 2026 GMT\nnotAfter=Jan  1 00:00:00 2036 GMT";
    const stdout = `file ca /etc/ca.crt\n${dates}\npem ${Buffer.from(ours.authority).toString("base64")}\n`;
    const output = { stdout, stderr: "", exitCode: 0, timedOut: false };
    expect(parseCertificates(output)[0]?.pem).to.equal(ours.authority);
  });
});
