// Tests which certificates need renewal, using real certificates from openssl in the format that the probe prints.

import { execFileSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { certificatesDeclarationSchema } from "../../../src/certificates/declaration";
import { describeFault } from "../../../src/certificates/fault-text";
import { findFaultyCertificates } from "../../../src/certificates/plan/renewals";
import { describeCertificates } from "../../../src/certificates/probe/certificates";
import { isSignable } from "../../../src/certificates/renewal";
import { renderRequest } from "../../../src/certificates/request";
import { type IssuedCertificate, TestCa } from "../../causes/certificates";
import { expectWording } from "../../wording";

const pki = "/etc/kubernetes/pki";
const daySeconds = 86_400;

describe("the certificates of a node", () => {
  let own: TestCa;
  let foreign: TestCa;
  let server: IssuedCertificate;
  before(() => {
    [own, foreign] = [new TestCa("kubernetes"), new TestCa("kubernetes")];
    server = own.sign("kube-apiserver", "DNS:cp-0,IP:10.0.0.10");
  });
  after(() => {
    own.close();
    foreign.close();
  });

  /** Returns the observation of a node with a CA and one certificate in `file`. */
  const seen = (
    { certificate, publicKey }: IssuedCertificate,
    { authorityKey = own.publicKey, file = `${pki}/apiserver.crt`, hasKeys = true, authority = own.certificate } = {},
  ) =>
    describeCertificates({
      certificates: [
        { path: `${pki}/ca.crt`, pem: own.certificate },
        { path: file, pem: certificate },
      ],
      keys: [
        { path: `${pki}/ca.key`, publicKey: authorityKey },
        { path: file.replace(/crt$/, "key"), publicKey },
      ],
      hasKeys,
      kubeconfigs: [
        {
          path: "/etc/kubernetes/admin.conf",
          server: "https://10.0.0.10:6443",
          certificatePath: "",
          authority,
          certificate,
        },
      ],
    });
  const judge = (observation: ReturnType<typeof seen>, days: number, declared: object = {}) =>
    findFaultyCertificates(
      certificatesDeclarationSchema.parse(declared),
      observation,
      Math.floor(Date.now() / 1000) + 120 + days * daySeconds,
    );
  const faults = (...given: Parameters<typeof judge>) => judge(...given).map(({ path, fault }) => ({ path, ...fault }));

  it("have no faults for most of their lifetime", () => expect(faults(seen(server), 0)).to.deep.equal([]));

  it("are reported a month before they expire, or as early as declared", () => {
    const found = judge(seen(server), 340);
    expect(found.map(({ path }) => path)).to.deep.equal([`${pki}/apiserver.crt`, "/etc/kubernetes/admin.conf"]);
    for (const { fault } of found) {
      expect(fault).to.include({ kind: "expires-soon", daysLeft: 24 });
      expectWording(describeFault(fault).replace(/\d{4}-\d\d-\d\d/, "<date>"));
    }
    expect(faults(seen(server), 340, { renewBeforeDays: 10 })).to.deep.equal([]);
  });

  it("keep their subject, names, usages, key and lifetime when renewed", () => {
    const [first] = judge(seen(server), 400);
    expect(first?.fault.kind).to.equal("expired");
    expect(first?.remedy).to.deep.equal({
      path: `${pki}/apiserver.crt`,
      holder: "file",
      keyPath: `${pki}/apiserver.key`,
      subject: "/CN=kube-apiserver",
      names: ["DNS:cp-0", "IP:10.0.0.10"],
      usages: [],
      days: 365,
      authority: { path: `${pki}/ca.crt`, keyPath: `${pki}/ca.key` },
    });
  });

  it("are renewed if signed by another CA with the same name, or if their key does not match", () => {
    const path = `${pki}/apiserver.crt`;
    const wrongIssuer = faults(seen(foreign.sign("kube-apiserver")), 0).slice(0, 1);
    expect(wrongIssuer).to.deep.equal([{ path, kind: "wrong-issuer", caPath: `${pki}/ca.crt` }]);
    const wrongKey = faults(seen({ ...server, publicKey: foreign.publicKey }), 0);
    expect(wrongKey).to.deep.equal([{ path, kind: "key-mismatch", keyPath: `${pki}/apiserver.key` }]);
    expectWording([...wrongIssuer, ...wrongKey].map((fault) => describeFault(fault)));
  });

  it("get the declared names that are missing, and keep their existing names", () => {
    const [first] = judge(seen(server), 0, { names: ["api.site", "10.0.0.9", "cp-0"] });
    expect(first?.fault).to.deep.include({ kind: "name-missing", hosts: ["api.site", "10.0.0.9"] });
    expectWording(first && describeFault(first.fault));
    expect(first?.remedy).to.deep.include({ names: ["DNS:cp-0", "IP:10.0.0.10", "DNS:api.site", "IP:10.0.0.9"] });
  });

  it("get the node's address if it has changed, regardless of notation", () => {
    const both = seen(own.sign("kube-apiserver", "IP:10.0.0.10,IP:2001:db8::1"));
    const wanted = (address: string) => ({ ...certificatesDeclarationSchema.parse({}), address });
    const now = Math.floor(Date.now() / 1000) + 120;
    const faultsAt = (address: string) => findFaultyCertificates(wanted(address), both, now).map(({ fault }) => fault);
    expect(faultsAt("10.0.0.10")).to.deep.equal([]);
    expect(faultsAt("2001:db8::1")).to.deep.equal([]);
    expect(faultsAt("10.0.0.11")).to.have.length(1);
    expect(faultsAt("10.0.0.11")[0]).to.deep.include({ kind: "name-missing", hosts: ["10.0.0.11"] });
  });

  it("cannot be signed without the CA key, without openssl, or by an expired CA", () => {
    const refusals = [
      judge(seen(server, { authorityKey: foreign.publicKey }), 400),
      judge(seen(server, { hasKeys: false }), 400),
      judge(seen(server), 4000),
    ].flatMap(([first]) => (first === undefined || isSignable(first.remedy) ? [] : [first.remedy]));
    expect(refusals.map(({ needs }) => needs)).to.deep.equal(["signature", "openssl", "authority"]);
    for (const index of [0, 2]) expect(refusals[index]?.why).to.contain(`${pki}/ca.crt`);
    expectWording(refusals.map(({ why }) => why));
  });

  it("get a signing request for an external CA, with the old subject and names plus the missing names", () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-request-"));
    try {
      const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
      const key = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
      writeFileSync(join(directory, "server.key"), key);
      const found = judge(seen(server), 0, { names: ["api.site"] })[0]?.request ?? expect.fail("no fault found");
      const inKubeconfig = { ...found, holder: "kubeconfig", path: join(directory, "admin.conf") } as const;
      writeFileSync(inKubeconfig.path, `  client-key-data: ${Buffer.from(key).toString("base64")}\n`);
      for (const request of [{ ...found, keyPath: join(directory, "server.key") }, inKubeconfig]) {
        execFileSync("sh", ["-c", renderRequest(request)], { cwd: directory, stdio: "ignore" });
        const name = /-out (\S+)/.exec(renderRequest(request))?.[1] ?? "";
        const text = execFileSync("openssl", ["req", "-noout", "-verify", "-text", "-in", name], {
          cwd: directory,
          encoding: "utf8",
          stdio: ["ignore", "pipe", "ignore"],
        });
        expect(text).to.match(/CN ?= ?kube-apiserver[\s\S]*DNS:cp-0, IP Address:10\.0\.0\.10, DNS:api\.site/);
      }
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  it("are renewed if the process that uses them started earlier and still uses the old certificate", () => {
    const now = Math.floor(Date.now() / 1000) + 120;
    const declared = certificatesDeclarationSchema.parse({});
    const readAt = (seconds: number) => (path: string) => (path.endsWith("admin.conf") ? seconds : undefined);
    expect(findFaultyCertificates(declared, seen(server), now, readAt(now)).map(({ path }) => path)).to.deep.equal([]);
    const [first, ...others] = findFaultyCertificates(declared, seen(server), now, readAt(now - 3600));
    expect(first).to.deep.include({ path: "/etc/kubernetes/admin.conf", fault: { kind: "not-reloaded" } });
    expect(others).to.deep.equal([]);
  });

  it("are left to the kubelet until they expire if it rotates them", () => {
    const file = "/var/lib/kubelet/pki/kubelet-client-current.pem";
    const bundle = { ...seen(server, { file }), certificates: seen(server, { file }).certificates.slice(0, 1) };
    const own = bundle.certificates.map((one) => ({ ...one, holder: "bundle" as const }));
    expect(faults({ ...bundle, certificates: own }, 360)).to.deep.equal([]);
    expect(faults({ ...bundle, certificates: own }, 370)).to.have.length(1);
  });
});
