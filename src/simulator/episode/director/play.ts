// Plays BOSH episodes: the operator runs `up` and follows its advice, until every instance that is not set aside runs.

import { type BoshConvergeOptions, type BoshPlanner, convergeBosh } from "../../../bosh/converge/round";
import { planBoshDeployment } from "../../../bosh/plan/deployment";
import { quoteWord } from "../../../core/quote";
import { checkAllClear, deadEnd, untrueRefusal, watchRun } from "../../checkers/director-episode";
import { DirectorTruth } from "../../checkers/director-truth";
import type { Violation } from "../../checkers/violation";
import { titleOf } from "../../rehearsal/director/round";
import { Operator } from "../../rehearsal/operator";
import type { PlayedEpisode, StoryLine } from "../play";
import { reactTo, repairEtcd } from "./operator";
import { type DirectorEpisode, drawDirectorEpisode } from "./script";
import { inject, openSite } from "./site";

export type PlayedDirectorEpisode = Pick<PlayedEpisode, "story" | "violations" | "isHealthy">;

const runsMax = 8;
/** Long enough for the resurrector to begin. */
const reactionMs = 150_000;

export async function playDirectorEpisode(
  episode: DirectorEpisode,
  planner: BoshPlanner = planBoshDeployment,
): Promise<PlayedDirectorEpisode> {
  const site = openSite(episode);
  const { clock } = site;
  const story: StoryLine[] = [];
  const violations: Violation[] = [];
  const say = (source: StoryLine["source"], text: string): void => void story.push({ source, text });
  for (const event of episode.events) {
    inject(site, event);
    say("script", `${event.kind}: ${event.instance}`);
  }
  const truth = new DirectorTruth(site);
  let risks: readonly { readonly id: string; readonly kind: string }[] = [];
  let { isMassRecovery } = site.declaration;
  let isOver = false;
  for (let run = 0; run < runsMax && !isOver && violations.length === 0; run += 1) {
    clock.advance(reactionMs);
    const accept = risks.map(({ id }) => id);
    say("operator", ["up", ...accept.map((id) => `--accept ${quoteWord(id)}`)].join(" "));
    const operator = new Operator(site, () => {});
    watchRun(
      site,
      { accepted: risks.map(({ kind }) => kind), snapshots: () => operator.quorum.snapshots.length },
      violations,
    );
    const options: BoshConvergeOptions = {
      ...operator.reach,
      clock,
      declaration: { ...site.declaration, accept, isMassRecovery },
      planner,
      onEvent: (event) => {
        if (event.kind === "step-started") truth.stepStarted(event.step);
        if (event.kind === "step-ended") say("up", `${titleOf(event.step)}: ${event.outcome.kind}`);
      },
    };
    let result = await convergeBosh(options);
    const handsOver = result.plan.putOff.length > 0 && result.plan.blockers.length + result.failures.length === 0;
    if (handsOver && episode.declares === "etcd" && repairEtcd(site)) {
      say("up", "the ControlPlane repairs etcd");
      result = await convergeBosh({ ...options, earlier: result });
    }
    isMassRecovery &&= !result.isOutageOver;
    const refusals = [...result.plan.blockers, ...result.plan.putOff];
    for (const text of [...result.failures, ...refusals.map(({ reason, message }) => `${reason}: ${message}`)])
      say("up", text);
    isOver = refusals.length + result.failures.length + result.plan.drifts.length === 0;
    if (isOver) violations.push(...checkAllClear(site));
    // One action may lift the other refusals, so the operator runs `up` again after it.
    const accepted = [];
    for (const refusal of refusals) {
      const reaction = reactTo(site, refusal);
      if (reaction === "untrue") violations.push(untrueRefusal(refusal.message));
      if (reaction === "accepts") accepted.push(...(refusal.risks ?? []));
      if (reaction !== "acted") continue;
      say("operator", `follows the advice for ${refusal.reason}`);
      break;
    }
    risks = [...risks, ...accepted];
  }
  violations.push(...truth.checkOperations());
  if (!isOver && violations.length === 0) violations.push(deadEnd(site, runsMax));
  return { story, violations, isHealthy: isOver };
}

export interface DirectorEpisodes {
  readonly runs: number;
  readonly failures: readonly { readonly episode: DirectorEpisode; readonly played: PlayedDirectorEpisode }[];
}

/** The same seed gives the same episodes. */
export async function exploreDirectorEpisodes(options: {
  readonly seed: string;
  readonly runs: number;
  readonly onRun?: (run: number) => Promise<void>;
  readonly planner?: BoshPlanner;
}): Promise<DirectorEpisodes> {
  const failures: DirectorEpisodes["failures"][number][] = [];
  for (let run = 0; run < options.runs; run += 1) {
    const episode = drawDirectorEpisode(options.seed, run);
    const played = await playDirectorEpisode(episode, options.planner);
    if (played.violations.length > 0) failures.push({ episode, played });
    await options.onRun?.(run);
  }
  return { runs: options.runs, failures };
}
