// Tests that a write of etcd's settings does not bring back the membership from the time of the capture.

import { expect } from "chai";
import { etcdFileContent } from "../../../src/control-plane/plan/files/etcd-file-content";
import { seen } from "../../../src/nodes/observation";
import { declare } from "../../etcd/plan/builders";

const both = "cp-0=https://cp-0.lab:2380,cp-1=https://cp-1.lab:2380";
const captured = "A=1\nETCD_INITIAL_CLUSTER=old=https://old:2380\nETCD_INITIAL_CLUSTER_STATE=new\n";

function contentOf(text: string, definition: object = {}, path = "/etc/etcd.env"): string {
  const observed = { kind: "observed", node: "cp-0", etcd: seen({ definition }) };
  return etcdFileContent({ etcd: declare(2), nodes: {} } as never, [observed as never], "cp-0", path, text);
}

describe("the content of etcd's settings file", () => {
  it("keeps the live membership", () => {
    const live = { initialCluster: [{ name: "a", peerUrl: "https://a:2380" }], initialClusterState: "existing" };
    expect(contentOf(captured, live)).to.equal(captured.replaceAll("old", "a").replace("new", "existing"));
  });

  it("can only join if the live settings are lost", () => {
    for (const [declared = "", written] of [
      [captured, `A=1\nETCD_INITIAL_CLUSTER=${both}\nETCD_INITIAL_CLUSTER_STATE=existing\n`],
      ["initial-cluster: 'a=http://a:1'\n", `initial-cluster-state: existing\ninitial-cluster: '${both}'\n`],
      [
        "etcd --initial-cluster a=http://a:1 \\\n",
        `etcd --initial-cluster-state=existing --initial-cluster ${both} \\\n`,
      ],
      ["ETCD_FORCE_NEW_CLUSTER=true\n", "ETCD_FORCE_NEW_CLUSTER=false\n"],
    ])
      expect(contentOf(declared)).to.equal(written);
  });

  it("leaves comments, variables and the files of other services alone", () => {
    const text = "# ETCD_INITIAL_CLUSTER=a\netcd --initial-cluster=a=$URL --initial-cluster-state=$STATE\n";
    expect(contentOf(text)).to.equal(text);
    expect(contentOf(captured, {}, "/etc/etcd-events.env")).to.equal(captured);
  });
});
