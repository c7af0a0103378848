// A renewal restarts the static pods that use a renewed file through a mount, although the stack does not declare them.

import { expect } from "chai";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { memoryWorld } from "../../../src/simulator";
import { planOf, runUp } from "../../../src/simulator/rehearsal/subject";
import { expireCertificates } from "../../../src/simulator/renewal";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { adminConf, mountingPod, restartsOf, withPods } from "./mounting-pods";

const names = ["cp-0", "cp-1", "cp-2"];
const subject = { controlPlane: controlPlaneSchema.parse({ ...etcdDeclaration(), certificates: {} }), lastRevision: 1 };
const restarted = [
  mountingPod("kube-vip", adminConf),
  mountingPod("by-sub-path", "/etc/kubernetes/", {
    volumeMounts: [{ name: "v", mountPath: "/c", subPath: "admin.conf" }],
  }),
  mountingPod("by-flag", "/etc/kubernetes", { args: ["--kubeconfig=/mnt/admin.conf"] }),
  mountingPod("by-variable", "/etc/kubernetes", { env: [{ name: "KUBECONFIG", value: "/mnt/admin.conf" }] }),
];
const spared = [
  mountingPod("parent", "/etc/kubernetes"),
  mountingPod("other-file", "/etc/kubernetes", { args: ["--kubeconfig=/mnt/scheduler.conf"] }),
];

describe("renewing admin.conf", function () {
  this.timeout(60_000);

  it("restarts each pod that mounts or names it once, one node at a time, and no other", async () => {
    const pods = [...restarted, ...spared];
    const world = names.reduce(
      (next, node) => expireCertificates(next, node, adminConf),
      withPods(kubeadmWorld(), pods),
    );
    const holder = memoryWorld(world);
    const running: number[] = [];
    const isRunning = ({ name, state }) => name === "kube-vip" && state === "running";
    const { result, violations } = await runUp(subject, holder, {
      onEvent: ({ kind }) => {
        if (kind === "step-started")
          running.push(
            Object.values(holder.read().nodes).flatMap(({ containers }) => containers.filter(isRunning)).length,
          );
      },
    });
    expect([...violations, ...result.failures]).to.deep.equal([]);
    expect(isSettled(result.plan)).to.equal(true);
    expect(running).to.deep.equal([3, 3, 3]);
    for (const { metadata } of restarted)
      expect(restartsOf(holder.read(), metadata.name), metadata.name).to.deep.equal([1, 1, 1]);
    for (const { metadata } of spared)
      expect(restartsOf(holder.read(), metadata.name), metadata.name).to.deep.equal([0, 0, 0]);
  });

  it("does not stop a pod that the kubelet would not start again", () => {
    const once = mountingPod("once", adminConf, {}, { restartPolicy: "OnFailure" });
    const [step] = planOf(subject, expireCertificates(withPods(kubeadmWorld(), [once]), "cp-0", adminConf)).steps;
    expect(step.restarted.programs).not.to.include("once");
  });
});
