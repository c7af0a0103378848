// Random episodes: an operator who follows the next steps causes no harm and reaches no dead end, and every past defect is detected.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import { expect } from "chai";
import { stringify } from "yaml";
import { findDrills, openDrills } from "../../../../src/simulator/drill";
import { drawEpisode, type EpisodeExploration, exploreEpisodes } from "../../../../src/simulator/episode/explore";
import { type EpisodeParts, type PlayedEpisode, playEpisode } from "../../../../src/simulator/episode/play";
import { episodeSchema } from "../../../../src/simulator/episode/script";
import { describeEpisode, describeEpisodes } from "../../../../src/simulator/episode/summary";
import { parseScenario } from "../../../../src/simulator/scenario";
import { testSeed } from "../../../matrix";
import * as defects from "../../../simulator/episode/old-defects";
import { restoreDefects } from "../../../simulator/episode/restore-defects";
import { expectError, expectErrorWording } from "../../../wording";

/** The options of `quorate rehearse --runs 500`. */
const defaults = { seed: "quorate", runs: 500 };

const oldDefects: readonly (readonly [string, string, EpisodeParts])[] = [
  ["downgrades an upgraded cluster", "no-harm", defects.downgrades],
  ["starts a kubelet before etcd is paused", "no-harm", defects.startsEmptyEtcd],
  ["restarts two members at once", "quorum-kept", defects.restartsTwoMembers],
  ["discards a restored cluster for the old one", "newest-data", defects.forgetsClusterId],
  ["starts damaged members instead of restoring", "no-dead-end", defects.trustsStoppedMembers],
  ["counts the declared members as the voters", "no-dead-end", defects.countsDeclaredVoters],
  ["trusts a learner that reports its old leader", "no-dead-end", defects.believesLearner],
  ["replaces a CA under a running member", "ca-kept-while-running", defects.replacesFilesFirst],
  ["replaces files although a node is unreachable", "files-replaced-on-all", defects.replacesFilesFirst],
  ["has no command that restores a lost key", "no-dead-end", defects.cannotRestoreOneFile],
  ["advises a rollback for a lost key", "newest-data", defects.rollsBackForOneFile],
  ["backs up an emptied cluster", "good-backup-kept", defects.backsUpEmptiedCluster],
  ["starts etcd on an old copy of its data", "data-in-use", defects.startsOnOldCopy],
  ["writes a rejected file under the last API server", "api-server-kept", defects.retriesUnderLastApiServer],
];

describe("random episodes", function () {
  this.timeout(900_000);
  let found: EpisodeExploration;

  before(async () => {
    found = await exploreEpisodes(defaults);
  });

  it("end with no harm and no dead end", () => {
    expect(found.failures.length, describeEpisodes(found).join("\n")).to.equal(0);
    expect(found.healthy).to.be.above(0.9 * defaults.runs);
  });

  it("also pass with the commit's seed", async () => {
    const fresh = await exploreEpisodes({ seed: testSeed, runs: 60 });
    expect(fresh.failures.length, describeEpisodes(fresh).join("\n")).to.equal(0);
  });

  it("are the same for the same seed, and differ for another", () => {
    expect(drawEpisode("one", 7)).to.deep.equal(drawEpisode("one", 7));
    expect(drawEpisode("one", 7).events).not.to.deep.equal(drawEpisode("two", 7).events);
  });

  it("reach every kind of step in at least 1% of runs", () => {
    const { coverage } = found;
    const rare = [...coverage.steps].filter(([, runs]) => runs < defaults.runs / 100).map(([kind]) => kind);
    expect([...coverage.neverReached().steps, ...rare]).to.deep.equal([]);
  });

  for (const [title, checker, parts] of oldDefects)
    it(`catch a planner that ${title} (${checker})`, async () => {
      const breaks = ({ violations }: PlayedEpisode) => violations.some((violation) => violation.checker === checker);
      const { failures } = await exploreEpisodes({ ...defaults, parts, until: breaks });
      expect(failures.map(({ played }) => breaks(played))).to.include(true);
    });

  for (const { title, checker, putBack } of restoreDefects)
    it(`catch a restore that ${title} (${checker})`, async () => {
      const breaks = ({ violations }: PlayedEpisode) => violations.some((violation) => violation.checker === checker);
      putBack();
      const { failures } = await exploreEpisodes({ ...defaults, until: breaks }).finally(() => mock.restoreAll());
      expect(failures.map(({ played }) => breaks(played))).to.include(true);
    });

  it("shrink a failing episode to a minimal file that still fails", async () => {
    const parts = defects.startsEmptyEtcd;
    const { failures } = await exploreEpisodes({ seed: "shrink", runs: 60, parts });
    const harmful = failures.find(({ played }) => played.violations[0]?.checker === "no-harm");
    const { episode } = harmful ?? expect.fail("no episode failed");
    const again = parseScenario(stringify(episode), episode.name, episodeSchema);
    expect((await playEpisode(again, parts)).violations).not.to.deep.equal([]);
    for (const [index] of again.events.entries()) {
      const events = again.events.filter((_, other) => other !== index);
      expect((await playEpisode({ ...again, events }, parts)).violations, `without event ${index}`).to.deep.equal([]);
    }
  });
});

describe("saved episodes", () => {
  const folder = join(__dirname, "../../../scenarios/episodes");

  for (const file of readdirSync(folder)) {
    const episode = parseScenario(readFileSync(join(folder, file), "utf8"), file, episodeSchema);
    it(`end healthy: ${episode.title}`, async () => {
      const played = await playEpisode(episode);
      expect(played.violations, describeEpisode(played).join("\n")).to.deep.equal([]);
      expect(played.isHealthy, describeEpisode(played).join("\n")).to.equal(true);
    });
  }

  it("are rejected as drills, with the command that runs them", () => {
    const [file = expect.fail("no file")] = findDrills(join(folder, "two-masters-gone.yaml"));
    const open = () => openDrills(file, { isScripted: true, parameters: {}, seed: "any" });
    expect(open)
      .to.throw()
      .with.property("hint")
      .that.matches(/quorate rehearse/);
    expectError(open, "input");
  });

  it("are rejected when an event names a node that does not exist", async () => {
    const events = [{ kind: "machine-dies", node: "cp-9" }];
    const episode = episodeSchema.parse({
      version: 1,
      name: "typo",
      title: "A typo.",
      topology: { kind: "etcd" },
      events,
    });
    const error = await playEpisode(episode).catch((thrown: unknown) => thrown);
    expect(error)
      .to.have.property("message")
      .that.matches(/machine-dies.*cp-9/);
    expectErrorWording(error, "input");
  });
});
