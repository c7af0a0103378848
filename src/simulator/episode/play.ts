// Plays an episode (a sequence of faults, declaration edits and operator actions). After the last event, a simulated operator follows the
// next steps of every refusal until the cluster is healthy.

import type { Cluster } from "../../backup/plan/ownership";
import type { BackupFiles } from "../../control-plane/backup-files";
import { isSettled, type Plan } from "../../control-plane/control-plane-plan";
import type { ConvergeEvent, ConvergeResult } from "../../control-plane/converge/round";
import { isWait } from "../../control-plane/step";
import { inputError } from "../../core/errors";
import { restoredClusterIds } from "../../etcd/cluster-id";
import { advance } from "../advance";
import { Judge } from "../checkers/episode";
import type { Violation } from "../checkers/violation";
import { type PartsUnderTest, runUp } from "../rehearsal/subject";
import { memoryWorld, type World } from "../world";
import { type Advice, adviceOf, type Command, followNextSteps, giveConsents } from "./operator";
import { offeredWay, openRestore, type RestoreOptions, type RestoreRun } from "./restore-command";
import { describeEvent, type Episode, type EpisodeEvent, type RestoreEvent } from "./script";
import { applyDeclarationEvent, applyMachineEvent, createSite, endWipedMembers, type Site } from "./site";
import { takeBackup } from "./take-backup";

/** Enough runs to retire six of seven machines one by one, fix each node and restore etcd. If more are needed, the recovery is looping. */
const runsMax = 20;
/** How many times the operator retries `up` when none of the advised next steps would change anything. */
const retriesMax = 3;
/** Time that the operator waits between runs. Longer than the kubelet's back-off. */
const pauseSeconds = 330;

/** One line of an episode's log: a scripted event, an operator action, or progress of an `up`. */
export interface StoryLine {
  readonly source: "script" | "operator" | "up";
  readonly text: string;
}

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

/** Replacements for parts of the product, used to test that the episodes find a defect. */
export interface EpisodeParts extends PartsUnderTest {
  /** Alters what a backup knows about its cluster. */
  readonly identify?: (cluster: Cluster) => Cluster;
  /** Alters the comparison of a backup with the nodes. */
  readonly alterFiles?: (files: BackupFiles) => BackupFiles;
}

/** Plays an episode up to its first violation. @throws RecoveryError "input" for an event on a node that does not exist. */
export async function playEpisode(episode: Episode, parts: EpisodeParts = {}): Promise<PlayedEpisode> {
  const player = new Player(createSite(episode), parts, episode.consents);
  const events: readonly EpisodeEvent[] = [{ kind: "up" }, ...episode.events, { kind: "recover" }];
  for (const event of events) {
    await player.play(event);
    if (player.judge.violations.length > 0) break;
  }
  const { story, isHealthy, plans, steps, verdicts, reasons } = player;
  return { story, violations: player.judge.violations, isHealthy, plans, steps, verdicts, reasons };
}

/** The nodes that a run selects, and how it ends early. */
type Limits = Pick<RestoreEvent, "killed"> & Omit<Extract<EpisodeEvent, { kind: "up" }>, "kind">;

class Player {
  readonly story: StoryLine[] = [];
  readonly steps = new Set<string>();
  readonly verdicts = new Set<string>();
  readonly reasons = new Set<string>();
  readonly judge: Judge;
  plans = 0;
  isHealthy = false;
  /** The restore that the operator is trying to finish. */
  private restore: RestoreOptions | undefined;
  /** The number of `restore` commands so far, which names a new restore. */
  private restores = 0;
  private firstState: Site["recorded"] | undefined;
  private advice: readonly Advice[] = [];

  constructor(
    private site: Site,
    private readonly parts: EpisodeParts,
    private readonly style: Episode["consents"],
  ) {
    this.judge = new Judge(site.world);
  }

