// Plays an episode (a sequence of faults, declaration edits and operator actions). After the last event, a simulated operator follows the
// next steps of every refusal until the cluster is healthy.

import { inputError } from "../../core/errors";
import type { RestoreAction } from "../../core/next-action";
import type { Violation } from "../checkers/violation";
import { moveArchivesBack, startByHand } from "./by-hand";
import { giveConsents } from "./operator";
import { type EpisodeParts, Player, type StoryLine } from "./player";
import { previewActions, restoresIn, waysOut } from "./printed";
import { hasSource } from "./restore-source";
import { describeEvent, type Episode, type EpisodeEvent, type RestoreEvent, type SiteEvent } from "./script";
import { applyDeclarationEvent, applyMachineEvent, createSite, type Site } from "./site";
import { takeBackup } from "./take-backup";
import { asTwin, isOfTwin, twinSnapshot, withTwinSnapshots } from "./twin";

export type { EpisodeParts, StoryLine };

export interface PlayedEpisode {
  readonly story: readonly StoryLine[];
  readonly violations: readonly Violation[];
  /** Whether the cluster was healthy at the end. False is a violation unless no intact copy of the data was left. */
  readonly isHealthy: boolean;
  readonly plans: number;
  /** The kinds of steps, the cluster states and the refusal codes that were reached. */
  readonly steps: ReadonlySet<string>;
  readonly verdicts: ReadonlySet<string>;
  readonly reasons: ReadonlySet<string>;
}

type EventOf<Kind> = Extract<EpisodeEvent, { readonly kind: Kind }>;

/** Plays an episode up to its first violation. @throws RecoveryError "input" for an event on a node that does not exist. */
export async function playEpisode(episode: Episode, parts: EpisodeParts = {}): Promise<PlayedEpisode> {
  const player = new Player(createSite(episode), parts, episode);
  await playAll(player, episode, [...episode.events, { kind: "recover" }]);
  const { story, isHealthy, plans, steps, verdicts, reasons } = player;
  return { story, violations: player.judge.violations, isHealthy, plans, steps, verdicts, reasons };
}

async function playAll(player: Player, episode: Episode, events: readonly EpisodeEvent[]): Promise<void> {
  for (const event of [{ kind: "up" } as const, ...events]) {
    requireNodes(player.site, event);
    player.story.push({ source: "script", text: describeEvent(event) });
    await (event.kind === "twin" ? playTwin(player, episode, event) : play(player, event));
    player.judge.outages.see(player.site);
    if (player.judge.violations.length > 0) return;
  }
}

function requireNodes({ world }: Site, event: EpisodeEvent): void {
  const { node, nodes = [], survivor } = { node: undefined, nodes: undefined, survivor: undefined, ...event };
  const named = [node, ...nodes, survivor, "fault" in event ? event.fault.node : undefined];
  const unknown = named.find((name) => name !== undefined && world.nodes[name] === undefined);
  if (unknown !== undefined)
    throw inputError(`invalid event ${event.kind}: node ${unknown} not found`, {
      hint: `use one of these nodes: ${Object.keys(world.nodes).join(", ")}`,
    });
}

async function play(player: Player, event: SiteEvent): Promise<void> {
  const { site, judge } = player;
  switch (event.kind) {
    case "up": {
      const { restore } = player;
      player.restore = undefined;
      await player.run(event);
      player.restore = restore;
      return;
    }
    case "backup": {
      const taken = takeBackup(site, player.parts.identify);
      if (typeof taken === "string") player.story.push({ source: "up", text: `backup refused: ${taken}` });
      else player.site = taken;
      return judge.afterBackup(site.world, player.site.world);
    }
    case "restore":
      return restore(player, event);
    case "hand-over":
      return handOver(player, event);
    case "rerun":
      return rerun(player, event);
    case "recover":
      return player.recover();
    case "abandon":
      return player.choose({ kind: "up" });
    case "doctor":
      // The script of a killed run holds its lock for a while.
      player.wait();
      return player.read([...previewActions(player.site), ...waysOut(player.site)]);
    case "reuse-ids": {
      const accept = [...new Set([...(site.controlPlane.accept ?? []), ...judge.outages.outdatedIds])];
      player.site = { ...site, controlPlane: { ...site.controlPlane, accept } };
      return;
    }
    case "repair-by-hand":
      repairByHand(player, event);
      break;
    case "state-lost":
      player.site = { ...site, recorded: { lastRevision: undefined } };
      break;
    case "state-outdated":
      player.site = { ...site, recorded: player.firstState ?? site.recorded };
      break;
    case "consent":
      consent(player);
      break;
    case "mark-unverified":
    case "retire-node":
    case "declare-node":
    case "delete-node":
    case "declare-restore":
    case "delete-restore":
    case "edit-manifests":
    case "edit-files":
    case "update-declaration":
      if ("to" in event) judge.edits.push(event.to);
      player.site = { ...site, controlPlane: applyDeclarationEvent(site, event) };
      break;
    default:
      player.site = applyMachineEvent(site, event, player.scripts);
  }
  judge.forgetCopies();
}

