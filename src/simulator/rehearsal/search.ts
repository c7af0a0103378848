// The search that all rehearsals (simulated runs of a plan) share. It injects each fault ("extra") at each point where a plan can be
// interrupted ("moment"), and runs each such case to its end. node-rehearsal.ts and director/rehearsal.ts define the points, the faults
// and how a case runs.

import { invariantError } from "../../core/errors";
import { createPrng } from "../../core/prng";
import type { Violation } from "../checkers/violation";

/** The result of the first run after the fault. */
export interface CaseEnd {
  /**
   * The outcome of the run: "restored", "stuck" or "refused". For an interrupted BOSH director run, the value is the kind of interruption.
   * The JSON output uses these values as the keys of `ends`, so scripts depend on them.
   */
  readonly outcome: string;
  /** The text to show instead of `outcome`. */
  readonly description?: string;
  /** For "refused": the reasons of the blockers, sorted. */
  readonly reasons?: readonly string[];
}

/** One case: the part of the plan that ran before the fault, the injected fault, and the result. */
export interface PlayedCase {
  /** What happened before the fault, in order. */
  readonly prefix: readonly string[];
  /** A description of the injected fault. */
  readonly extra: string;
  /** The steps after the fault, in order. Node rehearsals record them only for failing cases. */
  readonly story: readonly string[];
  readonly end: CaseEnd;
  readonly violations: readonly Violation[];
}

export interface SearchSpace<Moment, Extra> {
  readonly moments: readonly Moment[];
  readonly extrasAt: (moment: Moment) => readonly Extra[];
  readonly play: (moment: Moment, extra: Extra) => Promise<PlayedCase>;
  /**
   * Checks whether a fault is especially risky at this point. If only a sample of the cases runs, a third of the sample is reserved for
   * such points. Default: always false.
   */
  readonly isWeighty?: (moment: Moment, index: number) => boolean;
}

export interface SearchOptions {
  /** The maximum number of cases to run, and the seed that selects them. Default: all cases. */
  readonly sample?: { readonly casesMax: number; readonly seed: string };
  /** The search stops after this many failures. Default: 20. */
  readonly failuresMax?: number;
  /** Called before each case. */
  readonly onCase?: (played: number, inAll: number) => void;
  /** Returns the result of a case when several threads share a search. Default: the case runs on this thread. */
  readonly share?: (index: number, inAll: number, play: (index: number) => Promise<PlayedCase>) => Promise<PlayedCase>;
}

export interface Searched<Moment = unknown> {
  readonly moments: readonly Moment[];
  readonly cases: number;
  readonly casesInAll: number;
  /** The seed of the sample; undefined if all cases ran. */
  readonly drawnBy: string | undefined;
  /** The number of cases for each outcome, sorted by outcome. */
  readonly ends: ReadonlyMap<string, number>;
  /** The reasons for each refusal in `ends`, under the same key. */
  readonly endReasons: ReadonlyMap<string, readonly string[]>;
  /** The description of each outcome in `ends`, under the same key. Outcomes without a description have no entry. */
  readonly endDescriptions: ReadonlyMap<string, string>;
  /** The cases that violated a rule, shortest prefix first. */
  readonly failures: readonly PlayedCase[];
}

/** Runs every combination of interruption point and fault, or a sample of them. Stops early after too many failures. */
export async function search<Moment, Extra>(
  space: SearchSpace<Moment, Extra>,
  { sample, failuresMax = 20, onCase, share }: SearchOptions,
): Promise<Searched<Moment>> {
  const { moments, extrasAt, play, isWeighty = () => false } = space;
  const { casesMax, seed } = sample ?? { casesMax: Number.POSITIVE_INFINITY, seed: "" };
  const all = moments.flatMap((moment, index) => {
    const isHeavy = isWeighty(moment, index);
    return extrasAt(moment).map((extra) => ({ moment, extra, isHeavy }));
  });
  const draw = (cases: typeof all, count: number) =>
    cases.length <= count ? cases : createPrng(seed).shuffle(cases).slice(0, count);
  const isDrawn = all.length > casesMax;
  const heavyCases = all.filter(({ isHeavy }) => isDrawn && isHeavy);
  const heavy = new Set(draw(heavyCases, Math.ceil(casesMax / 3)));
  const others = all.filter((candidate) => !heavy.has(candidate));
  const chosen = [...heavy, ...draw(others, casesMax - heavy.size)];
  const failures: PlayedCase[] = [];
  const ends = new Map<string, number>();
  const endReasons = new Map<string, readonly string[]>();
  const endDescriptions = new Map<string, string>();
  let cases = 0;
  const playAt = (index: number) => {
    const selected = chosen[index];
    if (selected === undefined) throw invariantError(`case ${index} not found in the search`);
    return play(selected.moment, selected.extra);
  };
  for (; cases < chosen.length && failures.length < failuresMax; cases += 1) {
    onCase?.(cases, chosen.length);
    const played = await (share?.(cases, chosen.length, playAt) ?? playAt(cases));
    const { outcome, reasons, description } = played.end;
    const key = reasons === undefined ? outcome : `${outcome}: ${reasons.join(", ")}`;
    ends.set(key, (ends.get(key) ?? 0) + 1);
    if (reasons !== undefined) endReasons.set(key, reasons);
    if (description !== undefined) endDescriptions.set(key, description);
    if (played.violations.length > 0) failures.push(played);
  }
  failures.sort((a, b) => a.prefix.length - b.prefix.length);
  return {
    moments,
    cases,
    casesInAll: all.length,
    drawnBy: isDrawn ? seed : undefined,
    ends: new Map([...ends].sort(([a], [b]) => (a < b ? -1 : 1))),
    endReasons,
    endDescriptions,
    failures,
  };
}
