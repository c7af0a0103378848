// The renewal plan, the etcd planner and the causes give the same answer about the same certificate.

import { X509Certificate } from "node:crypto";
import { expect } from "chai";
import { certificatesDeclarationSchema } from "../../../src/certificates/declaration";
import { describeFault } from "../../../src/certificates/fault-text";
import { factsOf } from "../../../src/certificates/pem";
import { findFaultyCertificates } from "../../../src/certificates/plan/renewals";
import { describeCertificates } from "../../../src/certificates/probe/certificates";
import { checkExpiry } from "../../../src/certificates/rules";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { planCertificates } from "../../../src/control-plane/plan/certificates";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { certificateFaults, expiringCertificates } from "../../../src/etcd/plan/assess/certificates";
import { parseCertificates } from "../../../src/etcd/probe/certificates";
import { resolveMember } from "../../../src/etcd/settings";
import { injectFault } from "../../../src/simulator/faults";
import { observeNode } from "../../../src/simulator/observe/node";
import { nowSeconds, observed, pod, seen } from "../../builders";
import { find, healthy, servers, withDiagnostics } from "../../causes/builders";
import { type IssuedCertificate, TestCa } from "../../causes/certificates";
import { declare, membership, voterEtcd } from "../../etcd/plan/builders";
import { toolOutput } from "../../etcd/probe/tool-output";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

const day = 86_400;
const pki = "/etc/kubernetes/pki/etcd";
const [caPath, path, keyPath] = [`${pki}/ca.crt`, `${pki}/server.crt`, `${pki}/server.key`];

const hostAt = (timeSeconds: number) => ({ host: seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds }) });

const podWithPki = (name: string, flags: readonly string[]) => ({
  ...pod(name),
  spec: {
    containers: [{ name, image: "x", command: [name, ...flags], volumeMounts: [{ name: "pki", mountPath: pki }] }],
    volumes: [{ name: "pki", hostPath: { path: pki } }],
  },
});

