// Repairs the stacked etcd of three real kubeadm nodes: lost member data, several faults on the first node, and a lost quorum.

import { expect } from "chai";
import type { RehearsalSummary } from "../../../src/reports/rehearsal";
import { chooseCases } from "../../matrix";
import { keysDigestOf, leadThrough, writeKeysThrough } from "./etcd-lab";
import { EtcdSampler } from "./etcd-sampler";
import { breakManifest, declareStackedEtcd, fetchSnapshot, kubeadmProject, type Loss, loseData } from "./kubeadm-etcd";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

interface Proof {
  readonly rehearsals: readonly RehearsalSummary[];
}

type Fault =
  | { readonly kind: "member"; readonly index: number; readonly loss: Loss }
  | { readonly kind: "first-node" }
  | { readonly kind: "frozen-kubelet" }
  | { readonly kind: "survivor" }
  | { readonly kind: "snapshot" };

const members = ([0, 1, 2] as const).flatMap((index) =>
  (["running", "restarted", "stopped"] as const).map((loss) => ({
    name: `replaces cp-${index}, whose data is gone (${loss})`,
    fault: { kind: "member", index, loss } as Fault,
  })),
);
const all: readonly { readonly name: string; readonly fault: Fault }[] = [
  ...members,
  {
    name: "restarts a kubelet that keeps the removed pod before it archives the data",
    fault: { kind: "frozen-kubelet" },
  },
  {
    name: "repairs the first node's manifest, data and kubelet at once, just as rehearsed, with no fork",
    fault: { kind: "first-node" },
  },
  { name: "recovers a lost quorum from a survivor once a restore is declared", fault: { kind: "survivor" } },
  { name: "recovers a lost quorum from a snapshot once a restore is declared", fault: { kind: "snapshot" } },
];

