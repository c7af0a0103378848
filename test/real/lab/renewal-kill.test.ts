// Kills Quorate, ssh or the node before each effect of a certificate renewal on a real node. The next `up` must finish the renewal.

import { expect } from "chai";
import { nodeSteps } from "../../../src/nodes/steps";
import { chooseCases } from "../../matrix";
import { HeldUps, victims } from "./held-up";
import { projectWithCertificates, signCertificates } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

/** The renewal step runs twice: for etcd's certificates, and for all others. */
const effects = ["etcd", "node"].flatMap((whose) =>
  nodeSteps.renewCertificates.effects.map((effect) => ({ whose, effect })),
);
const all = victims.flatMap((victim) =>
  effects.map(({ whose, effect }, point) => ({
    name: `${victim} before ${effect} of ${whose}`,
    victim,
    effect,
    point,
  })),
);

describe("an interrupted certificate renewal on a real node", function () {
  this.timeout(15 * 60_000);
  let lab: KubeadmLab;
  let host: LabHost;
  let project: Project;
  let held: HeldUps;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    host = lab.hosts[0] ?? expect.fail("the lab has no host");
    held = new HeldUps(lab);
    project = await projectWithCertificates(lab);
  });
  beforeEach(() => held.forget());
  after(async () => {
    project?.remove();
    held?.remove();
    await lab?.close();
  });

  for (const { name, victim, effect, point } of chooseCases("kills of a renewal", all, () => "kill"))
    it(`is finished by the next up: ${name}`, async () => {
      await signCertificates(host, "expired");
      const up = held.start(project, point);
      await held.kill(victim, up);
      expect(held.effects()[point]).to.equal(effect);
      expectExit(await project.up(), 0);
      expectExit(await project.preview("--expect-no-changes"), 0);
      await waitUntil("all pods run", async () => {
        const pods = await lab.kubectl("get pods -n kube-system --no-headers");
        return (pods.match(/ 1\/1 +Running /g) ?? []).length === 4;
      });
    });
});
