// Makes the outages of causes/ on a real kubeadm node that `init` has adopted. One `up` must end each of them.

import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { acceptWords } from "../../printed-ids";
import { skip } from "../../skip";
import { AdoptedCluster } from "./adopted-cluster";
import { fail, faultsOn, matchesCause } from "./causes/doctor";
import { etcdOutages } from "./causes/etcd-outages";
import { singles } from "./causes/faults";
import { nodeOutages } from "./causes/node-outages";
import { notRepaired } from "./causes/not-repaired";
import { requestOutages } from "./causes/request-outages";
import { runScript } from "./causes/run-script";
import { settingOutages } from "./causes/setting-outages";
import { stateOf, trace } from "./causes/trace";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { logCommand } from "./project";

const all = [
  ...singles.map((fault) => ({ ...fault, make: `set +e\n${fault.make}` })),
  ...nodeOutages,
  ...settingOutages,
  ...requestOutages,
  ...etcdOutages,
];
const left = Object.values(notRepaired).flat();
const repaired = all.filter(({ name }) => !left.includes(name));

function outageCalled(words: string) {
  const exact = repaired.filter(({ name }) => name === words.trim());
  const found = exact.length > 0 ? exact : repaired.filter(({ name }) => name.endsWith(words.trim()));
  expect(found, `outages called "${words}"`).to.have.length(1);
  return found[0];
}

/** The outages of a case are made at once. */
const cases =
  process.env.QUORATE_TEST_OUTAGES?.split(";").map((group) => group.split("+").map(outageCalled)) ??
  chooseCases("outages that up ends", repaired, () => "").map((outage) => [outage]);

describe("up on an adopted kubeadm node", function () {
  this.timeout(12 * 60_000);
  let lab: KubeadmLab;
  let cluster: AdoptedCluster | undefined;
  let isBroken = false;

  before(async function () {
    this.timeout(openTimeoutMs);
    expect(all.map(({ name }) => name)).to.include.members(left);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
  });
  after(async () => {
    cluster?.remove();
    await lab?.close();
  });

  // A case continues on the node that the previous case has repaired.
  for (const outages of cases)
    it(`ends ${outages.map(({ name }) => name).join(" + ")}`, async function () {
      for (const { onlyOn = lab.release } of outages)
        if (onlyOn !== lab.release) skip(this, `only on Kubernetes ${onlyOn}`);
      logCommand(`# ${this.test?.title}\n`);
      const [host] = lab.hosts;
      const preparations = outages.flatMap(({ prepare }) => prepare ?? []);
      if (isBroken) await lab.reset();
      if (isBroken || preparations.length > 0) {
        cluster?.remove();
        cluster = undefined;
      }
      isBroken = true;
      for (const script of preparations) await runScript(host, script);
      cluster ??= await AdoptedCluster.of(lab);

      const made: ((typeof all)[number] & { isIn: Awaited<ReturnType<typeof trace>> })[] = [];
      for (const outage of outages)
        made.push({ ...outage, isIn: await trace(host, () => runScript(host, outage.make)) });
      const broken = await stateOf(host);
      if (outages.some(({ isRebooted }) => isRebooted)) {
        await host.powerOff();
        await host.powerOn();
      }
      let hidden = made;
      const haveBegun = async () => {
        const found = await faultsOn(lab);
        hidden = hidden.filter((outage) => !found.some((finding) => matchesCause(outage, finding)));
        return (hidden.length < made.length && hidden.every(({ isIn }) => isIn(broken))) || fail(found);
      };
      await waitUntil("doctor names a cause, and the node has the others", haveBegun, {
        deadlineMs: 120_000,
        everyMs: 2000,
      });
      for (const { name } of hidden) logCommand(`# not named by doctor: ${name}\n`);

      const kept = outages.flatMap(({ keeps }) => keeps ?? []);
      const output = await cluster.expect(kept.length > 0 ? 3 : 0, "up", "--yes");
      await cluster.expectWorking();
      expect(await faultsOn(lab)).to.deep.equal([]);
      for (const setting of kept) {
        expect(output).to.include(`(${setting}): the change may be deliberate`).and.include("No fault remains");
        await cluster.expect(0, "up", "--yes", ...acceptWords(output));
      }
      const state = await stateOf(host);
      expect(
        hidden.filter(({ isIn }) => isIn(state)).map(({ name }) => name),
        "outages that remain",
      ).to.deep.equal([]);
      isBroken = false;
    });
});
