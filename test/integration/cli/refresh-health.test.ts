import { expect } from "chai";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { kubeadmDeclaration } from "../../simulator/worlds";

describe("`quorate refresh --preview-only --expect-no-changes`", function () {
  this.timeout(120_000);

  it("fails while a pod is failing, also after a refresh has recorded that", async () => {
    const { project, inject } = createSimulatedControlPlane("prod");
    const refresh = (...args: string[]) => project.run("refresh", "--stack", "prod", ...args);
    try {
      await project.initStack("prod");
      expectExit(await project.up(), 0);
      const { image } = kubeadmDeclaration(3).nodes["cp-1"].staticPods["kube-scheduler"].spec.containers[0];
      await inject(
        { kind: "image-missing", node: "cp-1", image },
        { kind: "reader-restarted", node: "cp-1", reader: "kube-scheduler" },
      );
      await refresh("--yes", "--skip-preview");
      expect(expectExit(await refresh("--preview-only", "--expect-no-changes"), 7)).to.contain("kube-scheduler");
    } finally {
      project.remove();
    }
  });
});
