// When the evidence of one fault fits several rules, doctor reports it once, with the rule that has the right next step.

import { expect } from "chai";
import { pod, seen } from "../../builders";
import { down, exitedContainer, find, healthy, kubeconfig, mountedPod, servers, unit } from "../../causes/builders";
import { TestCa } from "../../causes/certificates";

describe("a fault that fits several rules", () => {
  it("is etcd's inaccessible data, not an unreadable file", () => {
    const error = "cannot access member directory: open /var/lib/etcd/member/.touch: permission denied";
    const found = find({
      pods: [...servers, pod("etcd", ["etcd", "--data-dir=/var/lib/etcd"])],
      containers: [exitedContainer("etcd", `Error: discovery failed: ${error}`)],
    });
    expect(found.map(({ code }) => code)).to.deep.equal(["etcd-data-inaccessible"]);
  });

  it("is the kubelet's missing credentials, not also its expired certificate", () => {
    const authority = new TestCa("kubernetes");
    const { certificate } = authority.sign("system:node:cp-0", "IP:10.0.0.10");
    authority.close();
    const path = "/var/lib/kubelet/pki/kubelet-client-current.pem";
    const certificates = {
      ...healthy.certificates,
      certificates: [{ path, pem: certificate }],
      kubeconfigs: [{ ...kubeconfig("/etc/kubernetes/kubelet.conf", "https://10.0.0.10:6443"), certificatePath: path }],
    };
    const timeSeconds = Math.floor(Date.now() / 1000) + 400 * 86_400;
    const host = seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds });
    expect(find({ change: { host }, clues: { certificates } }).map(({ code }) => code)).to.include(
      "certificate-expired",
    );

    const { units } = unit("kubelet", "failed to run Kubelet: unable to load bootstrap kubeconfig: no such file");
    const now = units.map((one) => ({ ...one, lines: one.lines.map((line) => ({ ...line, atSeconds: timeSeconds })) }));
    const codes = find({ change: { host, ...down("kubelet") }, clues: { certificates, units: now } }).map(
      ({ code }) => code,
    );
    expect(codes).to.include("kubelet-credentials-missing").and.not.to.include("certificate-expired");
  });

  it("is a name that does not resolve, with the address that the other clients use", () => {
    const kubeconfigs = [
      kubeconfig("/etc/kubernetes/admin.conf", "https://10.0.0.10:6443"),
      kubeconfig("/etc/kubernetes/kubelet.conf", "https://api.site:6443"),
    ];
    const found = find({
      change: down("kubelet"),
      clues: {
        network: { ...healthy.network, names: [{ name: "api.site", addresses: [] }] },
        certificates: { ...healthy.certificates, kubeconfigs },
      },
    });
    expect(found.map(({ code }) => code)).to.deep.equal(["name-unknown"]);
    expect(found[0]?.nextStep.toString()).to.contain("/etc/kubernetes/kubelet.conf to https://10.0.0.10:6443");
  });

  it("is a missing input file, also if the server fails before it opens the file", () => {
    const [input, output] = ["/etc/kubernetes/pki/apiservr.crt", "/etc/kubernetes/audit.log"];
    const found = find({
      pods: [
        mountedPod("kube-apiserver", [`--tls-cert-file=${input}`, `--audit-log-path=${output}`]),
        ...servers.slice(1),
      ],
      containers: [exitedContainer("kube-apiserver", "Error: something unexpected")],
      clues: { files: [input, output].map((path) => ({ path, kind: "missing" as const, bytes: 0 })) },
    });
    expect(found.map(({ cause }) => cause)).to.deep.equal([`kube-apiserver needs ${input}, which is missing`]);
  });

  it("names the kubelet's reservations if they exceed the machine", () => {
    const error = 'invalid Node Allocatable configuration. Resource "cpu" has a reservation of 5 but capacity of 2';
    const [first] = find({ change: down("kubelet"), clues: unit("kubelet", error) });
    expect(first?.nextStep.toString()).to.contain("kubeReserved");
  });
});
