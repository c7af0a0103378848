// A crash-looping kubelet must produce the same plan at every point of its restart cycle.

import { expect } from "chai";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import type { ObservedNode } from "../../../src/nodes/observation";
import { container, controlPlane, file, nowSeconds, observed, pod, seen, service } from "../../builders";
import { watchNodes } from "../../control-plane/converge/watched-nodes";
import { expectWording } from "../../wording";

const api = {
  ...pod("kube-apiserver"),
  spec: {
    containers: [
      {
        name: "kube-apiserver",
        image: "registry.k8s.io/kube-apiserver:v1.33.0",
        command: ["kube-apiserver"],
        readinessProbe: { periodSeconds: 1 },
      },
    ],
  },
};
const declaration = controlPlane(["cp-0"], [api]);
const lastError = 'E1217 "command failed" err="could not initialize cpu manager: configured policy differs"';
/** Length of one restart cycle: the kubelet exits after 2 s, and systemd waits for the rest. */
const periodSeconds = 12;

/** Returns the node `second` seconds after its kubelet started to crash-loop. */
function looping(second: number, since = 0): ObservedNode {
  const phase = second % periodSeconds;
  const restarts = 40 + Math.floor(second / periodSeconds);
  const timeSeconds = nowSeconds + second;
  const isUp = phase < 2;
  const kubelet = service("kubelet", { restarts, lastWords: lastError, state: isUp ? "running" : "starting" });
  const { startedAtSeconds: _started, ...down } = kubelet;
  // A running kubelet reports the container as not ready. Otherwise readiness is unknown.
  const own = container("cp-0", "kube-apiserver", isUp ? { ready: false } : {});
  return observed("cp-0", [api], {
    host: seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds }),
    services: seen([
      service("containerd", { startedAtSeconds: nowSeconds - since }),
      isUp ? { ...kubelet, startedAtSeconds: timeSeconds - phase } : down,
    ]),
    manifests: seen([file("kube-apiserver.yaml", api)]),
    containers: seen({ source: "simulator", skipped: [], containers: [own] }),
  });
}

describe("a crash-looping kubelet", () => {
  it("produces the same plan in every second of the cycle, with its last error", () => {
    const plans = Array.from({ length: periodSeconds }, (_, second) =>
      planControlPlane(declaration, [looping(second)]),
    );
    for (const plan of plans) expect(plan).to.deep.equal(plans[0]);
    const [drift] = plans[0]?.drifts ?? [];
    expect(drift).to.include({ kind: "service-not-running", state: "crash-looping" });
    expect(drift?.kind === "service-not-running" && drift.detail).to.contain("could not initialize cpu manager");
    expect(plans[0]?.steps.map(({ kind }) => kind)).to.deep.equal(["waitForService", "waitForPod"]);
    expect(plans[0]?.steps[1]).to.include({ isForecast: true });
  });

  it("fails up within a minute, with its last error", async () => {
    const { failures, applied, seconds } = await watchNodes(declaration, (_, nowMs) =>
      looping(Math.floor(nowMs / 1000)),
    );
    expect(applied).to.deep.equal([]);
    expect(failures).to.have.length(1);
    expect(failures[0]).to.match(/cp-0.*\b3 times/);
    expectWording(failures);
    expect(failures[0]).to.contain("could not initialize cpu manager");
    expect(seconds).to.be.lessThan(60);
  });

  it("counts as healthy after running for 30 s, regardless of earlier restarts", () => {
    const node = looping(0);
    const kubelet = service("kubelet", { restarts: 900, startedAtSeconds: nowSeconds - 30 });
    const containers = seen({
      source: "simulator" as const,
      skipped: [],
      containers: [container("cp-0", "kube-apiserver", { ready: true })],
    });
    const plan = planControlPlane(declaration, [
      { ...node, containers, services: seen([service("containerd"), kubelet]) },
    ]);
    expect([plan.drifts, plan.steps]).to.deep.equal([[], []]);
  });
});
