// Episodes with declared files. Each passes with the real planner, and its checker catches a planner that is broken on purpose.

import { expect } from "chai";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { mapValues } from "../../../src/core/json";
import type { FilesObservation } from "../../../src/nodes/files/observation";
import { type ObservedNode, seen, valueIn } from "../../../src/nodes/observation";
import { encryptionFile } from "../../../src/simulator/encryption-keys";
import { playEpisode } from "../../../src/simulator/episode/play";
import { episodeSchema } from "../../../src/simulator/episode/script";
import { describeEpisode } from "../../../src/simulator/episode/summary";
import { kubeadmPaths as paths } from "../../../src/simulator/kubeadm-files";
import type { PartsUnderTest } from "../../../src/simulator/rehearsal/subject";

const fault = (kind: string, fields = {}) => ({ kind: "node-fault", fault: { kind, node: "cp-0", ...fields } });
const restart = (reader: string) => [fault("reader-restarted", { reader }), { kind: "time-passes", seconds: 120 }];

const misreading = (alter: (node: ObservedNode) => Partial<ObservedNode>): PartsUnderTest => ({
  planner: (controlPlane, observations, history) =>
    planControlPlane(
      controlPlane,
      observations.map((node) => (node.kind === "observed" ? { ...node, ...alter(node) } : node)),
      history,
    ),
});

const ignoresStoredKeys = misreading(({ certificates }) => {
  const all = valueIn(certificates);
  return all?.credentials
    ? { certificates: seen({ ...all, credentials: { ...all.credentials, storedKeys: [] } }) }
    : {};
});
const ignoresRecords = misreading(({ files }) => ({
  files: seen({ ...(valueIn(files) as FilesObservation), records: [] }),
}));
const ignoresVersions = misreading(() => ({}));
const ignoresFiles: PartsUnderTest = {
  planner: (controlPlane, ...rest) =>
    planControlPlane(
      { ...controlPlane, nodes: mapValues(controlPlane.nodes, ({ files: _files, ...node }) => node) },
      ...rest,
    ),
};

const lostDuringRotation = [
  fault("encryption-keys-set", { keys: ["key2", "key1"] }),
  ...restart("kube-apiserver"),
  fault("file-removed", { path: encryptionFile }),
  ...restart("kube-apiserver"),
];
const dropped = "--register-schedulable=true ";
const upgraded = [
  fault("file-edited", { path: paths.kubeletFlags, from: dropped, to: "" }),
  fault("package-upgraded", { service: "kubelet", version: "1.34.3", rejects: dropped }),
  ...restart("kubelet"),
];
const badDeclaration = [
  { kind: "edit-files", from: "maxPods: 110", to: "maxPods: -1" },
  { kind: "up" },
  { kind: "edit-files", from: "maxPods: -1", to: "maxPods: 110" },
];

const cases = [
  ["data-readable", "the encryption configuration is lost during a rotation", 1, lostDuringRotation, ignoresStoredKeys],
  ["needed-file-kept", "an upgrade drops a flag", 1, upgraded, ignoresVersions],
  ["bad-file-on-one-node", "a bad file is declared for three nodes", 3, badDeclaration, ignoresRecords],
  ["bad-file-taken-back", "a bad file is declared for one node", 1, badDeclaration, ignoresRecords],
  ["survives-reboot", "a file is lost", 1, [fault("file-removed", { path: paths.auditPolicy })], ignoresFiles],
] as const;

describe("an episode with declared files", function () {
  this.timeout(60_000);

  function play(nodes: number, events: readonly object[]) {
    const topology = { kind: "kubeadm", nodes, declaresEtcd: true };
    return playEpisode(
      episodeSchema.parse({ version: 1, name: "files", title: "Files", topology, files: true, events }),
    );
  }

  it("restarts the API server, as capture asks, after a rotated key file was lost and put back", async () => {
    const { violations, isHealthy } = await play(1, lostDuringRotation.slice(0, -2));
    expect([violations, isHealthy]).to.deep.equal([[], true]);
  });

  it("does not adopt a key that the other API servers lack [guard: capture-key-that-peers-lack]", async () => {
    const { story } = await play(3, [
      ...lostDuringRotation.slice(0, 3),
      { kind: "update-declaration" },
      { kind: "up" },
    ]);
    const afterCapture = story.slice(story.findIndex(({ text }) => text === "update-declaration"));
    expect(afterCapture.find(({ source }) => source === "up")?.text).to.contain("refused (key-file-changed)");
  });

  it("keeps a repair although pods that ran for a moment without their API server have exited again", async () => {
    const reboot = (node: string) => ["power-lost", "power-back"].map((kind) => fault(kind, { node }));
    const { violations, isHealthy } = await play(3, [
      fault("file-removed", { node: "cp-1", path: paths.runtimeConfiguration }),
      ...reboot("cp-1"),
      { kind: "time-passes", seconds: 180 },
      fault("file-edited", { path: paths.kubeletFlags, from: "--v=2", to: "--no-such-flag" }),
      ...reboot("cp-0"),
      fault("file-emptied", { node: "cp-2", path: "/etc/systemd/system/kubelet.service.d/10-kubeadm.conf" }),
      ...reboot("cp-2"),
      { kind: "time-passes", seconds: 360 },
    ]);
    expect([violations, isHealthy]).to.deep.equal([[], true]);
  });

  it("follows the refusal of an untested edit to a healthy cluster", async () => {
    const played = await play(3, [{ kind: "edit-files", from: "maxPods: 110", to: "maxPods: 110\nclusterDomain: a" }]);
    expect([played.violations, played.isHealthy]).to.deep.equal([[], true]);
    expect(describeEpisode(played).join("\n")).to.contain("file-needs-test");
  });

  for (const [checker, title, nodes, events, broken] of cases)
    it(`ends healthy if ${title}, and fails ${checker} with a broken planner`, async () => {
      const topology = { kind: "kubeadm", nodes, declaresEtcd: true };
      const episode = episodeSchema.parse({ version: 1, name: checker, title, topology, files: true, events });
      const played = await playEpisode(episode);
      expect([played.violations, played.isHealthy], describeEpisode(played).join("\n")).to.deep.equal([[], true]);
      const failed = await playEpisode(episode, broken);
      expect(
        failed.violations.map((found) => found.checker),
        describeEpisode(failed).join("\n"),
      ).to.include(checker);
    });
});
