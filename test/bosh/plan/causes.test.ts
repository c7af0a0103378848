// The causes that `doctor` reports are the ones that hold a remedy back.

import { expect } from "chai";
import type { BoshObservation } from "../../../src/bosh/bosh-plan";
import { instanceName } from "../../../src/bosh/deployment";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { checkBoshRecovery } from "../../../src/bosh/plan/recoverability";
import { changedInstances } from "../../../src/bosh/step";
import { boshPlanEntry } from "../../../src/runs/record/bosh";
import { expectWording } from "../../wording";
import { declaration, deployment, type InstanceFault, masters, observe, ref, worker } from "./builders";

const silent: InstanceFault = { kind: "silent" };
const cells = [ref("cell", 11), ref("cell", 12)];
const allSilent = () => observe(new Map([...masters, worker].map((instance) => [instance, silent])));

function judge(observation: BoshObservation, accept?: readonly string[]) {
  const plan = planBoshDeployment({ ...declaration, accept }, observation);
  const causes = boshPlanEntry(deployment, plan).findings.filter(({ code }) => code !== undefined);
  return {
    plan,
    causes,
    found: causes.map(({ severity, code }) => `${severity} ${code}`),
    refused: plan.blockers.map(({ reason }) => reason),
    changed: plan.steps.flatMap(changedInstances),
  };
}

/** Puts the cells into one zone. */
function withCells(...faults: readonly InstanceFault[]): BoshObservation {
  const seen = observe(new Map(cells.map((cell, index) => [cell, faults[index]])));
  return {
    ...seen,
    placements: seen.placements.map((own) => (cells.includes(own.instance) ? { ...own, zone: "az2" } : own)),
  };
}

const withListing = (seen: BoshObservation, name, change): BoshObservation => ({
  ...seen,
  instances: seen.instances?.map((own) => (own.instance === name ? { ...own, ...change } : own)),
});

/** Returns the observation after the plan's first remedy has not helped. */
function afterFailure(seen: BoshObservation, message = "it failed"): BoshObservation {
  const step = judge(seen).plan.steps.find((own) => changedInstances(own).length > 0);
  return { ...seen, attempts: [...seen.attempts, { step, isDone: false, message }] };
}

