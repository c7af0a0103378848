import { expect } from "chai";
import {
  checkEarlierManifest,
  declareEarlier,
  type EarlierManifest,
  planUndo,
} from "../../../src/control-plane/plan/undo";
import type { JsonObject } from "../../../src/core/json";
import type { ManifestContent } from "../../../src/nodes/observation";
import { controlPlane, etcdPod, file, nowSeconds, observed, pod, seen, service, unreachableNode } from "../../builders";
import { expectWording } from "../../wording";

const newer = pod("kube-scheduler", ["kube-scheduler", "--v=2"]);
const older = pod("kube-scheduler", ["kube-scheduler", "--v=4"]);
const writtenAtSeconds = nowSeconds - 3600;
const replaced = { node: "cp-0", pod: "kube-scheduler", writtenAtSeconds };
const asScheduler = { ...etcdPod(), metadata: { name: "kube-scheduler" } };
const declaring = (one?: JsonObject) => controlPlane(["cp-0"], one === undefined ? [] : [one]);
const text = "# by hand\n";

describe("checkEarlierManifest", () => {
  const refusals: readonly (readonly [string, ManifestContent, JsonObject, string])[] = [
    ["of an undeclared etcd", { kind: "pod", pod: asScheduler }, newer, "undo-etcd"],
    ["that would replace an etcd Pod", { kind: "pod", pod: older }, asScheduler, "undo-etcd"],
    ["of another Pod", { kind: "pod", pod: pod("kube-proxy") }, newer, "undo-unusable"],
    ["that is not YAML", { kind: "not-yaml", reason: "a tab" }, newer, "undo-unusable"],
    ["that the kubelet rejects", { kind: "not-a-pod", reason: "no", pod: older }, newer, "undo-unusable"],
    ["that is empty", { kind: "empty" }, newer, "undo-unusable"],
  ];
  for (const [what, content, declared, reason] of refusals) {
    it(`never restores a manifest ${what}`, () => {
      const result = checkEarlierManifest(replaced, content, text, declaring(declared));
      expect(result).to.include({ reason, where: "cp-0" });
      expectWording("message" in result ? result.message : undefined);
    });
  }

  it("restores a Pod with the same name, even if it is no longer declared", () => {
    for (const declared of [newer, undefined])
      expect(checkEarlierManifest(replaced, { kind: "pod", pod: older }, text, declaring(declared))).to.deep.equal({
        ...replaced,
        manifest: older,
        text,
      });
  });
});

describe("planUndo", () => {
  const names = ["cp-0", "cp-1"];
  const declared = controlPlane(names, [pod("kube-apiserver"), newer]);
  const manifest: EarlierManifest = { ...replaced, manifest: older, text };
  const plan = (node = observed("cp-0", [pod("kube-apiserver"), newer]), manifests = [manifest]) =>
    planUndo(declareEarlier(declared, manifests), [node], manifests);

  it("writes the old text in place of what the run wrote, waits for the pod, and does nothing else", () => {
    const { steps, blockers } = plan(
      observed("cp-0", [pod("kube-apiserver", ["broken"]), newer], {
        manifests: seen([file("kube-scheduler.yaml", newer), file("kube-scheduler.yaml.bak", newer)]),
        services: seen([service("kubelet", { state: "stopped" })]),
      }),
    );
    expect(steps.map(({ kind }) => kind)).to.deep.equal(["writeManifest", "waitForPod"]);
    expect(steps[0]).to.deep.include({ node: "cp-0", fileName: "kube-scheduler.yaml", manifest: older, text });
    expect(blockers).to.deep.equal([]);
  });

  it("does nothing if the node already runs the old manifest", () => {
    expect(plan(observed("cp-0", [older]))).to.deep.include({ steps: [], drifts: [], blockers: [] });
  });

  it("refuses the entire undo if one file has changed since the run, or is gone [guard: hold-unrelated-to-undo, undo-over-later-change]", () => {
    const late = file("kube-scheduler.yaml", pod("kube-scheduler", ["third"]), { modifiedAtSeconds: nowSeconds });
    for (const manifests of [[late], []]) {
      const other = { ...manifest, node: "cp-1" };
      const both = [manifest, other];
      const { steps, blockers } = planUndo(
        declareEarlier(declared, both),
        [observed("cp-0", [newer], { manifests: seen([...manifests]) }), observed("cp-1", [newer])],
        both,
      );
      expect(steps).to.deep.equal([]);
      expect(blockers.map(({ reason, where }) => [reason, where])).to.deep.equal([["undo-changed", "cp-0"]]);
      if (manifests.length > 0) expect(blockers[0]?.message).to.contain("2027-01-15T08:00:00Z");
      expectWording(blockers[0]?.message);
    }
  });

  it("ignores fractions of a second in the modification time", () => {
    const precise = file("kube-scheduler.yaml", newer, { modifiedAtSeconds: writtenAtSeconds + 0.75 });
    expect(plan(observed("cp-0", [newer], { manifests: seen([precise]) })).steps).to.have.length(2);
  });

  it("reports an unreachable node", () => {
    const { steps, blockers } = planUndo(declareEarlier(declared, [manifest]), [unreachableNode("cp-0")], [manifest]);
    expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["node-unreachable"]]);
  });
});
