// Tests the plan for members that run on deleted files.

import { expect } from "chai";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { severalDown } from "../../consents";
import {
  change,
  data,
  declare,
  wiped as emptied,
  fields,
  healthyViews,
  leaderless,
  membership,
  nodeNames,
  nowSeconds,
  planInput,
  service,
  stopped,
  wipedRunning,
} from "./builders";

const onCopy = (etcd) => ({ ...etcd, data: { ...etcd.data, isDeletedUnderProcess: true } });

describe("members that run on deleted files", () => {
  const names = nodeNames(3);
  const wiped = (count: number) =>
    names
      .slice(0, count)
      .reduce((views, node) => change(views, node, wipedRunning), healthyViews(membership(names), names));

  it("get no step and no consent to ask for if they are all", () => {
    const { steps, blockers } = planEtcd(planInput(declare(3), wiped(3)));
    expect([steps, blockers.map(({ reason, risks }) => [reason, risks])]).to.deep.equal([
      [],
      [["etcd-quorum-would-be-lost", undefined]],
    ]);
  });

  it("have a copy of their files quarantined before they stop, so that it is never started", () => {
    const { steps } = planEtcd(planInput(declare(3), change(wiped(0), "cp-2", onCopy)));
    const own = steps.filter(({ node }) => node === "cp-2").map(({ kind }) => kind);
    expect(own.slice(0, 2)).to.deep.equal(["etcdQuarantineData", "etcdStopMember"]);
  });

  const withConsent = (views) => planEtcd(planInput(declare(3), views, { consents: severalDown() }));

  it("hand over the leadership before another member is replaced from a copy", () => {
    const { steps } = withConsent(change(change(wiped(0), "cp-0", onCopy), "cp-1", onCopy));
    const kinds = steps.map(({ kind }) => kind).filter((kind) => ["etcdMoveLeader", "etcdAddMember"].includes(kind));
    expect(kinds[0]).to.equal("etcdMoveLeader");
  });

  it("get the rescue lines also with consent, and without a quorum", () => {
    const withoutQuorum = change(change(change(wiped(1), "cp-0", leaderless), "cp-1", emptied), "cp-2", emptied);
    for (const views of [change(wiped(2), "cp-2", emptied), withoutQuorum])
      expect(`${withConsent(views).blockers[0]?.nextStep}`).to.contain("kill -STOP");
  });

  it("are refused as emptied if the directory has the older cluster's data, as after a late mount", () => {
    const [name] = names;
    const late = change(
      healthyViews(membership([name], { revision: 200 }), [name]),
      name,
      fields({ kubeSystem: { uid: "bbbbbbbb-1111-2222-3333-444444444444", createdAtSeconds: nowSeconds - 600 } }),
      service({ hasProcess: false, state: "starting" }),
      fields({ settings: { configured: { name, dataDirectory: "/var/lib/etcd" } } }),
      data({ writtenAtSeconds: nowSeconds - 900, createdAtSeconds: nowSeconds - 9e6 }),
    );
    const unrecorded = { backups: [], isOfStack: true };
    const recorded = {
      ...unrecorded,
      lastClusterId: membership([name]).clusterId,
      lastKubeSystem: "aaaaaaaa-1111-2222-3333-444444444444",
    };
    const volumeMounts = [{ name: "data", mountPath: "/var/lib/etcd" }];
    const containers = [
      { name: "etcd", image: "etcd:3.5.21", command: ["etcd", "--data-dir=/var/lib/etcd"], volumeMounts },
    ];
    const volumes = [{ name: "data", hostPath: { path: "/var/lib/etcd" } }];
    const pods = {
      [name]: { apiVersion: "v1", kind: "Pod", metadata: { name: "etcd" }, spec: { containers, volumes } },
    };
    for (const history of [unrecorded, recorded]) {
      const { blockers } = planEtcd(planInput(declare(1, "static-pod"), change(late, name, onCopy), { history, pods }));
      expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-forked"]);
      expect(`${blockers[0].nextStep}`).to.contain("/var/lib/etcd");
    }
  });

  it("get the rescue lines without Kubernetes too, whatever the age and the marks of the copy", () => {
    const [name] = names;
    const cluster = membership([name]);
    const recorded = { lastClusterId: cluster.clusterId, lastCreatedBySeconds: nowSeconds - 9e6, lastMarks: [77] };
    const history = { backups: [], isOfStack: true, lastRevision: 900, ...recorded };
    for (const copy of [{ directoryMarks: [78] }, { isLogPurged: true, directoryCreatedAtSeconds: nowSeconds - 100 }]) {
      const views = change(healthyViews(cluster, [name]), name, fields({ kubeSystem: {} }), data(copy), onCopy);
      expect(`${planEtcd(planInput(declare(1), views, { history })).blockers[0]?.nextStep}`).to.contain("kill -STOP");
    }
  });

  it("are not healthy, and not restarted, while no process has the directory's files open [guard: trust-member-on-other-files]", () => {
    const views = change(wiped(0), "cp-2", service({ hasProcess: false, state: "starting" }));
    for (const definitionDrifts of [{}, { "cp-2": "its manifest differs" }]) {
      const { steps, assessment } = planEtcd(planInput(declare(3, "static-pod"), views, { definitionDrifts }));
      expect(assessment.members.map(({ state }) => state)).to.deep.equal(["voting", "voting", "starting"]);
      expect(steps.map(({ kind }) => kind)).to.deep.equal(["etcdWaitForMember"]);
    }
  });

  it("keep their vote if their manifest mounts no data directory, so that the drift is repaired", () => {
    const configured = { dataDirectory: "/var/lib/etcd", unresolved: ["data-dir"] };
    const unmounted = [service({ hasProcess: false, state: "starting" }), fields({ settings: { configured } })];
    const { assessment } = planEtcd(planInput(declare(3, "static-pod"), change(wiped(0), "cp-2", ...unmounted)));
    expect(assessment.members[2].state).to.equal("voting");
  });

  const withLastRetired = (views) => {
    const { members, ...etcd } = declare(3);
    const { "cp-2": last, ...kept } = members;
    const declared = { ...etcd, members: kept, retired: { "cp-2": { ...last, access: { kind: "local" } } } };
    const retirement = { views: views.slice(2), withWriterManifest: [] };
    return planEtcd({ ...planInput(declared, views.slice(0, 2)), retirement });
  };

  it("get a snapshot from a retired voter that has its files", () => {
    const { steps } = withLastRetired(wiped(2));
    expect(steps.map(({ kind, node }) => `${kind} ${node}`)).to.deep.equal(["etcdSaveSnapshot cp-2"]);
  });

  it("get the rescue lines first if the only member with files is stopped, retired or not", () => {
    const views = change(wiped(2), "cp-2", stopped);
    for (const { steps, blockers } of [planEtcd(planInput(declare(3), views)), withLastRetired(views)]) {
      expect(steps).to.deep.equal([]);
      expect(`${blockers[0]?.nextStep}`).to.contain("kill -STOP");
    }
  });
});
