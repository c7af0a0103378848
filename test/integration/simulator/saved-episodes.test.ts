// The saved episodes pass, and each fails with the defect that it was saved for.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import { expect } from "chai";
import { converge } from "../../../src/control-plane/converge/round";
import { playEpisode } from "../../../src/simulator/episode/play";
import { episodeSchema } from "../../../src/simulator/episode/script";
import { describeEpisode } from "../../../src/simulator/episode/summary";
import { parseScenario } from "../../../src/simulator/scenario";
import { restoreDefects } from "../../simulator/episode/restore-defects";

function saved(name: string) {
  const file = join(__dirname, `../../scenarios/episodes/${name}.yaml`);
  return parseScenario(readFileSync(file, "utf8"), file, episodeSchema);
}

describe("a saved episode", () => {
  afterEach(() => mock.restoreAll());

  for (const { title, checker, scenario, putBack } of restoreDefects)
    it(`ends healthy, unless a restore ${title} (${checker})`, async () => {
      const episode = saved(scenario);
      const played = await playEpisode(episode);
      expect([played.violations, played.isHealthy], describeEpisode(played).join("\n")).to.deep.equal([[], true]);
      putBack();
      const broken = await playEpisode(episode);
      const checkers = broken.violations.map((violation) => violation.checker);
      expect(checkers, describeEpisode(broken).join("\n")).to.include(checker);
    });

  it("moves the leadership only to a member that reaches every follower [guard: move-leader-out-of-reach]", async () => {
    const played = await playEpisode(saved("follower-behind-the-leader"));
    expect([played.violations, played.isHealthy], describeEpisode(played).join("\n")).to.deep.equal([[], true]);
    expect(describeEpisode(played).join("\n")).to.contain("up refused (etcd-member-isolated)");
  });

  for (const [what, hide] of Object.entries({
    "their probe fails": ({ node }) => ({ kind: "unreachable", node, reason: "timed out" }),
    "neither metrics nor a log is found": (seen) => ({ ...seen, clues: { metrics: { kind: "seen", value: {} } } }),
  }))
    it(`keeps the leader if the followers' links are unknown because ${what} [guard: move-leader-over-unseen-links]`, async () => {
      const played = await playEpisode(saved("follower-behind-the-leader"), {
        converge: ({ nodes, ...options }) => {
          const observe = async (node, wish) => {
            const seen = await nodes.observe(node, wish);
            return wish?.withClues && seen.kind === "observed" ? hide(seen) : seen;
          };
          return converge({ ...options, nodes: { ...nodes, observe } });
        },
      });
      const story = describeEpisode(played).join("\n");
      expect(story).to.contain("up refused (etcd-unknown): the leader is left unchanged");
      expect(story).not.to.match(/etcdMoveLeader on [\w-]+$/m);
    });

  it("has two serving clusters if old IDs leave out partitioned machines (one-cluster-serves)", async () => {
    restoreDefects[3].putBack();
    const { violations } = await playEpisode(saved("ids-of-an-earlier-outage"));
    expect(violations.map(({ checker }) => checker)).to.include("one-cluster-serves");
  });

  it("fails if a refusal advises the command that it has refused (no-loop)", async () => {
    const { violations } = await playEpisode(saved("two-members-with-unreadable-files"), {
      converge: async (options) => {
        const result = await converge(options);
        const blockers = result.plan.blockers.map((blocker) => ({
          ...blocker,
          nextActions: [{ kind: "up" as const }],
        }));
        return { ...result, plan: { ...result.plan, blockers } };
      },
    });
    expect(violations.map(({ checker }) => checker)).to.deep.equal(["no-loop"]);
  });
});
