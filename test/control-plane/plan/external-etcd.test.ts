import { expect } from "chai";
import { assessMembersForBackup, snapshotSources } from "../../../src/backup/plan/backup";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { findMissingEtcdHosts } from "../../../src/control-plane/discover/external-etcd";
import { discoverRoles } from "../../../src/control-plane/discover/roles";
import { planCertificates } from "../../../src/control-plane/plan/certificates";
import { viewOf } from "../../../src/etcd/plan/assess/views";
import { etcdData, etcdPod, nowSeconds, observed, pod, seen, service, unreachableNode } from "../../builders";
import { declare, healthyViews, membership, nodeNames } from "../../etcd/plan/builders";

const pki = "/etc/kubernetes/pki";
const apiServer = (servers: string) =>
  pod("kube-apiserver", [
    "kube-apiserver",
    "--advertise-address=10.0.0.1",
    `--etcd-servers=${servers}`,
    `--etcd-certfile=${pki}/client.crt`,
  ]);
const nodeWith = (servers: string) => observed("api", [apiServer(servers)], { etcdData: etcdData("missing") });
const external = "https://e1:2379,https://e2:2379,https://[fd00::3]:2379";
const given = (...names: readonly string[]) =>
  controlPlaneSchema.parse({
    nodes: Object.fromEntries(names.map((host) => [host, { access: { kind: "ssh", host } }])),
  });
const host = seen({ hostName: "h", kubeletNodeName: "h", timeSeconds: nowSeconds, isStandalone: true as const });

describe("a control plane with an external etcd", () => {
  it("lists the etcd hosts that were not given", () => {
    const finding = findMissingEtcdHosts(given("api", "e1"), [nodeWith(external), unreachableNode("e1")]);
    expect(finding?.nextStep).to.match(/: --node NAME=e2 --node NAME='\[fd00::3\]'$/);
  });

  it("is not assumed if the API server also uses its own node", () => {
    for (const own of ["127.0.0.1", "[::1]", "10.0.0.1", "api"])
      expect(findMissingEtcdHosts(given("api"), [nodeWith(`${external},https://${own}:2379`)]), own).to.equal(
        undefined,
      );
  });

  it("gives an unreachable etcd host the role of the others", () => {
    const unit = observed("a", [], { host, services: seen([service("etcd.service"), service("kubelet")]) });
    for (const [role, member] of Object.entries({ worker: observed("a", [etcdPod()], { host }), "etcd-only": unit })) {
      const roles = discoverRoles(given("api", "a", "e2"), [nodeWith(external), member, unreachableNode("e2")]);
      expect(roles).to.deep.equal({ api: "control-plane", a: role, e2: role });
    }
  });

  it("does not take a Node that has lost its other manifests for an etcd host", () => {
    const roles = discoverRoles(given("api", "e1"), [nodeWith(external), observed("e1", [etcdPod()])]);
    expect(roles.e1).to.equal("control-plane");
  });

  for (const count of [1, 3])
    it(`can be backed up with ${count} of its hosts in etcd`, () => {
      const names = nodeNames(count);
      const views = [viewOf(nodeWith(external)), ...healthyViews(membership(names), names)];
      const planning = assessMembersForBackup(declare(count, "systemd"), views);
      expect(snapshotSources(planning)).to.have.property("sources").with.lengthOf(count);
    });

  it("renews the other certificates, unless etcd would reject the restarted API server [guard: restart-api-server-without-etcd-client]", () => {
    const api = { access: { kind: "local" }, staticPods: { "kube-apiserver": apiServer(external) } };
    const declared = controlPlaneSchema.parse({ nodes: { api }, certificates: {} });
    const ca = (name: string) => ({
      path: `${pki}/${name}.crt`,
      subject: name,
      fingerprints: [name],
      notAfterSeconds: 2 * nowSeconds,
    });
    const leaf = (name: string, issuer: string, notAfterSeconds: number) => ({
      ...{ path: `${pki}/${name}.crt`, keyPath: `${pki}/${name}.key`, holder: "file", isPair: true, subject: name },
      ...{ issuer, authority: ca(issuer).path, names: [], usages: [], notBeforeSeconds: 0, notAfterSeconds },
    });
    const stepsWith = (clientEndSeconds: number) => {
      const certificates = seen({
        canSign: true,
        authorities: [{ ...ca("ca"), keyPath: `${pki}/ca.key` }, ca("etcd/ca")],
        certificates: [leaf("other", "ca", nowSeconds + 60), leaf("client", "etcd/ca", clientEndSeconds)],
      });
      const plan = planCertificates(declared, "api", [{ ...nodeWith(external), certificates }]);
      expect(plan?.blockers.map(({ reason }) => reason)).to.deep.equal(["certificates-not-signable"]);
      return plan?.steps.map(({ kind }) => kind);
    };
    expect(stepsWith(nowSeconds + 60)).to.deep.equal(["renewCertificates"]);
    expect(stepsWith(nowSeconds - 60)).to.deep.equal([]);
  });
});
