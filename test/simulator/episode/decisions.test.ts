// Episodes in which the nodes have newer data than the stack knows of. The simulated operator must end with that data.

import { expect } from "chai";
import { stopEverything } from "../../../src/simulator/episode/draw/decisions";
import { fault, settles } from "../../../src/simulator/episode/draw/kubeadm";
import { type PlayedEpisode, playEpisode } from "../../../src/simulator/episode/play";
import { type EpisodeEvent, episodeSchema } from "../../../src/simulator/episode/script";
import { describeEpisode } from "../../../src/simulator/episode/summary";

const node = "cp-0";

async function recover(nodes: number, events: readonly EpisodeEvent[]): Promise<PlayedEpisode> {
  const site = { topology: { kind: "kubeadm", nodes, declaresEtcd: true }, files: true, backups: true };
  const played = await playEpisode(episodeSchema.parse({ version: 1, name: "a", title: "A", ...site, events }));
  expect([played.violations, played.isHealthy], describeEpisode(played).join("\n")).to.deep.equal([[], true]);
  return played;
}

describe("an episode with an outdated stack", () => {
  it("adopts a stopped cluster that another operator has restored [guard: advise-roll-back-over-restored-data]", async () => {
    const { reasons } = await recover(1, [
      { kind: "backup" },
      { kind: "restore", rollBack: true },
      { kind: "clients-write", revisions: 20 },
      { kind: "state-outdated" },
      ...stopEverything(node),
    ]);
    expect([...reasons]).to.include("etcd-forked");
  });

  const outages = { votes: stopEverything(node).slice(0, 1), "is stopped": stopEverything(node) };
  for (const [state, outage] of Object.entries(outages))
    it(`starts the kubelet without a pause if a member's data was moved away, and it ${state}`, async () => {
      const move = fault({ kind: "owner-moved-data", node, to: "/data/etcd", removesOld: true });
      const { steps } = await recover(3, [move, settles, ...outage]);
      expect([...steps])
        .to.include("startService")
        .and.not.include("etcdPauseMember");
    });
});
