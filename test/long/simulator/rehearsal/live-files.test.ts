// Rehearsal of live nodes that have declared files.

import { expect } from "chai";
import { noHistory } from "../../../../src/control-plane/plan/propose/etcd";
import { mapValues } from "../../../../src/core/json";
import { valueIn } from "../../../../src/nodes/observation";
import { advance, type Fault, injectFault, memoryWorld, observeNode } from "../../../../src/simulator";
import { encryptionFile } from "../../../../src/simulator/encryption-keys";
import { createFileSite } from "../../../../src/simulator/episode/file-site";
import { kubeadmPaths as paths } from "../../../../src/simulator/kubeadm-files";
import { rehearseLive, summariseLive } from "../../../../src/simulator/rehearsal/live-subject";
import { runUp } from "../../../../src/simulator/rehearsal/subject";
import { usePkiNode } from "../../../certificates/pki-node";
import { kubeadmWorld } from "../../../simulator/worlds";

const node = "cp-0";
const reboot: readonly Fault[] = [
  { kind: "power-lost", node },
  { kind: "power-back", node },
];
const secret = "hunter2hunter2";
const stranger = {
  path: paths.kubeletDropIn.replace("10-kubeadm", "90-extra"),
  text: `[Service]\nEnvironment=PASSWORD=${secret} ARGS=--no-such-flag\n`,
};

const damages: readonly (readonly [Fault & { path: string }, effect: string])[] = [
  [{ kind: "file-removed", node, path: paths.kubeletConfiguration }, "installFile"],
  [{ kind: "file-written", node, path: paths.runtimeConfiguration, text: "broken = [" }, "installFile"],
  [{ kind: "file-emptied", node, path: paths.auditPolicy }, "installFile"],
  [{ kind: "file-removed", node, path: encryptionFile }, "installFile"],
  [{ kind: "file-written", node, ...stranger }, "removeFile"],
  [{ kind: "file-mode-set", node, path: paths.kubeletProgram, mode: "0644" }, "setFileAttributes"],
];

describe("the copy of nodes with declared files", function () {
  this.timeout(120_000);

  for (const [damage, effect] of damages)
    for (const later of [[], reboot])
      it(`passes the rehearsal: ${damage.kind} ${damage.path}${later.length > 0 ? ", and a reboot" : ""}`, async () => {
        const { world: healthy, controlPlane: declared } = createFileSite(3, true);
        // No error blames the stray drop-in's variable.
        const controlPlane = { ...declared, revertWorkingChanges: effect === "removeFile" };
        const { recorded } = await runUp({ controlPlane, lastRevision: undefined }, memoryWorld(healthy));
        const world = advance([damage, ...later].reduce(injectFault, advance(healthy, 5000)), 100);
        const observations = Object.values(mapValues(world.nodes, (_, name) => observeNode(world, name, controlPlane)));
        const history = { lastRevision: undefined, ...recorded, backups: [] };
        const sample = { casesMax: 2, seed: damage.path };
        const summary = summariseLive(
          "live",
          "live",
          await rehearseLive({ controlPlane, observations, history }, { sample }),
        );
        expect(summary.kind, summary.words.join("\n")).to.equal("proved");
        expect(summary.effects).to.include(`${effect} on ${node}`);
        expect(JSON.stringify(summary)).not.to.contain(secret);
      });
});

describe("the copy of a node with real keys and certificates", function () {
  this.timeout(120_000);
  const real = usePkiNode();

  for (const lost of ["$P/apiserver.crt $K/scheduler.conf $L/kubelet.key", "$P/ca.crt $P/sa.pub", "$K/kubelet.conf"])
    it(`is repaired in the rehearsal after the loss of ${lost}`, async () => {
      real.change(`rm ${lost}`);
      const controlPlane = real.declare();
      const { certificates, files, host } = real.observe();
      const world = kubeadmWorld(1);
      const seconds = (valueIn(host)?.timeSeconds ?? 0) - world.timeMs / 1000;
      const rebooted = advance(
        [{ kind: "clock-skewed", node, seconds } as const, ...reboot].reduce(injectFault, world),
        100,
      );
      const observations = [{ ...observeNode(rebooted, node, controlPlane), certificates, files }];
      const options = { sample: { casesMax: 2, seed: lost }, kinds: ["operator-killed"] } as const;
      const live = await rehearseLive(
        { controlPlane, observations, history: { ...noHistory, lastRevision: 1 } },
        options,
      );
      const { kind, words, ends, effects } = summariseLive("live", "live", live);
      expect([kind, Object.keys(ends)], words.join("\n")).to.deep.equal(["proved", ["restored"]]);
      expect(effects.join()).to.match(/installCertificates|installFile/);
    });
});
