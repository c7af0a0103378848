// Formats the results of episodes (simulated sequences of faults, declaration edits and operator actions) for `quorate rehearse`.

import type { RehearsalSummary } from "../../reports/rehearsal";
import type { DirectorEpisodes, PlayedDirectorEpisode } from "./director/play";
import type { EpisodeExploration, FailedEpisode } from "./explore";
import type { StoryLine } from "./play";
import type { Episode } from "./script";

const linePrefixes: Readonly<Record<StoryLine["source"], string>> = { script: "* ", operator: "", up: "  " };

/** Returns an episode's log, followed by its violations. */
export function describeEpisode({ story, violations }: PlayedDirectorEpisode): readonly string[] {
  const lines = story.map(({ source, text }) => `${linePrefixes[source]}${text}`);
  return [...lines, ...violations.map(({ checker, text }) => `=> ${checker}: ${text}`)];
}

export function summariseEpisode(
  { name, title }: Pick<Episode, "name" | "title">,
  played: PlayedDirectorEpisode,
): RehearsalSummary {
  const sequence = describeEpisode(played);
  const rules = [...new Set(played.violations.map(({ checker }) => checker))].sort();
  const isFailed = rules.length > 0;
  const outcome = played.isHealthy
    ? "Following the next steps led to a healthy cluster with the newest intact copy of the data."
    : "No intact copy of the data is left, so the cluster cannot be recovered.";
  const verdict = isFailed ? `FAILED: ${rules.join(", ")}` : outcome;
  const { story, violations } = played;
  const outline = describeEpisode({ ...played, story: story.filter(({ source }) => source !== "up") });
  return {
    name,
    title,
    kind: isFailed ? "failed" : "proved",
    words: [...sequence, verdict],
    paragraphs: [...outline, verdict],
    effects: [],
    steps: [],
    cases: 1,
    ends: { [played.isHealthy ? "restored" : "stuck"]: 1 },
    failures: isFailed ? [{ sequence, rules, events: story.map(({ text }) => text), violations }] : [],
    members: [],
  };
}

export function describeEpisodes({ runs, healthy, withoutData, failures }: EpisodeExploration): readonly string[] {
  return [
    `episodes: ${runs} played, ${healthy} ended healthy, ${withoutData} had no intact copy of the data left, ${failures.length} failed`,
    ...failures.flatMap(describeFailure),
  ];
}

export function describeDirectorEpisodes({ runs, failures }: DirectorEpisodes): readonly string[] {
  return [
    `BOSH episodes: ${runs} played, ${runs - failures.length} ended healthy, ${failures.length} failed`,
    ...failures.flatMap(({ episode: { name, title }, played }) => [
      `FAILED: ${name}: ${title}`,
      ...describeEpisode(played).map((line) => `  ${line}`),
    ]),
  ];
}

function describeFailure({ episode: { name, title, topology }, played }: FailedEpisode): readonly string[] {
  const size =
    topology.kind === "etcd"
      ? `${topology.members} ${topology.runner} ${topology.version}`
      : `${topology.nodes} kubeadm`;
  return [`FAILED: ${name} (${size}): ${title}`, ...describeEpisode(played).map((line) => `  ${line}`)];
}
