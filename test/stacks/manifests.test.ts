// Tests `readStaticPods`, with which a program declares Pods from manifest files.

import { expect } from "chai";
import { packageRoot } from "../../src/core/package-root";
import { podFor, readStaticPods } from "../../stacks/library";

describe("readStaticPods", () => {
  it("fills in a node's values, and refuses a node that lacks one", () => {
    const { etcd = {} } = readStaticPods(`${packageRoot}/stacks/demo/manifests`);
    expect(JSON.stringify(podFor(etcd, { name: "a", values: { address: "192.0.2.1" } }))).to.contain("192.0.2.1:2380");
    expect(() => podFor(etcd, { name: "a", values: {} })).to.throw("node a has no value for {{address}}");
  });

  it("refuses a directory that is missing or has no manifest", () => {
    expect(() => readStaticPods(`${packageRoot}/missing`)).to.throw("not found");
    expect(() => readStaticPods(`${packageRoot}/bin`)).to.throw("has no <pod>.yaml");
  });
});
