// An upgrade writes kubeadm's own value for every flag that its configuration does not name.

import { expect } from "chai";
import { mergeUpgrade } from "../../../../src/control-plane/plan/changes/upgrade-merge";
import { misspeltScheduler } from "../../../simulator/worlds";
import { edited, newTags, removed, Site, upgraded, writesOf } from "./site";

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

describe("an outage after an upgrade that is not captured", () => {
  const [apiServer, scheduler] = ["kube-apiserver", "kube-scheduler"];
  const withNewFlag = (node: string, pod: string, after: string) => edited(node, pod, after, "--came-with-it=true");

  it("ends on the new version if a flag is rejected, and the other changes stay", async () => {
    const site = await Site.adopted(1);
    site.inject(upgraded("cp-0"), withNewFlag("cp-0", scheduler, "--leader-elect=true"));
    site.inject(misspeltScheduler("cp-0"));
    const { applied, failures, plan } = await site.up();
    expect([writesOf(applied), failures, plan.problems]).to.deep.equal([[`cp-0 ${scheduler}`], [], []]);
    expect(site.live("cp-0", scheduler)).to.contain(newTags.kubernetes).and.to.contain("--came-with-it");
  });

  it("ends with a peer's new manifest if the node has lost its own", async () => {
    const site = await Site.adopted();
    site.onEach(upgraded);
    site.onEach((node) => withNewFlag(node, apiServer, "--allow-privileged=true"));
    await site.up();
    const before = site.live("cp-0", apiServer).split(" ").sort();
    site.inject(removed("cp-0", apiServer));
    const { applied, failures } = await site.up();
    expect([writesOf(applied), failures]).to.deep.equal([[`cp-0 ${apiServer}`], []]);
    expect(site.live("cp-0", apiServer).split(" ").sort()).to.deep.equal(before);
  });
});
