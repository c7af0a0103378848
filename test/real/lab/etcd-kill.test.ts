// Kills Quorate, ssh or the node before each effect of a member replacement on real etcd. The next `up` must converge with no data
// loss. The interruption points come from the step definitions.

import { expect } from "chai";
import { type EtcdStep, etcdSteps } from "../../../src/etcd/steps";
import { chooseCases } from "../../matrix";
import { findLeader } from "./etcd-lab";
import { systemdProject } from "./etcd-project";
import { HeldUps, victims } from "./held-up";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

/** The steps that replace a stopped follower that lost its data. */
const chain: readonly EtcdStep["kind"][] = [
  "etcdSaveSnapshot",
  "etcdStopMember",
  "etcdRemoveMember",
  "etcdAddMember",
  "etcdStartMember",
  "etcdPromoteMember",
];
const effects = chain.flatMap((kind) => etcdSteps[kind].effects);
const loseData = "systemctl stop etcd; rm -rf /var/lib/etcd/member";
const all = victims.flatMap((victim) =>
  effects.map((effect, point) => ({ name: `${victim} before ${effect} (effect ${point})`, victim, effect, point })),
);

describe("an interrupted member replacement on real etcd", function () {
  this.timeout(15 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  let held: HeldUps;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    project = await systemdProject(lab);
    held = new HeldUps(lab);
    await lab.writeKeys(1000);
  });
  // Clean up, so that a failed case does not affect the next one.
  beforeEach(async () => {
    for (const host of lab.hosts) {
      await host.powerOn();
      // A fresh snapshot of an earlier case would make the chain shorter.
      await host.run("rm -rf /var/lib/etcd-snapshots");
    }
    await held.forget();
    expectExit(await project.up(), 0);
  });
  after(async () => {
    project?.remove();
    held?.remove();
    await lab?.close();
  });

  const firstHost = () => lab.hosts[0] ?? expect.fail("the lab has no host");

  for (const { name, victim, effect, point } of chooseCases("kills between effects", all, () => "kill")) {
    it(`is finished by the next up: ${name}`, async () => {
      const digest = await lab.keysDigest(firstHost());
      const follower = await findFollower();
      await follower.run(loseData);
      const up = held.start(project, point);
      await held.kill(victim, up);
      expect(held.effects()[point]).to.equal(effect);
      const next = await project.up();
      expect(next.exitCode, `${up.output()}\n---- next:\n${next.output}`).to.equal(0);
      expectExit(await project.preview("--expect-no-changes"), 0);
      await lab.waitHealthy();
      for (const host of lab.hosts)
        await waitUntil(`${host.name} holds every key`, async () => (await lab.keysDigest(host)) === digest);
    });
  }

  it("covers every effect of an uninterrupted replacement", async () => {
    await (await findFollower()).run(loseData);
    expectExit(await held.start(project, effects.length + 10).ended, 0);
    expect(held.effects()).to.deep.equal(effects);
  });

  async function findFollower(): Promise<LabHost> {
    const leader = await findLeader(lab.etcdctl, lab.hosts);
    const follower = lab.hosts.find((host) => host !== leader);
    return follower ?? expect.fail("every member leads");
  }
});