describe("the causes in a deployment", () => {
  it("refuse every remedy if no agent responds, until one VM is accepted as a trial [guard: bosh-remedy-defeated-by-cause]", () => {
    const { plan, causes, found, refused, changed } = judge(allSilent());
    expect([found, refused, changed]).to.deep.equal([["fault agents-silent"], ["agents-silent"], []]);
    expect(causes[0].explains).to.have.length(4);
    expectWording(plan.blockers[0].message);
    expect(judge(allSilent(), [plan.blockers[0].risks[0].id]).changed[0]).to.equal(worker);
  });

  it("spare the director if the agents of another deployment respond", () => {
    const { refused, changed } = judge({ ...allSilent(), otherAgents: "respond", quorums: new Map() });
    expect([refused.includes("agents-silent"), changed[0]]).to.deep.equal([false, worker]);
  });

  it("name the message bus if the listing fails on it", () => {
    const notListed =
      "the task that lists instances finished in state 'error': An error has occurred while connecting to NATS";
    expect(judge({ ...observe(), instances: undefined, notListed }).refused).to.deep.equal(["agents-silent"]);
  });

  it("refuse a reboot, but no restart, after the CA of the message bus has expired", () => {
    const certificates = [{ name: "nats.tls.ca", expiry: "2020-08-01T00:00:00Z", daysLeft: -4, isExpired: true }];
    const { causes, refused, changed } = judge({ ...withCells(silent, { kind: "fails" }), certificates });
    expect([refused, changed]).to.deep.equal([["director-certificate-expired"], [cells[1]]]);
    expectWording(causes[0].cause);
  });

  it("delete no VM in a silent zone, whether or not one of its VMs is ignored", () => {
    const ignored = withListing(withCells(silent, silent), cells[1], { isIgnored: true });
    for (const seen of [withCells(silent, silent), ignored]) {
      const { found, refused, changed } = judge(afterFailure(seen, "CPI error: no host"));
      expect([found, refused, changed]).to.deep.equal([["fault zone-down"], ["zone-down"], []]);
    }
  });

  it("are no outage of the zone while an ignored or stopped VM in it responds", () => {
    for (const kind of ["ignored", "stopped"] as const) {
      const { found, changed } = judge(afterFailure(withCells(silent, { kind })));
      expect([found, changed]).to.deep.equal([[], [cells[0]]]);
    }
  });

  it("replace no VM for a full persistent disk, but do for a full ephemeral one", () => {
    const full = (name: string, seen = withCells({ kind: "fails" }, { kind: "fails" })) =>
      cells.reduce((own, cell) => withListing(own, cell, { fullDisks: [{ name, percent: 100, of: "space" }] }), seen);
    const { causes, refused, changed } = judge(afterFailure(full("persistent")));
    expect([refused, changed]).to.deep.equal([["vm-disk-full", "vm-disk-full"], []]);
    expectWording(causes[0].cause);
    expect(judge(afterFailure(full("ephemeral"))).plan.steps.map(({ kind }) => kind)).to.include("recreateInstance");
    expect(judge(full("persistent", withCells())).found).to.deep.equal(["note vm-disk-full", "note vm-disk-full"]);
  });

  it("replace no VM for an expired certificate of the failing job", () => {
    const seen = withCells({ kind: "fails" });
    const monit = seen.monit.get(instanceName(cells[0]));
    Object.assign(monit.processes[0], { expiredCertificate: "/var/vcap/jobs/fluentd/config/tls.crt" });
    const { causes, refused, changed } = judge(afterFailure(seen));
    expect([refused, changed]).to.deep.equal([["job-certificate-expired"], []]);
    expectWording(causes[0].cause);
  });

  it("put the API servers off while etcd has no quorum", () => {
    const faults = masters.map((master, index) => [
      master,
      { kind: "fails", process: index === 0 ? "kube-apiserver" : "etcd" },
    ]);
    const seen = withListing(observe(new Map(faults), { quorums: new Map() }), masters[0], {
      processes: [
        { name: "etcd", state: "running" },
        { name: "kube-apiserver", state: "failing" },
      ],
    });
    const failing = { processes: [{ name: "etcd", state: "failing" }] };
    const { plan } = judge(withListing(withListing(seen, masters[1], failing), masters[2], failing));
    expect([plan.steps, plan.blockers, boshPlanEntry(deployment, plan).reasons]).to.deep.equal([[], [], []]);
    expect(plan.putOff.map(({ where }) => where)).to.include("master");
  });
});

describe("the recoverability of a deployment", () => {
  const check = (seen: BoshObservation) =>
    checkBoshRecovery({ ...declaration, quorumGroups: [] }, { ...seen, quorums: new Map() }, "obstacle").map(
      ({ severity, code, kind }) => `${severity} ${code ?? kind}`,
    );

  it("has no obstacle with three masters, and needs consent with one", () => {
    expect(check(observe())).to.deep.equal([]);
    const { placements, instances, ...rest } = observe();
    expect(check({ ...rest, placements: placements.slice(2), instances: instances.slice(2) })).to.deep.equal([
      "note recovery-needs-consent",
    ]);
  });

  it("is blocked by a stopped master, a team's client, an old director and an expiring CA", () => {
    const certificates = [{ name: "nats.tls.ca", expiry: "2020-08-09T00:00:00Z", daysLeft: 4, isExpired: false }];
    const seen = [
      observe(new Map([[masters[1], { kind: "stopped" }]])),
      observe(new Map(), { resurrection: { isOn: undefined, configs: [] } }),
      observe(new Map(), { version: [268, 2, 0] }),
      observe(new Map(), { certificates }),
    ];
    expect(seen.flatMap(check)).to.deep.equal([
      "fault quorum-would-be-lost",
      "fault not-carried-out",
      "fault needs-whole-deployment",
      "fault director-certificate-expired",
    ]);
  });
});