  async play(event: EpisodeEvent): Promise<void> {
    const { site } = this;
    const { node: own } = "fault" in event ? event.fault : { node: undefined, ...event };
    const named = event.kind === "up" ? event.nodes : [own];
    const node = named?.find((name) => name !== undefined && site.world.nodes[name] === undefined);
    if (node !== undefined)
      throw inputError(`invalid event ${event.kind}: node ${node} not found`, {
        hint: `use one of these nodes: ${Object.keys(site.world.nodes).join(", ")}`,
      });
    this.story.push({ source: "script", text: describeEvent(event) });
    switch (event.kind) {
      case "up":
        await this.run(undefined, event);
        return;
      case "backup": {
        const taken = takeBackup(site, this.parts.identify);
        if (typeof taken === "string") this.story.push({ source: "up", text: `backup refused: ${taken}` });
        else this.site = taken;
        return this.judge.afterBackup(site.world, this.site.world);
      }
      case "restore": {
        if (site.world.backups?.[0] === undefined) return void this.story.push({ source: "up", text: "no backup" });
        const { kind: _kind, killed, ...options } = event;
        this.restore = options;
        this.judge.allowsRollback = options.rollBack === true;
        await this.run(options, { killed });
        return;
      }
      case "hand-over":
        return this.handOver(event);
      case "recover":
        return this.recover();
      case "state-lost":
        this.site = { ...site, recorded: { lastRevision: undefined } };
        break;
      case "state-outdated":
        this.site = { ...site, recorded: this.firstState ?? site.recorded };
        break;
      case "consent":
        this.consent();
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
        if ("to" in event) this.judge.edits.push(event.to);
        this.site = { ...site, controlPlane: applyDeclarationEvent(site, event) };
        break;
      default:
        this.site = applyMachineEvent(site, event);
    }
    this.judge.forgetCopies();
  }

  private async recover(): Promise<void> {
    let plan: Plan | undefined;
    let retries = 0;
    for (let run = 0; run < runsMax; run += 1) {
      const { restore } = this;
      const result = await this.run(restore);
      plan = result?.plan;
      if (this.judge.violations.length > 0 || (this.isHealthy && restore === undefined)) return;
      // A restore that has ended advises `up` for whatever is left.
      if (restore !== undefined && this.restore === undefined) continue;
      const move = followNextSteps(this.site, this.advice);
      if (move?.command !== undefined) this.choose(move.command);
      retries = move === undefined ? retries + 1 : 0;
      if (retries > retriesMax) return this.judge.checkDeadEnd(this.site, plan, "no next step can be followed");
      for (const done of move?.done ?? ["waits"]) this.story.push({ source: "operator", text: `operator: ${done}` });
      const site = move?.site ?? this.site;
      this.site = { ...site, world: advance(endWipedMembers(site.world), pauseSeconds) };
    }
    this.judge.checkDeadEnd(this.site, plan, `following the next steps did not finish the recovery in ${runsMax} runs`);
  }

  /** A second operator, who knows nothing of the restore and has an older state or none, runs the command that doctor prints. */
  private async handOver({ way, hasState }: Extract<EpisodeEvent, { kind: "hand-over" }>): Promise<void> {
    const seen = Math.max(0, ...Object.values(this.site.world.etcd?.groups ?? {}).map(({ revision }) => revision));
    const recorded = (hasState && this.firstState) || { lastRevision: undefined };
    const site = { ...this.site, recorded, world: advance(this.site.world, pauseSeconds) };
    const command = offeredWay(site, way);
    if (command === undefined) return;
    this.judge.adoptRestored(this.site.world, site.world);
    [this.site, this.restore] = [site, command];
    this.story.push({ source: "operator", text: `second operator: ${JSON.stringify(command)}` });
    this.judge.allowsRollback ||= command.rollBack === true || way === "go-back";
    await this.recover();
    if (this.isHealthy) this.judge.checkRevision(this.site.world, seen);
  }

  /** The owner decides this without advice, so it may give up data. */
  private consent(): void {
    if (this.advice.every(({ consents }) => consents.length === 0)) return;
    const { site, command } = giveConsents(this.site, this.advice);
    this.site = site;
    if (command !== undefined) this.choose(command);
    if (this.restore === undefined) this.judge.adoptServing(site.world);
    else this.judge.allowsRollback = true;
  }

  private choose(command: Command): void {
    const isSame = command.kind === "restore" && command.source.kind === "same";
    this.restore =
      command.kind === "up"
        ? undefined
        : {
            ...(isSame && this.restore),
            ...command,
            ...(isSame && { source: this.restore?.source ?? command.source }),
          };
    this.judge.allowsRollback &&= isSame;
  }

