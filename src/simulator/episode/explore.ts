// Plays random episodes (sequences of faults, declaration edits and operator actions). Each episode is generated from a template, called
// a situation. The templates are used in turn, so that all are covered. A failing episode is shrunk to its essential events.

import { createPrng, type Prng } from "../../core/prng";
import { etcdRunnerNames } from "../../etcd/runners";
import { Coverage } from "../rehearsal/coverage";
import { runName, versions } from "../rehearsal/draw-scenario";
import { backupSituations } from "./draw/backups";
import { decisionSituations, drawEnding } from "./draw/decisions";
import { type EtcdSituation, etcdSituations } from "./draw/etcd";
import { fileSituations } from "./draw/files";
import { type KubeadmSituation, kubeadmSituations } from "./draw/kubeadm";
import { restoreSituations } from "./draw/restores";
import { type EpisodeParts, type PlayedEpisode, playEpisode } from "./play";
import { type Episode, episodeSchema } from "./script";

export interface FailedEpisode {
  readonly episode: Episode;
  readonly played: PlayedEpisode;
}

export interface EpisodeExploration {
  readonly runs: number;
  /** Episodes that ended with a healthy cluster. */
  readonly healthy: number;
  /** Episodes that ended unhealthy because no intact copy of the data was left. */
  readonly withoutData: number;
  readonly coverage: Coverage;
  readonly failures: readonly FailedEpisode[];
}

export interface EpisodeOptions {
  readonly seed: string;
  readonly runs: number;
  readonly onRun?: (run: number) => Promise<void>;
  readonly parts?: EpisodeParts;
  /** Stops after the first episode for which this returns true. Disables shrinking. */
  readonly until?: (played: PlayedEpisode) => boolean;
}

const withFiles = { ...fileSituations, ...decisionSituations };
const restores = Object.entries(restoreSituations);
const onEtcd: Readonly<Record<string, EtcdSituation>> = {
  ...etcdSituations,
  ...Object.fromEntries(
    restores.map(([name, draw]): [string, EtcdSituation] => [
      name,
      { draw: (prng, { nodes }) => draw({ prng, nodes, hasBackups: false }) },
    ]),
  ),
};
const withBackups: Readonly<Record<string, KubeadmSituation>> = {
  ...backupSituations,
  ...Object.fromEntries(
    restores.map(([name, draw]): [string, KubeadmSituation] => [
      `${name}-on-kubeadm`,
      (prng, nodes) => draw({ prng, nodes, hasBackups: true }),
    ]),
  ),
};
const firstOutages = Object.keys({ ...etcdSituations, ...kubeadmSituations, ...withFiles, ...backupSituations });
const laterOutages = Object.keys({ ...onEtcd, ...withBackups }).filter((name) => !firstOutages.includes(name));
/** One episode in this many has what an earlier outage or a twin has left over. */
const laterShare = 7;
const sparesMax = 4;

/** Plays random episodes. The same seed gives the same episodes. */
export async function exploreEpisodes({
  seed,
  runs,
  onRun,
  parts,
  until,
}: EpisodeOptions): Promise<EpisodeExploration> {
  const coverage = new Coverage();
  const failures: FailedEpisode[] = [];
  let healthy = 0;
  let withoutData = 0;
  for (let run = 0; run < runs; run += 1) {
    const episode = drawEpisode(seed, run);
    const played = await playEpisode(episode, parts);
    coverage.add(played);
    if (played.violations.length > 0)
      failures.push(until === undefined ? await shrink({ episode, played }, parts) : { episode, played });
    else if (played.isHealthy) healthy += 1;
    else withoutData += 1;
    await onRun?.(run);
    if (until?.(played) === true) break;
  }
  return { runs, healthy, withoutData, coverage, failures };
}

export function drawEpisode(seed: string, run: number): Episode {
  // Each family counts its own turns, so that a new situation in one leaves the other's episodes unchanged.
  const laterTurns = Math.floor(run / laterShare);
  const [label, situations, turn] =
    run % laterShare === laterShare - 1
      ? (["later outage", laterOutages, laterTurns] as const)
      : (["episode", firstOutages, run - laterTurns] as const);
  const prng = createPrng(seed).fork(`${label} ${turn}`);
  const firstTurn = createPrng(seed)
    .fork("first episode")
    .integer(0, situations.length - 1);
  const situation = situations[(firstTurn + turn) % situations.length] ?? "";
  return episodeSchema.parse({
    version: 1,
    name: runName("episode", run, seed),
    title: `A random episode: ${situation.replaceAll("-", " ")}.`,
    source: `exploration with seed ${seed}`,
    seed,
    ...drawSituation(prng, situation),
  });
}

function drawSituation(prng: Prng, name: string): object {
  const ofEtcd = onEtcd[name];
  // Only a single emptied member passes for the whole cluster.
  const kubeadmSizes: readonly [number, ...number[]] = name === "emptied-after-backup" ? [1, 1, 3] : [1, 3, 3];
  const size = prng.pick(ofEtcd === undefined ? kubeadmSizes : (ofEtcd.sizes ?? [3, 3, 5]));
  const names = Array.from({ length: size + sparesMax }, (_, index) => `cp-${index}`);
  const nodes = prng.shuffle(names.slice(0, size));
  const spares = names.slice(size);
  const events =
    ofEtcd?.draw(prng, { nodes, spares }) ??
    (kubeadmSituations[name] ?? withFiles[name] ?? withBackups[name])?.(prng, nodes, spares) ??
    [];
  const topology =
    ofEtcd === undefined
      ? { kind: "kubeadm", nodes: size, declaresEtcd: true }
      : {
          kind: "etcd",
          runner: prng.pick(ofEtcd.runners ?? etcdRunnerNames),
          members: size,
          version: prng.pick(ofEtcd.versions ?? versions),
        };
  const isUsed = (spare: string) => events.some((event) => "node" in event && event.node === spare);
  const extras = name in withBackups ? { files: true, backups: true } : name in withFiles && { files: true };
  return {
    topology,
    ...extras,
    spares: spares.findLastIndex(isUsed) + 1,
    events: [...events, ...drawEnding(prng, nodes)],
    restores: prng.pick(["declared", "commands"]),
  };
}

/** Removes events one at a time, keeping each removal if the same checker still fails. */
async function shrink(failed: FailedEpisode, parts: EpisodeParts | undefined): Promise<FailedEpisode> {
  const checker = failed.played.violations[0]?.checker;
  let smallest = failed;
  for (let index = failed.episode.events.length - 1; index >= 0; index -= 1) {
    const episode = { ...smallest.episode, events: smallest.episode.events.filter((_, other) => other !== index) };
    const played = await playEpisode(episode, parts);
    if (played.violations[0]?.checker === checker) smallest = { episode, played };
  }
  return smallest;
}
