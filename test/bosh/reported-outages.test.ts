// Ten outages from public reports, on the simulated director. The reports give the faults. Most listings are inferred from BOSH's source.

import { expect } from "chai";
import type { DirectorAccess } from "../../src/bosh/director-access";
import { TaskError } from "../../src/bosh/simulated/tasks";
import type { SimulatedInstance } from "../../src/bosh/simulated/world";
import { fail, leaveWithoutDisk, name, openSite, startMs } from "./site";

describe("a reported BOSH outage", () => {
  // https://github.com/EngineerBetter/concourse-up/issues/81
  describe("of the director's expired NATS certificates", () => {
    function openExpired() {
      const site = openSite({ web: { size: 1, jobs: ["atc"] }, worker: { size: 2, jobs: ["worker"] } });
      site.director.world.busCaExpiresMs = startMs - 1000;
      return site;
    }

    it("changes no VM, also where the resurrector has already deleted one", async () => {
      const site = openExpired();
      for (const { vm } of site.instances) Object.assign(vm ?? {}, { isAgentAlive: false });
      site.find("worker/1").vm = undefined;
      expect(await site.diagnose()).to.include("director-certificate-expired");
      expect(await site.repair()).to.deep.equal({
        refused: ["director-certificate-expired"],
        changed: [],
        down: ["worker/1"],
      });
    });

    // https://github.com/EngineerBetter/control-tower/issues/88
    it("names the certificate when the director's tasks cannot connect to NATS", async () => {
      const site = openExpired();
      const { director } = site;
      director.startListing = (deployment, _isVmsOnly, requester) =>
        director.start("vms", "retrieve vm-stats", deployment, requester, function* () {
          yield 1000;
          throw new TaskError(100, "An error has occurred while connecting to NATS: certificate verify failed");
        });
      expect(await site.diagnose()).to.deep.equal(["director-certificate-expired"]);
      expect(await site.repair()).to.deep.equal({ refused: ["director-certificate-expired"], changed: [], down: [] });
    });
  });

  // https://github.com/cloudfoundry/bosh/pull/2599
  it("queues no further task behind those that the director's sleeping workers never take", async () => {
    const site = openSite({ router: { size: 2, jobs: ["gorouter"] } }, 0);
    const queued = [1, 2, 3, 4].map(() => site.director.startListing(name, false, { user: "other", contextId: "" }));
    expect(await site.repair()).to.deep.equal({ refused: ["not-observed"], changed: [], down: [] });
    expect(site.director.tasks.list()).to.have.members(queued);
  });

  // https://github.com/cloudfoundry/bosh-deployment/issues/421
  it("names the expired bosh-dns certificate of the canary, and keeps the canary's VM", async () => {
    const site = openSite({ minio: { size: 4, jobs: ["minio", "bosh-dns"], hasDisk: true } });
    fail(site.find("minio/0"), "bosh-dns", "expired-certificate");
    // The other VMs still trust the old CA of NATS. Their bosh-dns runs until its next start.
    for (const other of site.instances.slice(1)) {
      other.hindered = { process: "bosh-dns", by: "expired-certificate" };
      Object.assign(other.vm ?? {}, { isAgentAlive: false, isAgentBroken: true });
    }
    expect(await site.diagnose()).to.include("job-certificate-expired");
    const { refused, changed } = await site.repair();
    expect(refused).to.include("job-certificate-expired");
    expect(changed).not.to.include("minio/0");
  });

  // https://blog.jgriffiths.org/page/2/
  it("leaves the decision to the operator when a PKS worker was deleted together with its disk", async () => {
    const site = openSite({
      master: { size: 1, jobs: ["kube-apiserver", "etcd"], hasDisk: true },
      worker: { size: 3, jobs: ["kubelet"], hasDisk: true },
    });
    const worker = site.find("worker/1");
    for (const part of [worker.vm, ...worker.disks]) Object.assign(part ?? {}, { existsInIaas: false });
    Object.assign(site.director.vmHooks, {
      created: (instance: SimulatedInstance) => {
        leaveWithoutDisk(instance);
        throw new TaskError(100, "CPI error 'Bosh::Clouds::DiskNotFound' in 'attach_disk' CPI method");
      },
    });
    expect(await site.repair()).to.deep.equal({
      refused: ["disk-needs-a-decision"],
      changed: ["worker/1"],
      down: ["worker/1"],
    });
    expect(worker.disks).to.have.length(1);
    expect(await site.diagnose()).to.deep.equal(["disk-problem"]);
  });

  // https://github.com/cloudfoundry/bosh/issues/1136
  it("changes no VM for read-only persistent disks, which neither the agents nor a cloud check report", async () => {
    const site = openSite({ store: { size: 3, jobs: ["store"], hasDisk: true } });
    expect((await site.repair()).changed).to.deep.equal([]);
  });

  // https://github.com/cloudfoundry/bosh/issues/1660
  it("attaches the disk that a resurrected VM did not get, and reports that it has no jobs", async () => {
    const site = openSite({ store: { size: 2, jobs: ["store"], hasDisk: true } });
    const resurrected = site.find("store/0");
    leaveWithoutDisk(resurrected);
    expect(await site.diagnose()).to.include("disk-problem");
    expect(await site.repair()).to.deep.include({ refused: ["no-process-failing"], down: ["store/0"] });
    expect(resurrected.disks.map(({ isMounted }) => isMounted)).to.deep.equal([true]);
  });

  // https://github.com/cloudfoundry/loggregator-release/issues/289
  it("names the ephemeral disk that logs have filled, and gives the instance a new VM", async () => {
    const site = openSite({ api: { size: 2, jobs: ["consul_agent", "metron_agent"] } });
    const filled = site.find("api/0");
    const oldVm = filled.vm;
    fail(filled, "consul_agent");
    const withFullDisk = (access: DirectorAccess): DirectorAccess => ({
      ...access,
      observeInstances: async (deployment) => {
        const listing = await access.observeInstances(deployment);
        if (listing.kind !== "listed" || filled.vm !== oldVm) return listing;
        const fullDisks = [{ name: "ephemeral", percent: 100, of: "space" }] as const;
        const instances = listing.instances.map((own) => (own.instance.id === filled.id ? { ...own, fullDisks } : own));
        return { ...listing, instances };
      },
    });
    expect(await site.diagnose(withFullDisk)).to.deep.equal(["vm-disk-full"]);
    expect(await site.repair(withFullDisk)).to.deep.equal({ refused: [], changed: ["api/0"], down: [] });
  });

  // https://github.com/cloudfoundry/cf-mysql-release/issues/48
  it("keeps the VMs of a Galera cluster that has stopped and needs a bootstrap", async () => {
    const site = openSite({
      mysql: { size: 3, jobs: ["mariadb_ctrl"], hasDisk: true },
      proxy: { size: 2, jobs: ["switchboard"] },
    });
    const members = ["mysql/0", "mysql/1", "mysql/2"];
    for (const member of members) fail(site.find(member), "mariadb_ctrl", "lost-quorum");
    expect(await site.diagnose()).to.include("database-without-quorum");
    expect(await site.repair()).to.deep.equal({ refused: ["database-without-quorum"], changed: [], down: members });
  });

  // https://github.com/cloudfoundry/loggregator-release/issues/175
  it("replaces at most one VM, and none of etcd, when metron fails everywhere on etcd's corrupt data", async () => {
    const site = openSite({
      etcd: { size: 3, jobs: ["etcd"], hasDisk: true },
      router: { size: 2, jobs: ["gorouter", "metron_agent"] },
      cell: { size: 2, jobs: ["rep", "metron_agent"] },
    });
    for (const client of site.instances.filter(({ group }) => group !== "etcd"))
      fail(client, "metron_agent", "lost-quorum");
    const { refused, changed } = await site.repair();
    expect(refused).not.to.have.length(0);
    expect(changed).to.have.length.at.most(1);
    expect(changed.filter((instance) => instance.startsWith("etcd/"))).to.deep.equal([]);
  });

  // https://github.com/cloudfoundry/postgres-release/issues/37
  it("starts postgres on its old disk after a reboot has removed a directory that only pre-start creates", async () => {
    const site = openSite({ postgres: { size: 1, jobs: ["postgres"], hasDisk: true } });
    const server = site.find("postgres/0");
    fail(server, "postgres");
    expect(await site.diagnose()).to.deep.equal(["process-failing"]);
    expect(await site.repair()).to.deep.equal({ refused: [], changed: ["postgres/0"], down: [] });
    expect(server.disks).to.have.length(1);
    expect(server.disks[0]).to.include({ cid: "disk-postgres-0", isMounted: true });
  });
});