  /** Runs one `restore` if it has options, or else one `up`. The run is cancelled after the first step of kind `until`. */
  private async run(
    options: RestoreOptions | undefined,
    { until, killed, nodes: onlyNodes }: Limits = {},
  ): Promise<ConvergeResult | undefined> {
    const { judge } = this;
    const { identify: _identify, alterFiles = (files) => files, ...parts } = this.parts;
    const opened = options && openRestore(this.site, options, `backup-${this.restores++}`);
    if (options?.source?.kind === "go-back" && opened === undefined) this.restore = undefined;
    const { world, controlPlane } = opened ?? this.site;
    const site = { ...this.site, world, controlPlane };
    const { request, compareFiles: compare } = opened ?? {};
    const compareFiles = compare && ((now: World) => alterFiles(compare(now)));
    let started = 0;
    const outcome = judge.beforeUp(site);
    const holder = memoryWorld(site.world, (now) => outcome.see(now));
    let isCancelled = false;
    const subject = { ...site.recorded, ...parts, controlPlane, request, compareFiles, onlyNodes };
    const { result, violations, recorded } = await runUp(subject, holder, {
      isCancelled: () => isCancelled,
      onEffect: (effect) => judge.onEffect(site, effect, onlyNodes),
      onEvent: (event) => {
        this.note(event);
        opened?.noteEvent(event);
        if (event.kind === "step-started" && ++started === killed?.step) {
          const { afterEffects, script } = killed;
          const kill = { node: event.step.node, how: "kill-operator", afterEffects, script, skip: 0 } as const;
          void holder.change((now) => ({ world: { ...now, interruptions: [kill] }, result: undefined }));
        }
        const accepted = event.kind === "planned" ? (event.plan.accepted ?? []) : [];
        if (event.kind === "planned") outcome.noteAccepted(accepted);
        for (const { kind, where } of accepted) if (kind === "revert-file") judge.files.revertsOn.add(where);
        if (event.kind === "step-started") outcome.noteStep(event.step.kind);
        isCancelled ||= event.kind === "step-ended" && event.step.kind === until;
      },
    });
    this.site = { ...this.site, world: { ...holder.read(), interruptions: [] }, recorded: recorded ?? site.recorded };
    this.firstState ??= recorded;
    this.advice = adviceOf(result, this.site.world, this.style);
    judge.violations.push(...violations, ...outcome.end(this.site.world, result?.isCancelled === false));
    if (result?.isCancelled === false) judge.violations.push(...judge.files.checkTakenBack(this.site.world));
    this.isHealthy = result !== undefined && isSettled(result.plan) && result.failures.length === 0;
    if (this.isHealthy) judge.checkHealthy(this.site);
    const command = opened === undefined ? "up" : "restore";
    for (const text of this.describeEnd(command, result)) this.story.push({ source: "up", text });
    if (opened !== undefined && result !== undefined) this.endRestore(opened, result);
    return result;
  }

  /** A restore of data ends once the state records it, and a restore of files ends once it has written them. */
  private endRestore({ controlPlane: { etcd }, request }: RestoreRun, { plan, applied }: ConvergeResult): void {
    const { lastClusterId } = this.site.recorded;
    const isRecorded = request === "data" && etcd && restoredClusterIds(etcd).some((id) => id === lastClusterId);
    const hasFiles =
      request === "files" && (plan.blockers.length === 0 || applied.some(({ kind }) => kind === "deliverPki"));
    if (isRecorded === true || hasFiles || this.isHealthy) this.choose({ kind: "up" });
  }

  private describeEnd(command: string, result: ConvergeResult | undefined): readonly string[] {
    if (result === undefined || this.isHealthy) return [`${command}: ${this.isHealthy ? "healthy" : "killed"}`];
    const refusals = result.plan.blockers.map(({ reason, message }) => `${command} refused (${reason}): ${message}`);
    const failures = result.failures.map((failure) => `${command} failed: ${failure}`);
    return refusals.length + failures.length > 0 ? [...refusals, ...failures] : [`${command}: not finished`];
  }

  private note(event: ConvergeEvent): void {
    if (event.kind === "planned") {
      const { etcd, blockers, steps } = event.plan;
      this.plans += 1;
      this.judge.checkPlan(blockers);
      if (etcd !== undefined) this.verdicts.add(etcd.assessment.clusterState.kind);
      for (const { reason } of blockers) this.reasons.add(reason);
      // Count a wait as reached once it is planned. Simulated nodes are fast, so the wait is often unnecessary by the time it would run.
      for (const { kind } of steps.filter(isWait)) this.steps.add(kind);
    }
    if (event.kind === "step-started" || event.kind === "waiting") this.steps.add(event.step.kind);
    if (event.kind !== "step-ended") return;
    const { step, outcome } = event;
    const text = `${step.kind} on ${step.node}${outcome.kind === "done" ? "" : `: ${outcome.message}`}`;
    this.story.push({ source: "up", text });
  }
}
