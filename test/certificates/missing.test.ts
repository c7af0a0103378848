// Tests how a node's missing certificates are derived from the certificates of the other nodes.

import { expect } from "chai";
import { findForeignCas, withCopiedCas } from "../../src/certificates/plan/ca-comparison";
import { findMissingCertificates, type NamedPeer } from "../../src/certificates/plan/missing";
import { isSignable } from "../../src/certificates/renewal";
import { kubeadmCertificates } from "../../src/simulator/kubeadm-certificates";
import { expectWording } from "../wording";

const peer = (name: string, address: string): NamedPeer => ({
  node: name,
  identity: { name, address },
  certificates: kubeadmCertificates(name, address, 1_700_000_000),
});
const nothing = { canSign: true, authorities: [], certificates: [] };
const self = { name: "cp-1", address: "10.0.0.1" };
const [ten, eleven] = [peer("cp-10", "10.0.0.10"), peer("cp-11", "10.0.0.11")];

describe("a node without certificates", () => {
  it("gets the other nodes' CAs, then every certificate with its own name and address", () => {
    const foreign = findForeignCas(nothing, [ten, eleven]);
    expect(foreign.map(({ path, isMissing, others }) => [path, isMissing, others[0]])).to.deep.equal(
      ["ca", "front-proxy-ca", "etcd/ca"].map((name) => [`/etc/kubernetes/pki/${name}.crt`, true, "cp-10"]),
    );
    const found = findMissingCertificates(withCopiedCas(nothing, foreign), self, [ten, eleven]);
    const wanted = kubeadmCertificates("cp-1", "10.0.0.1", 1_700_000_000).certificates;
    const signable = found.flatMap(({ remedy }) => (isSignable(remedy) ? [remedy] : []));
    expect(signable.map(({ subject, names }) => [subject, names])).to.deep.equal(
      wanted.map(({ subject, names }) => [subject, names]),
    );
    expect(signable.map(({ path }) => path)).to.include("/etc/kubernetes/kubelet.conf");
  });

  it("gets no certificates if no node has the CA key", () => {
    const keyless = [ten, eleven].map((one) => {
      const authorities = one.certificates.authorities.map(({ keyPath: _elsewhere, ...rest }) => rest);
      return { ...one, certificates: { ...one.certificates, authorities } };
    });
    const known = withCopiedCas(nothing, findForeignCas(nothing, keyless));
    const [first] = findMissingCertificates(known, self, keyless);
    const remedy = first?.remedy;
    if (remedy === undefined || isSignable(remedy)) return expect.fail("expected a remedy that cannot be signed");
    expect(remedy.needs).to.equal("signature");
    expect(remedy.why).to.contain("/CN=kubernetes");
    expectWording(remedy.why);
  });
});

describe("a kubelet's kubeconfig", () => {
  it("is not created if no other node shows which API server it should use", () => {
    const silent = [ten, eleven].map((one) => {
      const certificates = one.certificates.certificates.map(({ kubeconfig: _unseen, ...rest }) => rest);
      return { ...one, certificates: { ...one.certificates, certificates } };
    });
    const known = withCopiedCas(nothing, findForeignCas(nothing, silent));
    const found = findMissingCertificates(known, self, silent);
    const kubelet = found.find(({ path }) => path === "/etc/kubernetes/kubelet.conf");
    expect(kubelet?.remedy).to.include({ needs: "another-node" });
  });
});

describe("a node that has certificates", () => {
  const own = peer("cp-1", "10.0.0.1").certificates;

  it("is not missing a file that only one other node has, or a user's kubeconfig", () => {
    const [first] = ten.certificates.certificates;
    if (first === undefined) throw new Error("no certificate");
    const more = (path: string): NamedPeer => ({
      ...ten,
      certificates: { ...ten.certificates, certificates: [...ten.certificates.certificates, { ...first, path }] },
    });
    expect(findMissingCertificates(own, self, [more("/etc/kubernetes/pki/own.crt")])).to.deep.equal([]);
    expect(findMissingCertificates(own, self, [more("/etc/kubernetes/pki/own.crt"), eleven])).to.deep.equal([]);
    const both = [ten, eleven].map(() => more("/etc/kubernetes/super-admin.conf"));
    expect(findMissingCertificates(own, self, both)).to.deep.equal([]);
  });

  it("gets a new kubelet.conf if only that file is missing and the kubelet still has its certificate", () => {
    const without = own.certificates.map(({ kubeconfig: _gone, ...rest }) => rest);
    const found = findMissingCertificates({ ...own, certificates: without }, self, [ten, eleven]);
    expect(found.map(({ path }) => path)).to.deep.equal(["/etc/kubernetes/kubelet.conf"]);
    expect(found[0]?.remedy).to.deep.include({ isNew: { server: "https://10.0.0.1:6443" } });
  });

  it("keeps its CA if only one other node has a different CA [guard: overwrite-ca-without-majority]", () => {
    const other = {
      ...ten.certificates,
      authorities: ten.certificates.authorities.map((one) => ({ ...one, fingerprints: ["x"] })),
    };
    expect(findForeignCas(own, [{ node: "cp-10", certificates: other }])).to.deep.equal([]);
    const agreed = ["cp-10", "cp-11"].map((node) => ({ node, certificates: other }));
    expect(findForeignCas(own, agreed)).to.have.length(3);
  });
});
