// The notes after a restore are about Kubernetes only if the cluster serves it.

import { expect } from "chai";
import { notesOf } from "../../../src/etcd/plan/findings";
import { resolveMembers } from "../../../src/etcd/settings";
import { Site } from "./follow-advice";
import { inputOf } from "./run-cluster";

describe("the notes after a restore", () => {
  function notesWith(has: { readonly apiServer: boolean; readonly kubeSystem: boolean }): string {
    const site = new Site("systemd", "3.4.23");
    site.inject("etcd-stopped", "cp-1", "cp-2");
    site.inject("etcd-data-wiped", "cp-1", "cp-2");
    site.declare({ restore: { name: "night", source: { kind: "survivor", node: "cp-0" } } });
    const { assessment } = site.up();
    const input = inputOf(site.world);
    const views = input.views.map((view) =>
      view.kind === "observed" && !has.apiServer ? { ...view, etcd: { ...view.etcd, writers: [] } } : view,
    );
    const quorum = { ...assessment.quorum, kubeSystem: has.kubeSystem ? { uid: "a" } : undefined };
    const planning = { input: { ...input, etcd: site.etcd, views }, settings: resolveMembers(site.etcd) };
    return JSON.stringify(notesOf({ ...planning, assessment: { ...assessment, quorum } }));
  }

  it("name no Kubernetes program for etcd alone", () => {
    expect(notesWith({ apiServer: false, kubeSystem: false }))
      .to.contain("etcd-revision-not-bumped")
      .and.not.to.match(/kubectl|kubelet/);
  });

  it("list the kubectl checks if a node has an API server, or the store has kube-system", () => {
    expect(notesWith({ apiServer: true, kubeSystem: false })).to.contain("kubectl get nodes");
    expect(notesWith({ apiServer: false, kubeSystem: true })).to.contain("kubectl get nodes");
  });
});