describe("stacked etcd of three real kubeadm nodes", function () {
  this.timeout(20 * 60_000);
  let lab: KubeadmLab;
  let project: Project;
  let isDirty = false;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3 }));
    project = await kubeadmProject(lab);
  });
  // Reset the lab if the previous case restored the cluster or failed.
  beforeEach(async () => {
    if (isDirty) {
      await lab.reset();
      project.remove();
      project = await kubeadmProject(lab);
    }
    isDirty = true;
    expectExit(await project.up(), 0);
    await writeKeysThrough(lab.etcdctl, host(0), 1000);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  const host = (index: number) => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const digest = (index: number) => keysDigestOf(lab.etcdctl, host(index));

  /** Expects one `up` to repair everything, every member to have all keys, and the next preview to be empty. */
  const expectRepair = async (before: string) => {
    const up = await project.up();
    expectExit(up, 0);
    for (const each of [0, 1, 2]) expect(up.output, up.output).to.match(new RegExp(`cp-${each} +.* voting`));
    expect(up.output, up.output).to.match(/etcd is healthy: 3 of 3 voters agree, leader [0-9a-f]+ \(cp-[012]\)/);
    for (const each of [0, 1, 2])
      await waitUntil(`cp-${each} holds every key`, async () => (await digest(each)) === before);
    await lab.waitHealthy();
    expectExit(await project.preview("--expect-no-changes"), 0);
    return up.output;
  };

  const replaceMember = async (index: number, loss: Loss) => {
    const before = await digest((index + 1) % 3);
    // The first member restarts with its old IDs. A newly elected leader would resend the whole log, which would leave nothing to
    // repair, so move the leadership first.
    await leadThrough(lab.etcdctl, lab.hosts, host((index + 1) % 3));
    await loseData(host(index), loss);
    const preview = await project.preview("--expect-no-changes");
    expectExit(preview, 7);
    expect(preview.output, preview.output).to.contain(`cp-${index}: etcd member cp-${index}`);
    expect(preview.output).to.match(/remove member [0-9a-f]+\b/);
    await expectRepair(before);
  };

  const replaceUnderFrozenKubelet = async () => {
    const before = await digest(1);
    await leadThrough(lab.etcdctl, lab.hosts, host(1));
    const since = (await host(0).run("date +%s")).trim();
    await host(0).run("pkill -STOP -x kubelet; pkill -KILL -x etcd; rm -r /var/lib/etcd/member/wal");
    await expectRepair(before);
    const stop = `journalctl -u kubelet _PID=1 --since @${since} -o short-unix -q | grep -m 1 Stopping | cut -d . -f 1`;
    const stoppedAt = Number(await host(0).run(stop));
    const archivedAt = Number(await host(0).run("stat -c %Y /var/lib/etcd-archive/* | sort -n | tail -n 1"));
    expect(stoppedAt).to.be.within(Number(since), archivedAt);
  };

  const repairFirstNode = async () => {
    const before = await digest(1);
    const ids = (await lab.etcdctl("member list", host(1))).split("\n").map((line) => line.split(",")[0] ?? "");
    const decimal = (hex: string) => BigInt(`0x${hex}`).toString();
    const survivors = (await lab.etcdctl("member list", host(1)))
      .split("\n")
      .filter((line) => !line.includes(" cp-0,"))
      .map((line) => decimal(line.split(",")[0] ?? ""));
    expect(ids).to.have.lengthOf(3);
    const sampler = new EtcdSampler(lab.hosts);
    try {
      await waitUntil(
        "all three were sampled",
        async () => new Set(sampler.samples.map((each) => each.host)).size === 3,
      );
      await host(0).run("systemctl stop kubelet");
      await breakManifest(host(0));
      await loseData(host(0), "stopped");
      const preview = await project.preview("--expect-no-changes");
      expectExit(preview, 7);
      expect(preview.output).to.contain("cp-0: etcd member cp-0");
      expect(preview.output).to.contain('"etcdddd" => "etcd"');
      const [rehearsal] = (JSON.parse(await project.succeed("rehearse", "--stack", project.stack, "--json")) as Proof)
        .rehearsals;
      expect(rehearsal?.kind).to.equal("proved");
      const repaired = await expectRepair(before);
      const isStep = /^ +cp-[012]: (keep etcd|(move|write) etcd\.yaml|start|save|remove|add|promote|create) /;
      const done = repaired.split("\n").filter((line) => isStep.test(line));
      expect(done, repaired).to.have.length(rehearsal?.steps.length ?? 0);
      for (const [index, { reason }] of (rehearsal?.steps ?? []).entries())
        expect(done[index]?.endsWith(`(${reason})`), `${done[index]}: ${reason}`).to.equal(true);
    } finally {
      sampler.stop();
    }
    const { samples, requests } = sampler;
    expect([...new Set(samples.map((each) => each.clusterId))], "cluster ids that were ever seen").to.have.lengthOf(1);
    for (const { host: seenOn, memberId, listed } of samples) {
      expect(listed, `what ${seenOn} listed`).to.include.members(survivors);
      expect(listed, `${seenOn} lists itself`).to.include(memberId);
    }
    process.stdout.write(`      ${requests} requests from outside, ${samples.length} responses, one cluster id\n`);
  };

  const expectRefused = async () => {
    const refused = await project.up();
    expect(refused.exitCode, refused.output).to.be.greaterThan(0);
    expect(refused.output, refused.output).to.match(/etcd\.restore/);
    return refused;
  };

  const rebuildFromSurvivor = async () => {
    const before = await digest(2);
    // Keep the kubelet stopped. Otherwise the first member could recover before the second is wiped.
    for (const index of [0, 1]) await loseData(host(index), "stopped");
    await expectRefused();
    expect(await digest(2)).to.equal(before);
    const restore = { name: "night-one", source: { kind: "survivor", node: "cp-2" } };
    declareStackedEtcd(project, lab, { restore });
    await expectRepair(before);
    await lab.kubectl("create configmap after-restore");
  };

  const rebuildFromSnapshot = async () => {
    const before = await digest(1);
    const source = await fetchSnapshot(lab, host(1), project.folder);
    for (const index of [0, 1, 2]) await loseData(host(index), "restarted");
    await expectRefused();
    declareStackedEtcd(project, lab, { restore: { name: "night-two", source } });
    await expectRepair(before);
    await lab.kubectl("create configmap after-restore");
  };

  const play = (fault: Fault): Promise<void> => {
    switch (fault.kind) {
      case "member":
        return replaceMember(fault.index, fault.loss);
      case "first-node":
        return repairFirstNode();
      case "frozen-kubelet":
        return replaceUnderFrozenKubelet();
      case "survivor":
        return rebuildFromSurvivor();
      case "snapshot":
        return rebuildFromSnapshot();
    }
  };

  for (const { name, fault } of chooseCases("stacked etcd of real kubeadm nodes", all, () => "one")) {
    it(name, async () => {
      await play(fault);
      isDirty = fault.kind === "survivor" || fault.kind === "snapshot";
    });
  }
});
