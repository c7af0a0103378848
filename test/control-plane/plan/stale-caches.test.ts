// A lone etcd member was switched to other data while Kubernetes' components kept running.

import { expect } from "chai";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { reconcileRemedies } from "../../../src/control-plane/plan/report/remedies";
import { readerStart } from "../../../src/nodes/files/readers";
import { containersOf } from "../../../src/nodes/observation";
import { observeNode } from "../../../src/simulator";
import { Site } from "./changes/site";

describe("a lone member that has left writes behind in another directory", () => {
  let site: Site;
  before(async () => {
    site = await Site.adopted(1);
  });

  /** etcd has started 600 seconds after the API server. */
  function plan(secondsAfterStart: number[], recorded = {}, edit = (_observed) => {}) {
    const observed = structuredClone(observeNode(site.world, "cp-0", site.controlPlane));
    containersOf(observed, "etcd")[0].startedAtSeconds = readerStart(observed, "kube-apiserver") + 600;
    observed.etcd.value.data.abandonedAtSeconds = secondsAfterStart.map(
      (seconds) => readerStart(observed, "kube-apiserver") + seconds,
    );
    edit(observed);
    const history = { ...site.recorded, ...recorded, backups: [] };
    return planOnce({ controlPlane: site.controlPlane, observations: [observed], history });
  }

  it("has the components restarted that ran during those writes, the API server first", () => {
    const { steps, blockers } = plan([600]);
    expect([steps.map(({ pod, service }) => pod ?? service), blockers]).to.deep.equal([
      ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet"],
      [],
    ]);
  });

  it("ignores writes from before the components' start, and from after its own", () => {
    expect([plan([-600]).drifts, plan([601]).drifts]).to.deep.equal([[], []]);
  });

  it("still finds those writes after a trial restore into a third directory", () => {
    expect(plan([600, 700]).steps).to.have.lengthOf(4);
  });

  it("counts every such write if its own start is unknown", () => {
    const { drifts } = plan([700], {}, (observed) => {
      Object.assign(containersOf(observed, "etcd")[0], { startedAtSeconds: undefined, createdAtSeconds: undefined });
      observed.etcd.value.service.processAgeSeconds = undefined;
    });
    expect(drifts.filter(({ kind }) => kind === "restore-not-loaded")).to.have.lengthOf(4);
  });

  it("leaves them alone while its own data is in doubt [guard: drop-caches-of-lost-data]", () => {
    const { steps, drifts, blockers } = plan([600], { lastRevision: 10_000_000 });
    expect(blockers).not.to.deep.equal([]);
    expect([steps, drifts.filter(({ kind }) => kind === "restore-not-loaded")]).to.deep.equal([[], []]);
  });

  it("gets no advice on etcd's manifest until that doubt is resolved", () => {
    const forked = plan([600], { lastRevision: 10_000_000 });
    const [fork] = forked.blockers;
    const downgrade = { reason: "etcd-downgrade", where: "cp-0", message: "", nextStep: "capture" };
    const facts = { controlPlane: site.controlPlane, observations: [] };
    const { blockers } = reconcileRemedies({ ...forked, blockers: [downgrade, fork] }, facts);
    expect(blockers[0].nextStep).to.equal(`resolve ${fork.reason} first`);
  });
});
