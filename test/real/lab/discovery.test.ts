// Discovers etcd on real hosts with unusual layouts, while it runs and while it is down. layouts.test.ts repairs such clusters.

import { expect } from "chai";
import { findCauses } from "../../../src/causes";
import { controlPlaneOfNodes } from "../../../src/cli/options/nodes";
import { findFaults } from "../../../src/control-plane/doctor/findings";
import { findDisagreements } from "../../../src/etcd/disagreements";
import { isQueriedDirectly, resolveMember } from "../../../src/etcd/settings";
import { observeUndeclaredNodes } from "../../../src/runs/open/observer";
import { labOrSkip, openTimeoutMs } from "./lab";
import { unitOf } from "./layouts/installation";
import { parseLayout } from "./layouts/layout";
import { openLayoutLab } from "./layouts/layout-lab";

for (const choices of [
  "start=flags user=etcd certificates=two-cas tools=opt data=per-member wal=separate listen=own ports=other",
  "start=drop-in tools=link data=elsewhere",
  "start=config-file certificates=pki data=link auth=certificate",
])
  describe(`discovery of a layout (${choices})`, function () {
    this.timeout(openTimeoutMs);
    const layout = parseLayout(choices);
    let [lab, declared] = [];

    before(async function () {
      lab = labOrSkip(this, await openLayoutLab(layout));
    });
    after(() => lab?.close());

    /** The node names differ from the host names and from the names of the certificate files. */
    async function discover(wish) {
      const nodes = lab.hosts.map(({ name }, index) => `m${index}=root@${name}`);
      const seen = await observeUndeclaredNodes(controlPlaneOfNodes(nodes, [], lab.sshConfig), wish);
      expect(seen.etcd.kind, JSON.stringify(seen.etcd)).to.equal("seen");
      return seen;
    }

    it("declares the paths that etcd uses, and finds no fault", async () => {
      const { controlPlane, observations, etcd } = await discover({ withClues: true });
      declared = etcd.etcd;
      const found = findCauses(observations, findFaults(controlPlane, observations), controlPlane.manifestDirectory);
      expect(found.filter(({ severity }) => severity === "fault")).to.deep.equal([]);
      for (const [index, { node, etcd: observed, clues }] of observations.entries()) {
        const { data, wal, tools } = lab.memberOn(lab.hosts[index]);
        const member = resolveMember(controlPlane.etcd, node);
        expect(member).to.include({ dataDirectory: data, walDirectory: wal, owner: `${layout.user}:${layout.user}` });
        expect(member.client).to.deep.include({ command: [`${tools}/etcdctl`], declaredPrograms: [] });
        expect(isQueriedDirectly(controlPlane.etcd, node)).to.equal(true);
        expect(observed.value.settings.running).to.deep.equal(observed.value.settings.configured);
        expect(observed.value.definition.obstacle).to.equal(undefined);
        expect(findDisagreements(member, observed.value)).to.deep.equal([]);
        expect(clues.metrics.value.values.hasLeader).to.equal(true);
      }
    });

    it("declares the same with a wiped member", async () => {
      const [host] = lab.hosts;
      const { data, wal = "" } = lab.memberOn(host);
      await host.run(`systemctl stop ${unitOf(layout)} && rm -r ${data}/member ${wal}`);
      expect((await discover()).etcd.etcd).to.deep.equal(declared);
    });

    // Only a running etcd shows which certificate belongs to one of its users.
    if (layout.auth === "off")
      it("declares the same when every member is down", async () => {
        await Promise.all(lab.hosts.map((host) => host.run(`systemctl stop ${unitOf(layout)}`)));
        expect((await discover()).etcd.etcd).to.deep.equal(declared);
      });
  });
