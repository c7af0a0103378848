// Real kubeadm nodes come back with new addresses. The stack declares the new addresses, and one `up` repairs the nodes.

import { expect } from "chai";
import { nodeSteps } from "../../../src/nodes/steps";
import { chooseCases, fullRunOnly } from "../../matrix";
import { repairThrough } from "./killed-ups";
import { memberIds, projectWithCertificates } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

interface Incident {
  readonly name: string;
  readonly nodes: 1 | 3;
  /** Selects the hosts that get a new address. */
  readonly moved: (hosts: readonly LabHost[]) => readonly LabHost[];
  /** The members can no longer reach each other, so the cluster is restored from one member's data. */
  readonly isRestored?: true;
  /** The repair is killed before each effect. The effects must include these. */
  readonly killedBefore?: readonly string[];
}

const killedBefore = [...nodeSteps.renewCertificates.effects, ...nodeSteps.writeManifest.effects];

const incidents: readonly Incident[] = [
  { name: "one of three", nodes: 3, moved: ([, second]) => (second === undefined ? [] : [second]) },
  { name: "all three at once", nodes: 3, moved: (hosts) => hosts, isRestored: true },
  { name: "a single node", nodes: 1, moved: (hosts) => hosts },
  {
    name: "one of three, even if killed before every effect",
    nodes: 3,
    moved: (hosts) => hosts.slice(1, 2),
    killedBefore,
  },
  { name: "a single node, even if killed before every effect", nodes: 1, moved: (hosts) => hosts, killedBefore },
];

/** Returns an address outside the range that the lab assigns. */
const newAddress = ({ address }: LabHost) => address.replace(/\d+$/, (last) => String(Number(last) + 100));

const isLong = (incident: Incident) => incident.isRestored === true || incident.killedBefore !== undefined;
// These take up to ten minutes each. In a default run, other files cover restores and killed runs.
const chosenIncidents = [
  ...chooseCases(
    "changed addresses",
    incidents.filter((incident) => !isLong(incident)),
    () => "one",
  ),
  ...fullRunOnly("slow address changes", incidents.filter(isLong)),
];

for (const nodes of [3, 1] as const) {
  const chosen = chosenIncidents.filter((incident) => incident.nodes === nodes);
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
      it(`is repaired for ${name}`, async () => {
        project = await projectWithCertificates(lab);
        const members = await memberIds(lab);
        await lab.kubectl("create configmap kept --from-literal=a=b");

        const hosts = moved(lab.hosts);
        await project.succeed("readdress", "-s", "lab", ...hosts.map((host) => `${host.name}=${newAddress(host)}`));
        expect(expectExit(await project.up(), 3)).to.match(/nothing was changed.*address-not-changed/);
        for (const host of hosts) await lab.readdress(host, newAddress(host));
        const preview = await project.preview();
        expect(preview.output).to.match(/points to https:\/\/[0-9.]+:6443, a node's old address/);
        if (isRestored) {
          // etcd cannot be assessed until its certificates are valid again, so only `up` reports this.
          const refused = expectExit(await project.up(), 3);
          expect(refused).to.match(/each other's old addresses[\s\S]*restore:/);
          // Use the survivor that the refusal suggests, which has the newest data.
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
