import { expect } from "chai";
import { parse } from "yaml";
import { connectDirector } from "../../../../src/bosh/director/connect-director";
import { practiceScenarios, servePracticeDirector } from "../../../../src/bosh/simulated/practice";
import {
  cfDeploymentName,
  emptiedEtcdDeploymentName,
  emptiedEtcdMaster,
  pksBrokenMaster,
  pksDeploymentName,
} from "../../../../src/bosh/simulated/scenarios";
import { shortName } from "../../../../src/bosh/simulated/world";
import { isRecoveryError } from "../../../../src/core/errors";
import { VirtualClock } from "../../../../src/core/virtual-clock";
import { findDrills } from "../../../../src/simulator/drill";
import { startMs, testAuthentication } from "../../../bosh/simulated/practice-director";
import { expectErrorWording } from "../../../wording";

describe("servePracticeDirector", () => {
  const begin = async (scenario: string) => {
    // `wall` replaces real time: the client sleeps on it, and the director's clock runs ten times as fast.
    const wall = new VirtualClock(startMs);
    const practice = await servePracticeDirector({
      scenario,
      port: 0,
      authentication: testAuthentication,
      wall,
      speed: 10,
      seed: "practice",
    });
    const access = connectDirector(
      {
        host: "127.0.0.1",
        port: practice.served.port,
        caCertificate: practice.caCertificate,
        credentials: { kind: "client", client: testAuthentication.client, secret: testAuthentication.secret },
      },
      { clock: wall },
    );
    return { ...practice, access, wall };
  };

  it("serves a lost job directory: a master fails, and a 48 s scan finds nothing in a tenth of that time", async () => {
    const { access, served, wall } = await begin("pks-lost-job-directory");
    const listing = await access.observeInstances(pksDeploymentName);
    expect(
      listing.kind === "listed" && listing.instances.filter(({ jobState }) => jobState === "failing"),
    ).to.have.length(1);
    const since = wall.nowMs();
    const scan = await access.scanProblems(pksDeploymentName);
    expect(scan.kind === "scanned" && scan.problems).to.deep.equal([]);
    expect(wall.nowMs() - since).to.be.within(4_000, 7_000);
    await served.close();
  });

  const outages = [
    ["zone-outage-with-singletons", "zone-outage-with-singletons"],
    ["zone-outage-without-singletons", "zone-outage-without-singletons"],
    ["zone-outage", "zone-outage-without-singletons"],
    // The old names are aliases.
    ["seed-004-outage-1", "seed-004-outage-1"],
    ["seed-004-outage-2", "seed-004-outage-2"],
    ["seed-004", "seed-004-outage-2"],
  ] as const;
  for (const [typed, name] of outages)
    it(`serves ${typed} with the same zone as the drill ${name}: only its 16 VMs are unresponsive`, async () => {
      const [file] = findDrills(name);
      const { faults } = parse(file?.text ?? "") as { readonly faults: readonly { fault: { zone?: string } }[] };
      const { director, served, ...practice } = await begin(typed);
      await served.close();
      director.startScan(cfDeploymentName, { user: "operator", contextId: "" });
      director.clock.advance(3_600_000);
      expect(practice.name).to.equal(name);
      expect(director.problems.open(cfDeploymentName).map(({ type }) => type)).to.deep.equal(
        Array(16).fill("unresponsive_agent"),
      );
      const silent = director.deployment(cfDeploymentName).instances.filter(({ vm }) => vm?.isPoweredOn === false);
      expect(new Set(silent.map(({ zone }) => zone))).to.deep.equal(new Set([faults[0]?.fault.zone]));
    });

  for (const [alias, name] of [
    ["seed-000", "pks-lost-job-directory"],
    ["seed-001", "pks-lost-etcd-data"],
  ] as const)
    it(`serves ${name} under its alias ${alias}`, async () => {
      const practice = await begin(alias);
      await practice.served.close();
      const scenario = practiceScenarios().find((one) => one.name === name);
      expect(practice).to.include({ name: alias, description: scenario?.description });
    });

  it("serves lost etcd data: a master's etcd fails, even on a new VM", async () => {
    const { director, served } = await begin("pks-lost-etcd-data");
    await served.close();
    const master = director.instance(emptiedEtcdDeploymentName, emptiedEtcdMaster.group, emptiedEtcdMaster.id);
    const cid = master.vm?.cid;
    const failing = () =>
      director
        .deployment(emptiedEtcdDeploymentName)
        .instances.flatMap((instance) =>
          (instance.vm?.processes ?? [])
            .filter(({ state }) => state !== "running")
            .map(({ name }) => `${shortName(instance)} ${name}`),
        );
    expect(failing()).to.deep.equal(["master/2 etcd"]);
    const change = { instance: master, action: "recreate", isHard: false, isUnresponsiveIgnored: false } as const;
    const task = director.startSingleChange(emptiedEtcdDeploymentName, change, { user: "operator", contextId: "" });
    director.clock.advance(3_600_000);
    expect(task.eventOutput).to.match(/is not running after update\. Review logs for failed jobs: etcd"/);
    expect([failing(), master.vm?.cid === cid]).to.deep.equal([["master/2 etcd"], false]);
  });

  it("lets the resurrector recreate the two lost cells in the resurrector drill", async () => {
    const { director, served } = await begin("resurrector-races-the-operator");
    const off = () => director.deployment(cfDeploymentName).instances.filter(({ vm }) => vm?.isPoweredOn !== true);
    expect(off().map(shortName)).to.deep.equal(["diego_cell/0", "diego_cell/1"]);
    director.clock.advance(3_600_000);
    expect(off()).to.deep.equal([]);
    await served.close();
  });

  it("rejects ssh immediately with the agent's error, because no server listens at the instances' addresses", async () => {
    const { access, director, served, wall } = await begin("pks-lost-job-directory");
    const since = wall.nowMs();
    const made = await access.createShellUser(
      pksDeploymentName,
      pksBrokenMaster,
      "bosh_0123456789abcde",
      "ssh-rsa A\n",
    );
    expect(made.kind === "not-ready" && made.message).to.match(
      /^Action Failed ssh: Getting host public key: Unable to read host public key file: /,
    );
    expect(wall.nowMs() - since).to.be.below(2_000);
    const { vm } = director.instance(pksDeploymentName, pksBrokenMaster.group, pksBrokenMaster.id);
    expect(vm?.shellUsers).to.deep.equal([]);
    await served.close();
  });

  it("lists the scenarios when the name is unknown", async () => {
    const names = [
      "pks-lost-etcd-data",
      "pks-lost-job-directory",
      "resurrector-races-the-operator",
      "zone-outage-with-singletons",
      "zone-outage-without-singletons",
    ];
    const error = await begin("no-such-scenario").catch((thrown: unknown) => thrown);
    expect(isRecoveryError(error) && error.hint).to.contain(names.join(", "));
    expectErrorWording(error, "input");
    expect(practiceScenarios().map(({ name }) => name)).to.deep.equal(names);
  });
});
