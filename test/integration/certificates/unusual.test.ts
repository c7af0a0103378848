// Tests that unusual certificates of healthy clusters are left unchanged, and that input from a hostile node is ignored.

import { expect } from "chai";
import { certificatesDeclarationSchema } from "../../../src/certificates/declaration";
import { issuingCaOf } from "../../../src/certificates/plan/ca-comparison";
import { findFaultyCertificates } from "../../../src/certificates/plan/renewals";
import { type CertificateFiles, describeCertificates } from "../../../src/certificates/probe/certificates";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { injectFault } from "../../../src/simulator";
import { observeNode } from "../../../src/simulator/observe/node";
import { TestCa } from "../../causes/certificates";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

const pki = "/etc/kubernetes/pki";

describe("observed certificates", () => {
  let old: TestCa;
  let own: TestCa;
  before(() => {
    [old, own] = [new TestCa("kubernetes"), new TestCa("kubernetes")];
  });
  after(() => {
    old.close();
    own.close();
  });

  const describeWith = (more: Partial<CertificateFiles>) =>
    describeCertificates({ certificates: [], keys: [], hasKeys: true, kubeconfigs: [], ...more });
  const faults = (seen: ReturnType<typeof describeWith>) =>
    findFaultyCertificates(certificatesDeclarationSchema.parse({}), seen, Math.floor(Date.now() / 1000) + 120);

  it("have no faults during a CA rotation, with the old and new CA in one file", () => {
    const { certificate, publicKey } = old.sign("kube-apiserver");
    const seen = describeWith({
      certificates: [
        { path: `${pki}/ca.crt`, pem: own.certificate + old.certificate },
        { path: `${pki}/apiserver.crt`, pem: certificate },
      ],
      keys: [{ path: `${pki}/apiserver.key`, publicKey }],
    });
    expect(seen.authorities[0]?.fingerprints).to.have.length(2);
    expect(faults(seen)).to.deep.equal([]);
  });

  it("are matched to their key at any path, and need no key if only the certificate is stored", () => {
    const { certificate, publicKey } = own.sign("kube-apiserver");
    const files = { certificates: [{ path: `${pki}/tls.pem`, pem: certificate }] };
    const [found] = describeWith({ ...files, keys: [{ path: `${pki}/private.pem`, publicKey }] }).certificates;
    expect(found).to.include({ isPair: true, keyPath: `${pki}/private.pem` });
    expect(describeWith(files).certificates[0]).to.not.have.property("isPair");
  });

  it("exclude unsafe paths and names", () => {
    const { certificate } = own.sign("x", "DNS:$ENV::HOME,DNS:good.example,DNS:a b");
    const seen = describeWith({
      certificates: ["/etc/kubernetes/../cron.d/evil", `${pki}/a;b.crt`, "/home/x/a.crt", `${pki}/good.crt`].map(
        (path) => ({
          path,
          pem: certificate,
        }),
      ),
      kubeconfigs: [
        {
          path: "/etc/kubernetes/other-cluster.conf",
          server: "https://a:1",
          certificatePath: "",
          authority: "",
          certificate,
        },
        {
          path: "/etc/kubernetes/admin.conf",
          server: "https://a:1/$(id)",
          certificatePath: "",
          authority: "",
          certificate,
        },
      ],
    });
    expect(seen.certificates.map(({ path, names }) => [path, names])).to.deep.equal([
      [`${pki}/good.crt`, ["DNS:good.example"]],
    ]);
  });

  it("are renewed if their kubeconfig trusts a different CA", () => {
    const { certificate } = own.sign("system:kube-scheduler");
    const path = "/etc/kubernetes/scheduler.conf";
    const seen = describeWith({
      certificates: [{ path: `${pki}/ca.crt`, pem: own.certificate }],
      keys: [{ path: `${pki}/ca.key`, publicKey: own.publicKey }],
      kubeconfigs: [{ path, server: "https://a:6443", certificatePath: "", authority: old.certificate, certificate }],
    });
    const [found] = faults(seen);
    expect(found?.fault).to.deep.equal({ kind: "kubeconfig-wrong-ca", caPath: `${pki}/ca.crt`, kubeconfigPath: path });
    expect(found?.remedy).to.include({ trustedIn: path });
  });
});

describe("CAs with the same name", () => {
  it("are distinguished by the files that kubeadm signs with each CA", () => {
    const all = ["ca", "front-proxy-ca", "etcd/ca"].map((name) => ({
      path: `${pki}/${name}.crt`,
      subject: "/CN=kubernetes",
      fingerprints: [name],
      notAfterSeconds: 0,
    }));
    const signer = (file: string) =>
      issuingCaOf({ path: `${pki}/${file}`, issuer: "/CN=kubernetes" }, all)?.fingerprints[0];
    expect(
      ["apiserver.crt", "apiserver-etcd-client.crt", "etcd/peer.crt", "front-proxy-client.crt"].map(signer),
    ).to.deep.equal(["ca", "etcd/ca", "etcd/ca", "front-proxy-ca"]);
  });
});

describe("a certificate plan", () => {
  const declared = controlPlaneSchema.parse({ ...etcdDeclaration(), certificates: {} });
  const observe = (world = kubeadmWorld(3), controlPlane = declared) =>
    Object.keys(controlPlane.nodes).map((node) => observeNode(world, node, controlPlane));

  it("renews nothing on a node whose clock is ahead of the others", () => {
    const world = injectFault(kubeadmWorld(3), { kind: "clock-skewed", node: "cp-1", seconds: 400 * 86_400 });
    const plan = planControlPlane(declared, observe(world));
    expect(plan.steps.filter(({ kind }) => kind === "renewCertificates")).to.deep.equal([]);
    expect(plan.blockers.map(({ reason, where }) => `${reason} ${where}`)).to.include("certificates-clock cp-1");
  });

  it("copies no CA key to a node that does not run the control plane", () => {
    const { "cp-2": worker, ...others } = declared.nodes;
    if (worker === undefined) throw new Error("no third node");
    const { "cp-2": _gone, ...members } = declared.etcd?.members ?? {};
    const controlPlane = controlPlaneSchema.parse({
      ...declared,
      etcd: { ...declared.etcd, members },
      nodes: { ...others, "cp-2": { ...worker, staticPods: {} } },
    });
    const world = injectFault(kubeadmWorld(3), { kind: "node-made-anew", node: "cp-2" });
    const plan = planControlPlane(controlPlane, observe(world, controlPlane));
    expect(plan.steps.filter(({ kind }) => /Authorities|Certificates/.test(kind))).to.deep.equal([]);
  });
});