async function restore(player: Player, event: RestoreEvent): Promise<void> {
  const { killed, survivor: _survivor, advised: _advised, twinSnapshot: _twinSnapshot, ...options } = event;
  const command = commandOf(player.site, event);
  if (command === undefined) return void player.story.push({ source: "up", text: "no source" });
  player.choose({ ...command, ...options });
  player.judge.allowsRollback = options.rollBack === true;
  await player.run({ killed });
}

function commandOf(site: Site, event: RestoreEvent): RestoreAction | undefined {
  const { kind, survivor: node } = event;
  if (node !== undefined) return { kind, source: { kind: "survivor", node } };
  if (event.advised === true) return restoresIn(previewActions(site)).find((command) => hasSource(site, command));
  if (event.twinSnapshot !== true) return site.world.backups?.[0] && { kind, source: { kind: "newest-backup" } };
  const file = twinSnapshot(site.world);
  return file === undefined ? undefined : { kind, source: { kind: "snapshot", file } };
}

/** A second operator, who knows nothing of the restore and has an older state or none, runs the command that doctor prints. */
async function handOver(player: Player, { way, hasState }: EventOf<"hand-over">): Promise<void> {
  const groups = Object.entries(player.site.world.etcd?.groups ?? {}).filter(([key]) => !isOfTwin(key));
  const seen = Math.max(0, ...groups.map(([, { revision }]) => revision));
  player.wait();
  const site = { ...player.site, recorded: (hasState && player.firstState) || { lastRevision: undefined } };
  const command = waysOut(site).find(({ source }) => source.kind === way);
  if (command === undefined) return;
  const { judge } = player;
  const wasAllowed = judge.allowsRollback;
  player.site = site;
  player.choose(command);
  player.story.push({ source: "operator", text: `second operator: ${JSON.stringify(command)}` });
  judge.allowsRollback = wasAllowed || way === "go-back";
  await player.recover();
  if (player.isHealthy) judge.checkRevision(player.site.world, seen);
}

/** The operator pastes an old command once, and does not insist. */
async function rerun(player: Player, { source }: EventOf<"rerun">): Promise<void> {
  const known = player.commands.filter((command) => hasSource(player.site, command));
  const command = known.findLast((printed) => printed.source.kind === source) ?? known.at(-1);
  if (command === undefined) return;
  player.choose(command);
  player.story.push({ source: "operator", text: `operator: ${JSON.stringify(command)}, as printed earlier` });
  // With a named source, the flag is a consent for whatever the nodes have. With `--finish`, it repeats the first operator's.
  player.judge.allowsRollback = command.rollBack === true && command.source.kind !== "finish";
  await player.run();
  player.choose({ kind: "up" });
}

/** The owner decides this without advice, so it may give up data. */
function consent(player: Player): void {
  if (player.advice.every(({ consents }) => consents.length === 0)) return;
  const site = giveConsents(player.site, player.advice);
  player.site = site;
  if (player.restore === undefined) player.judge.adoptServing(site.world);
  else player.judge.allowsRollback = true;
}

function repairByHand(player: Player, { nodes, archives }: EventOf<"repair-by-hand">): void {
  player.choose({ kind: "up" });
  player.wait();
  const { world, controlPlane } = player.site;
  const old = archives === true ? player.judge.replaced : undefined;
  const prepared = old === undefined ? world : moveArchivesBack(world, old);
  player.site = { ...player.site, world: startByHand(prepared, nodes ?? Object.keys(controlPlane.nodes)) };
  player.wait();
  player.site = applyMachineEvent(player.site, { kind: "clients-write", revisions: 1 });
  if (old !== undefined) player.judge.returnTo(player.site.world, old);
}

/** What the twin's runs store and print stays on the operator's machine. */
async function playTwin(player: Player, episode: Episode, { events }: EventOf<"twin">): Promise<void> {
  const twin = new Player(asTwin(createSite(episode)), player.parts, episode);
  await playAll(twin, episode, events);
  player.story.push(...twin.story.map((line) => ({ ...line, text: `twin: ${line.text}` })));
  player.judge.violations.push(...twin.judge.violations);
  player.judge.outages.notePrinted(twin.judge.outages.ids, true);
  player.commands.push(...twin.commands);
  player.site = { ...player.site, world: withTwinSnapshots(player.site.world, twin.site.world) };
}
