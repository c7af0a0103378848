// A rollback of a lifelike cluster is killed. A second operator, without the project and the backup's key, follows doctor.

import { expect } from "chai";
import { AdoptedLifelikeLab } from "./lifelike/adopted";
import { Newcomer } from "./newcomer";
import { followDoctor, signalAt } from "./operators";

describe("a killed rollback of a lifelike cluster", function () {
  this.timeout(20 * 60_000);
  const site = new AdoptedLifelikeLab(3);
  const patient = ["--probe-timeout", "40"];
  let second: Newcomer;
  afterEach(() => second?.remove());

  it("goes back without losing a write that the witness has made", async () => {
    const { lab, cluster, witness } = site;
    second = new Newcomer();
    await lab.kubectl("create configmap after-the-backup");
    await signalAt(cluster.start("restore", "--roll-back", "--yes", ...patient), /move the old data/, 3, "SIGKILL");
    await Promise.all(lab.hosts.map((host) => host.run("flock -w 150 /run/quorate/node.lock true")));
    const nodes = lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ");
    await followDoctor(second, `quorate doctor ${nodes} --ssh-config ${lab.sshConfig} ${patient.join(" ")}`, "go-back");
    await witness.expectSatisfied();
    expect(await lab.kubectl("get configmap after-the-backup -o name")).to.contain("after-the-backup");
    expect(await cluster.expect(3, "restore", "--finish", "--yes")).to.contain("restore-none-unfinished");
  });
});
