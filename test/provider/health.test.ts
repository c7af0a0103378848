import { expect } from "chai";
import { etcdDeclaration, kubeadmDeclaration } from "../simulator/worlds";
import { expectWording } from "../wording";
import { onAllNodes, openCluster, wiped } from "./pulumi-calls";

const bare = kubeadmDeclaration(3);
const withEtcd = etcdDeclaration();

describe("the health of a control plane under Pulumi", () => {
  let cluster: Awaited<ReturnType<typeof openCluster>>;
  const adopt = async (program: object) => {
    cluster = await openCluster(program);
    expect(await cluster.pulumi.up()).to.deep.equal([]);
    cluster.pulumi.takeLog();
    return cluster;
  };
  afterEach(() => cluster.close());

  it("is no difference, and changes no output, while the cluster works", async () => {
    const { pulumi, inject } = await adopt(withEtcd);
    const { outputs } = pulumi;
    await inject();
    expect(await pulumi.refresh()).to.deep.equal({ paths: [], reasons: [] });
    expect(pulumi.outputs).to.deep.equal(outputs);
  });

  const image = bare.nodes["cp-1"].staticPods["kube-scheduler"].spec.containers[0].image;
  for (const [outage, faults] of Object.entries({
    "all nodes off": onAllNodes({ kind: "power-lost" }),
    "a lost quorum": [...wiped("cp-1"), ...wiped("cp-2")],
    "a failing pod": [
      { kind: "image-missing", node: "cp-1", image },
      { kind: "reader-restarted", node: "cp-1", reader: "kube-scheduler" },
    ],
    "a stopped kubelet": [{ kind: "service-stopped", node: "cp-1", service: "kubelet" }],
  })) {
    it(`is a difference in every refresh with ${outage}`, async () => {
      const { pulumi, inject } = await adopt(withEtcd);
      await inject(...faults);
      expect((await pulumi.refresh()).paths).not.to.be.empty;
      const { paths, reasons } = await pulumi.refresh();
      expect(paths).to.deep.equal(["problems"]);
      expect(pulumi.outputs.problems).to.deep.equal(reasons);
      expectWording(reasons);
    });
  }

  it("is no difference once the nodes are back", async () => {
    const { pulumi, inject } = await adopt(withEtcd);
    await inject(...onAllNodes({ kind: "power-lost" }));
    await pulumi.refresh();
    await inject(...onAllNodes({ kind: "power-back" }));
    expect(await pulumi.refresh()).to.deep.equal({ paths: [], reasons: [] });
    expect(pulumi.outputs).not.to.have.property("problems");
  });
});
