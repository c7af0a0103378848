// A project from `init`, cloned on another machine, under the Pulumi CLI.

import { expect } from "chai";
import { writeProject } from "../../../src/project/write-project";
import { packTarball, Workstation } from "../workstation";
import { needPulumi } from "./pulumi-cli";

describe("a cloned project under the Pulumi CLI", function () {
  this.timeout(10 * 60_000);
  let colleague: Workstation;

  before(function () {
    needPulumi(this);
    colleague = new Workstation();
    colleague.runOnline(`npm install -g ${packTarball(colleague.home)}`);
    writeProject(colleague.at("site"));
    colleague.declareBrokenCluster("site");
    colleague.commit("site");
    if (process.getuid?.() === 0)
      colleague.wrapper = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
  });
  after(() => colleague?.remove());

  for (const [index, setUp] of ["npm ci --offline", "npm install --offline", "quorate link"].entries())
    it(`repairs the cluster after ${setUp}, and the embedded engine continues from its state`, () => {
      const enter = `cd clone-${index} && export PULUMI_BACKEND_URL=file://$HOME/state-${index}`;
      colleague.run(`mkdir state-${index} && git clone -q site clone-${index} && ${enter} && ${setUp}`);
      const output = colleague.run(`${enter} && pulumi stack init prod && pulumi up --yes --skip-preview`);
      expect(output).to.contain("write /etc/kubernetes/manifests/kube-scheduler.yaml");
      const preview = colleague.run(`${enter} && quorate preview --expect-no-changes`);
      expect(preview).to.contain("All 3 nodes are in sync");
    });
});
