// Checks the cause that `quorate doctor` reports for each fault injected into simulated nodes.

import { X509Certificate } from "node:crypto";
import { expect } from "chai";
import { observeAll } from "../../src/control-plane/converge/round";
import { diagnoseNodes } from "../../src/control-plane/doctor/diagnose";
import { mapValues } from "../../src/core/json";
import type { EtcdFault } from "../../src/etcd/simulated/etcd-fault";
import { nodeObservationSchema } from "../../src/nodes/observation";
import { containersIn } from "../../src/nodes/pod";
import { advance } from "../../src/simulator/advance";
import { certificatePem } from "../../src/simulator/diagnostics/x509";
import { type Fault, injectFault } from "../../src/simulator/faults";
import { runUp } from "../../src/simulator/rehearsal/subject";
import { simulatedNodes } from "../../src/simulator/simulated-nodes";
import { memoryWorld, type World } from "../../src/simulator/world";
import { etcdDeclaration, kubeadmDeclaration, kubeadmWorld, misspeltScheduler } from "./worlds";

const node = "cp-1";
const controlPlane = etcdDeclaration();
const scheduler = { node, fileName: "kube-scheduler.yaml" } as const;
const kubelet = { node, service: "kubelet" } as const;
const schedulerImage = String(containersIn(controlPlane.nodes[node]?.staticPods["kube-scheduler"] ?? {})[0]?.image);
const reboot: readonly Fault[] = [
  { kind: "power-lost", node },
  { kind: "power-back", node },
];
const member = (fault: EtcdFault): Fault => ({ kind: "member-fault", node, fault });

function worldWith(faults: readonly Fault[], world = kubeadmWorld()): World {
  return advance(faults.reduce(injectFault, world), 200);
}

function observe(world: World, withClues = true) {
  return observeAll(controlPlane, simulatedNodes(memoryWorld(world), { controlPlane }), { withClues });
}

/** Returns "node code" for each distinct cause. */
async function causesIn(world: World): Promise<readonly string[]> {
  const observations = await observe(world);
  for (const observation of observations) nodeObservationSchema.parse(observation);
  const { findings } = diagnoseNodes(controlPlane, observations);
  return [...new Set(findings.filter(({ code }) => code !== undefined).map(({ where, code }) => `${where} ${code}`))];
}

const cases: readonly (readonly [what: string, faults: readonly Fault[], ...codes: string[]])[] = [
  ["a misspelt executable", [misspeltScheduler(node)], "executable-missing"],
  ["an unknown flag", [{ kind: "flag-unknown", ...scheduler, flag: "--leader-elec=true" }], "flag-unknown"],
  ["an unknown flag of etcd", [{ kind: "flag-unknown", node, fileName: "etcd.yaml", flag: "--nme=a" }], "flag-unknown"],
  ["a missing image", [{ kind: "image-missing", node, image: schedulerImage }, ...reboot], "image-missing"],
  ["an empty manifest", [{ kind: "manifest-content", ...scheduler, content: { kind: "empty" } }], "manifest-refused"],
  [
    "a manifest that is not YAML",
    [{ kind: "manifest-content", ...scheduler, content: { kind: "not-yaml", reason: "bad indentation" } }],
    "manifest-refused",
  ],
  [
    "a manifest that is not a valid Pod",
    [
      {
        kind: "manifest-content",
        ...scheduler,
        content: { kind: "not-a-pod", reason: "spec.containers: Required value" },
      },
    ],
    "manifest-refused",
  ],
  ["a copy of a manifest", [{ kind: "manifest-copied", ...scheduler, to: "scheduler.bak" }], "manifest-twice"],
  ["a removed manifest", [{ kind: "manifest-removed", ...scheduler }], "manifest-missing"],
  [
    "a misspelt path",
    [{ kind: "manifest-edited", ...scheduler, from: "--kubeconfig=/etc/", to: "--kubeconfig=/ect/" }],
    "file-missing",
  ],
  [
    "a removed certificate",
    [{ kind: "file-removed", node, path: "/etc/kubernetes/pki/apiserver.crt" }, ...reboot],
    "file-missing",
  ],
  [
    "an emptied key",
    [{ kind: "file-emptied", node, path: "/etc/kubernetes/pki/apiserver.key" }, ...reboot],
    "key-other",
  ],
  ["a masked kubelet", [{ kind: "service-paused", ...kubelet }], "unit-masked"],
  ["a failing kubelet", [{ kind: "service-broken", ...kubelet, message: "panic: nil map" }], "unit-fails"],
  [
    "a failing runtime",
    [{ kind: "service-broken", node, service: "containerd", message: "panic: nil map" }],
    "unit-fails",
  ],
  [
    "an unknown flag of the kubelet",
    [{ kind: "service-broken", ...kubelet, message: "failed to parse kubelet flag: unknown flag: --network-plugin" }],
    "kubelet-flag-unknown",
  ],
  ["a full disk", [member({ kind: "disk-full", node })], "disk-full"],
  [
    "an expired certificate",
    [{ kind: "certificate-expired", node, path: "/etc/kubernetes/pki/apiserver.crt" }],
    "certificate-expired",
  ],
  [
    "expired certificates and a reboot",
    [{ kind: "certificates-expired", node }, ...reboot],
    "kubelet-credentials-missing",
    "certificate-expired",
  ],
  ["an expired etcd certificate", [member({ kind: "certificates", node, state: "expired" })], "certificate-expired"],
  [
    "an etcd certificate that is not valid yet",
    [member({ kind: "certificates", node, state: "not-yet-valid" })],
    "certificate-expired",
  ],
  ["a foreign etcd certificate", [member({ kind: "certificates", node, state: "foreign" })], "authority-other"],
  ["other CAs", [{ kind: "authorities-made-anew", node }], "authority-other"],
  ["clock skew", [{ kind: "clock-skewed", node, seconds: 600 }], "clock-off"],
  ["missing etcd files", [member({ kind: "etcd-data-damaged", node })], "etcd-data-damaged"],
  ["a damaged etcd database", [member({ kind: "etcd-database-damaged", node })], "etcd-data-damaged"],
  ["a damaged etcd log", [member({ kind: "etcd-log-damaged", node })], "etcd-data-damaged"],
  ["a taken etcd port", [member({ kind: "etcd-start-fails", node }), ...reboot], "port-taken"],
  ["an invalid etcd setting", [member({ kind: "etcd-misconfigured", node })], "setting-invalid"],
  ["a changed address", [{ kind: "address-changed", node, address: "10.0.0.99" }], "address-missing"],
];

