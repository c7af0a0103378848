// An upgrade writes kubeadm's own value for every flag that its configuration does not name.

import { expect } from "chai";
import { mergeUpgrade } from "../../../../src/control-plane/plan/changes/upgrade-merge";
import { Site } from "./site";

/** kubeadm takes these from the node or from its configuration, or no longer writes them. */
const notConstant =
  /^--(name|data-dir|experimental-.*|initial-.*|.*advertise-.*|listen-(client|peer)-urls|.*kubeconfig|.*cidrs?|service-cluster-ip-range)$/;

describe("the merge of an upgrade", () => {
  it("brings back the site's value of every flag that kubeadm writes alike everywhere", () => {
    const lost = Object.values(new Site(1).controlPlane.nodes["cp-0"].staticPods).flatMap((live) =>
      live.spec.containers[0].command.slice(1).flatMap((word, index) => {
        const [flag] = word.split("=");
        const declared = structuredClone(live);
        declared.spec.containers[0].command[index + 1] = `${flag}=of-the-site`;
        const isBack = mergeUpgrade(live, declared).spec.containers[0].command.includes(`${flag}=of-the-site`);
        return isBack || notConstant.test(flag) ? [] : [word];
      }),
    );
    expect(lost).to.deep.equal([]);
  });
});
