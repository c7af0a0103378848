// Whole runs in which the first remedy shows something that the diagnosis could not.

import { expect } from "chai";
import { cutZonePower, restoreZonePower } from "../../../src/bosh/simulated/world";
import { fail, openSite, startMs } from "../site";

const routers = { router: { size: 3, jobs: ["gorouter"], hasOwnZones: true } };
const cells = { cell: { size: 4, jobs: ["rep"] } };
const mysql = { mysql: { size: 3, jobs: ["galera-init"], hasDisk: true, hasOwnZones: true } };
const change = (vm, ...instances) => {
  for (const instance of instances) Object.assign(instance.vm, vm);
};
const hung = { isAgentAlive: false };

describe("a trial on one VM", () => {
  it("deletes no further VM in later runs while the first cannot be created", async () => {
    const site = openSite(cells);
    for (const cell of site.instances) {
      cell.failsAt = "create-vm";
      fail(cell, "rep");
    }
    for (let run = 0; run < 3; run += 1) {
      expect((await site.repair()).changed).to.deep.equal(["cell/0"]);
      site.accept();
    }
  });

  it("goes on with the next VM once its failure is accepted [guard: bosh-failed-trial]", async () => {
    const site = openSite(cells);
    for (const cell of site.instances) fail(cell, "rep", cell.index === 0 ? "lost-quorum" : undefined);
    expect((await site.repair()).changed).to.deep.equal(["cell/0"]);
    site.accept();
    expect((await site.repair()).down).to.deep.equal(["cell/0"]);
  });

  for (const isMassRecovery of [false, true])
    it(`reboots no second VM that serves if the first lost its jobs${isMassRecovery ? ", in a mass recovery" : ""}`, async () => {
      const site = openSite({ ...routers, ...cells });
      site.declared.isMassRecovery = isMassRecovery;
      for (const router of site.instances.slice(0, 3)) {
        router.hindered = { process: "gorouter", by: "expired-certificate" };
        change(hung, router);
      }
      change({ isAgentAlive: true }, site.find("router/2"));
      Object.assign(site.find("router/1"), { zone: "z1" });
      expect((await site.repair()).down).to.deep.equal(["router/0"]);
    });

  for (const isMassRecovery of [false, true])
    it(`takes no VM for off that could not be probed${isMassRecovery ? ", in a mass recovery" : ""}`, async () => {
      const site = openSite({ cell: { size: 3, jobs: ["rep"] }, router: { ...routers.router, size: 7 } });
      site.declared.isMassRecovery = isMassRecovery;
      site.ssh.canProbe = false;
      for (const instance of site.instances.filter(({ zone }) => zone === "z1")) {
        instance.hindered = { process: instance.jobs[0], by: "expired-certificate" };
        change(hung, instance);
      }
      expect((await site.repair()).down).to.have.length(1);
    });

  it("reboots no member of a silent zone that the quorum may need and that could not be probed", async () => {
    const site = openSite({ mysql: { ...mysql.mysql, hasOwnZones: false }, ...routers });
    site.find("router/0").zone = "z2";
    site.ssh.canProbe = false;
    change(hung, ...site.instances.slice(0, 3));
    expect(await site.repair()).to.deep.equal({ refused: ["quorum-would-be-lost"], changed: [], down: [] });
  });

  it("recovers a zone whose first VM is damaged", async () => {
    const site = openSite({ ...cells, ...routers });
    cutZonePower(site.director.world, "z1");
    restoreZonePower(site.director.world, "z1");
    change({ isAgentBroken: true }, site.find("cell/0"));
    expect(await site.repair()).to.deep.include({ refused: [], down: [] });
  });

  it("leaves a stopped instance alone, although a scan does not tell it apart", async () => {
    const site = openSite({ ...cells, router: { size: 7, jobs: ["gorouter"], hasOwnZones: true } });
    site.declared.isMassRecovery = true;
    site.find("router/0").state = "stopped";
    cutZonePower(site.director.world, "z1");
    const { refused, changed } = await site.repair();
    expect(refused).to.deep.equal(["zone-down"]);
    expect(changed).to.have.length(1).and.not.include("router/0");
  });

  it("keeps the only VM of a zone that the IaaS cannot reboot", async () => {
    const site = openSite(mysql);
    const { vm } = site.find("mysql/1");
    cutZonePower(site.director.world, "z2");
    expect((await site.repair()).refused).to.deep.equal(["zone-down"]);
    expect(site.find("mysql/1").vm).to.equal(vm);
  });
});

describe("a repair", () => {
  it("changes nothing if the only agent of a director is silent", async () => {
    const site = openSite({ postgres: { size: 1, jobs: ["postgres"], hasDisk: true } });
    site.director.world.isBusDown = true;
    expect(await site.repair()).to.deep.equal({ refused: ["agents-silent"], changed: [], down: [] });
  });

  it("deletes no VM under an expired CA of NATS, whatever is accepted", async () => {
    const site = openSite(cells);
    site.director.world.busCaExpiresMs = startMs - 1000;
    expect(await site.diagnose()).to.deep.equal(["director-certificate-expired"]);
    fail(site.find("cell/0"), "rep");
    for (let run = 0; run < 2; run += 1) {
      expect(await site.repair()).to.deep.include({ refused: ["director-certificate-expired"], changed: [] });
      site.accept();
    }
  });

  it("leaves a stopped instance alone whose VM is off", async () => {
    const site = openSite(routers);
    site.find("router/0").state = "stopped";
    change({ isStopped: true, isPoweredOn: false }, site.find("router/0"));
    expect(await site.repair()).to.deep.include({ refused: [], changed: [] });
  });

  it("replaces no client of a database that has lost its quorum, but another failing VM", async () => {
    const site = openSite({ ...mysql, uaa: { size: 2, jobs: ["uaa"] }, ...routers });
    for (const own of site.instances.slice(0, 5)) fail(own, own.jobs[0], "lost-quorum");
    fail(site.find("router/0"), "gorouter");
    expect(await site.repair()).to.deep.include({ refused: ["database-without-quorum"], changed: ["router/0"] });
  });

  it("needs a new consent for the next outage of the same voters", async () => {
    const site = openSite({ "rabbitmq-server": { size: 3, jobs: ["rabbitmq-server"] }, ...routers });
    const members = site.instances.slice(0, 3);
    change(hung, ...members);
    expect(await site.repair()).to.deep.equal({ refused: ["quorum-would-be-lost"], changed: [], down: [] });
    site.accept();
    expect((await site.repair()).refused).to.deep.equal([]);
    change(hung, ...members);
    expect((await site.repair()).refused).to.deep.equal(["quorum-would-be-lost"]);
  });

  it("asks before it reboots one of two voters", async () => {
    const site = openSite({ mysql: { ...mysql.mysql, size: 2 } });
    change(hung, site.find("mysql/0"));
    expect(await site.repair()).to.deep.equal({ refused: ["last-working-copy"], changed: [], down: [] });
    site.accept();
    expect(await site.repair()).to.deep.equal({ refused: [], changed: ["mysql/0"], down: [] });
  });

  it("goes on beside an instance that stays in 'starting'", async () => {
    const site = openSite({ ...cells, ...routers });
    Object.assign(site.find("cell/0").vm.processes[0], { state: "starting" });
    change({ isPoweredOn: false }, site.find("router/1"));
    expect(await site.repair()).to.deep.include({ refused: ["remedies-exhausted"], changed: ["router/1"] });
  });
});