describe("the diagnostics of a simulated node", () => {
  it("give no cause in a healthy world", async () => {
    expect(await causesIn(kubeadmWorld())).to.deep.equal([]);
    expect(await causesIn(worldWith(reboot))).to.deep.equal([]);
  });

  it("are read only on request", async () => {
    for (const observation of await observe(kubeadmWorld(), false)) expect(observation).not.to.have.property("clues");
  });

  for (const [what, faults, ...codes] of cases) {
    it(`give ${codes.join(" and ")} for ${what}`, async () => {
      expect(await causesIn(worldWith(faults))).to.have.members(codes.map((code) => `${node} ${code}`));
    });
  }

  it("give etcd-member-removed for a member that was removed and starts over its old data", async () => {
    const world = kubeadmWorld();
    const { data } = world.etcd?.nodes[node] ?? {};
    if (world.etcd === undefined || data?.kind !== "present") throw new Error("the world has no member");
    const groups = mapValues(world.etcd.groups, (group) => ({
      ...group,
      members: group.members.filter(({ id }) => id !== data.memberId),
      removed: [data.memberId],
    }));
    const removed = worldWith(reboot, { ...world, etcd: { ...world.etcd, groups } });
    expect(await causesIn(removed)).to.deep.equal([`${node} etcd-member-removed`]);
  });

  it("end a wait early for a pod that a full disk keeps from starting", async () => {
    const full = worldWith([member({ kind: "disk-full", node }), { kind: "service-stopped", ...kubelet }]);
    const holder = memoryWorld(full);
    const declared = kubeadmDeclaration();
    const { result } = await runUp({ controlPlane: declared, lastRevision: undefined }, holder);
    expect(result?.failureFindings.map(({ kind, where }) => `${where} ${kind}`)).to.eql([`${node} wait-failed`]);
    expect(holder.read().timeMs - full.timeMs).to.be.below(declared.containerStartTimeoutSeconds * 1000);
  });

  it("include certificates that node:crypto can parse and verify", () => {
    const issuer = { subject: "/CN=ca", keyName: "ca" };
    const validity = { issuer, notBeforeSeconds: 0, notAfterSeconds: 86_400 };
    const ca = new X509Certificate(certificatePem({ ...validity, ...issuer, isCa: true, names: [] }));
    const names = ["DNS:cp-0", "IP:10.0.0.10", "IP:fd00::a"];
    const leaf = new X509Certificate(
      certificatePem({ ...validity, subject: "/O=system:nodes/CN=cp-0", keyName: "leaf", isCa: false, names }),
    );
    expect([ca.ca, leaf.ca, leaf.verify(ca.publicKey), leaf.verify(leaf.publicKey)]).to.eql([true, false, true, false]);
    expect([leaf.subject, leaf.issuer]).to.eql(["O=system:nodes\nCN=cp-0", "CN=ca"]);
    expect([leaf.checkHost("cp-0"), leaf.checkIP("10.0.0.10"), leaf.checkIP("fd00::a")]).not.to.include(undefined);
    expect(Date.parse(leaf.validTo)).to.equal(86_400_000);
  });
});