describe("the three callers of the certificate rules", () => {
  let ca: TestCa;
  let server: IssuedCertificate;
  before(() => {
    ca = new TestCa("etcd-ca");
    const names = "DNS:*.etcd.lab,DNS:cp*.partial.lab,DNS:10.0.0.99,IP:10.0.0.10,IP:2001:db8::1";
    server = ca.sign("common-name.lab", names);
  });
  after(() => ca.close());

  /** Returns what each caller reports about etcd's server certificate, `age` seconds after it became valid. */
  function judge({ made = server, host = "10.0.0.10", age = day, renewBeforeDays = 30 }) {
    const now = factsOf(new X509Certificate(made.certificate)).notBeforeSeconds + age;
    const clientUrl = `https://${host.includes(":") ? `[${host}]` : host}:2379`;
    const files = {
      ...healthy.certificates,
      certificates: [
        { path: caPath, pem: ca.certificate },
        { path, pem: made.certificate },
      ],
      keys: [{ path: keyPath, publicKey: made.publicKey }],
    };
    const wanted = { ...certificatesDeclarationSchema.parse({ renewBeforeDays }), ownNames: [host] };
    const renewal = findFaultyCertificates(wanted, describeCertificates(files), now).map(({ fault }) => fault);

    const block = (pem: string) => pem.replace(/-----END.*\n(?=-)/g, ",").replace(/-----.*-----|\n/g, "");
    const printed = `file ca ${caPath}\npem ${block(ca.certificate)}\nfile server ${path}\npem ${block(made.certificate)}\n`;
    const member = { ...voterEtcd(membership(["cp-0"]), "cp-0"), certificates: parseCertificates(toolOutput(printed)) };
    const settings = { ...(resolveMember(declare(1), "cp-0") ?? expect.fail("no member")), clientUrl };
    const etcd = [...certificateFaults(member, now, settings), ...expiringCertificates(member, now, renewBeforeDays)];

    const pods = [
      podWithPki("kube-apiserver", [`--etcd-cafile=${caPath}`, `--etcd-servers=${clientUrl}`]),
      ...servers.slice(1),
      podWithPki("etcd", [`--cert-file=${path}`, `--key-file=${keyPath}`]),
    ];
    const causes = find({ pods, change: hostAt(now), clues: { certificates: files } });
    return {
      renewal,
      etcd: etcd.filter((sentence) => sentence.startsWith(path)),
      causes: causes.filter((cause) => cause.path === path).map(({ kind, code }) => kind ?? code),
    };
  }

  const accepted = { renewal: [], etcd: [], causes: [] };

  function expectRejected(answers: ReturnType<typeof judge>, kind: string, causeKind: string): void {
    expect(answers.renewal.map((fault) => fault.kind)).to.deep.equal([kind]);
    expect(answers.causes).to.deep.equal([causeKind]);
    expect(answers.etcd).to.have.length(1);
    // etcd names the CA by its role, not by its path.
    const [words] = answers.renewal.map((fault) => describeFault(fault).replace(caPath, ""));
    expect(answers.etcd[0]).to.contain(words);
  }

  for (const [host, why] of [
    ["cp-0.etcd.lab", "a wildcard covers one label"],
    ["CP-0.Etcd.lab.", "case and a trailing dot do not matter"],
    ["2001:db8:0::1", "an IPv6 address has many spellings"],
    ["::ffff:10.0.0.10", "an IPv4-mapped address is the IPv4 address"],
  ] as const)
    it(`accept ${host}: ${why}`, () => expect(judge({ host })).to.deep.equal(accepted));

  for (const [host, why] of [
    ["a.cp-0.etcd.lab", "a wildcard does not cover two labels"],
    ["etcd.lab", "a wildcard needs a label"],
    ["cp-0.partial.lab", "a wildcard must be a full label"],
    ["10.0.0.99", "an address needs an IP name"],
  ] as const)
    it(`reject ${host}: ${why}`, () => expectRejected(judge({ host }), "name-missing", "certificate-name-missing"));

  it("do not fall back to the common name", () => {
    const made = ca.sign("common-name.lab", "IP:10.0.0.10");
    expectRejected(judge({ made, host: "common-name.lab" }), "name-missing", "certificate-name-missing");
  });

  it("accept a certificate that becomes valid in 30 or 60 seconds, but not in 61", () => {
    expect(judge({ age: -30 })).to.deep.equal(accepted);
    expect(judge({ age: -60 })).to.deep.equal(accepted);
    expectRejected(judge({ age: -61 }), "not-yet-valid", "certificate-not-yet-valid");
  });

  it("reject a certificate one second after it expires", () => {
    expectRejected(judge({ age: 365 * day + 1 }), "expired", "certificate-expired");
  });

  it("reject a certificate of another CA with the same name", () => {
    const other = new TestCa("etcd-ca");
    const made = other.sign("etcd", "IP:10.0.0.10");
    other.close();
    expectRejected(judge({ made }), "wrong-issuer", "authority-other");
  });

  for (const renewBeforeDays of [10, 60, 120])
    it(`warn from ${renewBeforeDays} days before expiry if that is declared, and report no cause of failure`, () => {
      const dueAge = (365 - renewBeforeDays) * day;
      expect(judge({ age: dueAge, renewBeforeDays })).to.deep.equal(accepted);
      const { renewal, etcd, causes } = judge({ age: dueAge + 1, renewBeforeDays });
      expect(renewal.map(({ kind }) => kind)).to.deep.equal(["expires-soon"]);
      expect(etcd).to.have.length(1);
      expect(causes).to.deep.equal([]);
    });

  it("do not report a short-lived certificate as due for renewal right after it is issued", () => {
    expect(judge({ renewBeforeDays: 365 })).to.deep.equal(accepted);
    const week = { notBeforeSeconds: 0, notAfterSeconds: 8 * day };
    expect(checkExpiry(week, 6 * day, 30)).to.equal(undefined);
    expect(checkExpiry(week, 7 * day, 30)).to.include({ kind: "expires-soon", daysLeft: 1 });
  });
});

describe("a control plane with declared certificates", () => {
  const declared = (certificates: object) => controlPlaneSchema.parse({ ...etcdDeclaration(), certificates });
  const observeAll = (world = kubeadmWorld(3)) =>
    ["cp-0", "cp-1", "cp-2"].map((node) => observeNode(world, node, declared({})));

  it("passes renewBeforeDays to the etcd planner", () => {
    // The certificates of simulated members have 65 days left.
    const notes = (renewBeforeDays: number) => planControlPlane(declared({ renewBeforeDays }), observeAll()).notes;
    expect(notes(70).length - notes(60).length).to.equal(3);
  });

  for (const [seconds, isSkewed] of [
    [60, false],
    [61, true],
    [-200, true],
  ] as const)
    it(`has the same clock limit for renewal and for doctor at ${seconds} s`, () => {
      const expired = injectFault(kubeadmWorld(3), { kind: "certificates-expired", node: "cp-0" });
      const world = injectFault(expired, { kind: "clock-skewed", node: "cp-0", seconds });
      const blockers = planCertificates(declared({}), "cp-0", observeAll(world))?.blockers ?? expect.fail("no plan");
      expect(blockers.some(({ reason }) => reason === "certificates-clock")).to.equal(isSkewed);
      const peers = ["cp-1", "cp-2"].map((name) => observed(name, servers, { clues: withDiagnostics() }));
      const causes = find({ change: hostAt(nowSeconds + seconds), peers });
      expect(causes.some(({ code }) => code === "clock-off")).to.equal(isSkewed);
    });
});
