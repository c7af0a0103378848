// Real kubeadm nodes that come back under other addresses: the stack says the new ones, and one up puts the nodes right.

import { expect } from "chai";
import { nodeSteps } from "../../../src/nodes/steps";
import { chooseCases, wholeOnly } from "../../matrix";
import { repairThrough } from "./killed-ups";
import { memberIds, projectWithCertificates } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

interface Night {
  readonly name: string;
  readonly nodes: 1 | 3;
  /** Of those hosts that move. */
  readonly moved: (hosts: readonly LabHost[]) => readonly LabHost[];
  /** Its members can find each other no more: they are rebuilt from the data of one. */
  readonly isRestored?: true;
  /** Its repair is killed before each effect, among which these have to be. */
  readonly killedBefore?: readonly string[];
}

const killedBefore = [...nodeSteps.renewCertificates.effects, ...nodeSteps.writeManifest.effects];

const nights: readonly Night[] = [
  { name: "one of three", nodes: 3, moved: ([, second]) => (second === undefined ? [] : [second]) },
  { name: "all three at once", nodes: 3, moved: (hosts) => hosts, isRestored: true },
  { name: "a single node", nodes: 1, moved: (hosts) => hosts },
  {
    name: "one of three, though killed before every effect",
    nodes: 3,
    moved: (hosts) => hosts.slice(1, 2),
    killedBefore,
  },
  { name: "a single node, though killed before every effect", nodes: 1, moved: (hosts) => hosts, killedBefore },
];

/** Far from those that a lab gives. */
const newAddress = ({ address }: LabHost) => address.replace(/\d+$/, (last) => String(Number(last) + 100));

const isLong = (night: Night) => night.isRestored === true || night.killedBefore !== undefined;
// Up to ten minutes each: an ordinary run rebuilds a cluster, and kills an up, elsewhere.
const chosenNights = [
  ...chooseCases(
    "changed addresses",
    nights.filter((night) => !isLong(night)),
    () => "one",
  ),
  ...wholeOnly("long nights of changed addresses", nights.filter(isLong)),
];

for (const nodes of [3, 1] as const) {
  const chosen = chosenNights.filter((night) => night.nodes === nodes);
  if (chosen.length === 0) continue;
  describe(`a changed address of ${nodes === 1 ? "a real kubeadm node" : "real kubeadm nodes"}`, function () {
    this.timeout(20 * 60_000);
    let lab: KubeadmLab;
    let project: Project;

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await openKubeadmLab({ nodes }));
    });
    after(() => lab?.close());
    afterEach(async () => {
      project?.remove();
      await lab.reset();
    });

    for (const { name, moved, isRestored, killedBefore } of chosen)
      it(`is put right, of ${name}`, async () => {
        project = await projectWithCertificates(lab);
        const members = await memberIds(lab);
        await lab.kubectl("create configmap kept --from-literal=a=b");

        const hosts = moved(lab.hosts);
        await project.succeed("readdress", "-s", "lab", ...hosts.map((host) => `${host.name}=${newAddress(host)}`));
        expect(expectExit(await project.up(), 3)).to.match(/nothing was touched.*address-not-changed/);
        for (const host of hosts) await lab.readdress(host, newAddress(host));
        const preview = await project.preview();
        expect(preview.output).to.match(/leads to https:\/\/[0-9.]+:6443, where no node is any more/);
        if (isRestored) {
          // What its etcd needs is known once its certificates are let in again.
          const refused = expectExit(await project.up(), 3);
          expect(refused).to.match(/look for each other at their former addresses[\s\S]*restore:/);
          // As the refusal has it: whoever holds most.
          const node = /kind: "survivor"\s+node: "(cp-\d)"/.exec(refused)?.[1];
          const restore = { name: "new-addresses", source: { kind: "survivor", node } };
          const key = "quorate:etcd.restore";
          await project.succeed("config", "set", "-s", "lab", "--path", key, JSON.stringify(restore));
        }
        expectExit(await repairThrough(lab, project, killedBefore), 0);

        await waitUntil("all nodes are ready", async () => {
          const ready = await lab.kubectl("get nodes --no-headers");
          return (ready.match(/ Ready /g) ?? []).length === nodes;
        });
        const wide = await lab.kubectl("get nodes -o wide --no-headers");
        for (const { address } of hosts) expect(wide).to.contain(` ${address} `);
        expect(await lab.kubectl("get configmap kept -o jsonpath='{.data.a}'")).to.equal("b");
        if (!isRestored) expect(await memberIds(lab)).to.deep.equal(members);
        expectExit(await project.preview("--expect-no-changes"), 0);
      });
  });
}
