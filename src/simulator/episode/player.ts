// Runs the operator's commands in an episode, shows each run to the judge, and follows the next steps of refusals.

import type { Cluster } from "../../backup/plan/ownership";
import type { BackupFiles } from "../../control-plane/backup-files";
import { isSettled } from "../../control-plane/control-plane-plan";
import type { ConvergeEvent, ConvergeResult } from "../../control-plane/converge/round";
import { isWait } from "../../control-plane/step";
import type { NextAction, RestoreAction } from "../../core/next-action";
import { restoredClusterIds } from "../../etcd/cluster-id";
import { advance } from "../advance";
import { Judge } from "../checkers/episode";
import { type PartsUnderTest, runUp } from "../rehearsal/subject";
import type { Scripts } from "../script";
import { memoryWorld, type World } from "../world";
import { type Advice, adviceOf, type Command, followNextSteps, type Habits } from "./operator";
import { idsIn, restoresIn } from "./printed";
import { openRestore, type RestoreOptions, type RestoreRefusal, type RestoreRun } from "./restore-command";
import type { EpisodeEvent, RestoreEvent } from "./script";
import { endWipedMembers, type Site } from "./site";

/** Enough runs to retire six of seven machines one by one, fix each node and restore etcd. If more are needed, the recovery is looping. */
const runsMax = 20;
/** How many times the operator retries when none of the advised next steps would change anything, or when they lead to the same refusal. */
const retriesMax = 3;
/** Time that the operator waits between runs. Longer than the kubelet's back-off. */
const pauseSeconds = 330;

/** One line of an episode's log: a scripted event, an operator action, or progress of an `up`. */
export interface StoryLine {
  readonly source: "script" | "operator" | "up";
  readonly text: string;
}

/** Replacements for parts of the product, used to test that the episodes find a defect. */
export interface EpisodeParts extends PartsUnderTest {
  /** Alters what a backup knows about its cluster. */
  readonly identify?: (cluster: Cluster) => Cluster;
  /** Alters the comparison of a backup with the nodes. */
  readonly alterFiles?: (files: BackupFiles) => BackupFiles;
}

/** The nodes that a run selects, and how it ends early. */
type Limits = Pick<RestoreEvent, "killed"> & Omit<Extract<EpisodeEvent, { kind: "up" }>, "kind">;

export class Player {
  readonly story: StoryLine[] = [];
  readonly steps = new Set<string>();
  readonly verdicts = new Set<string>();
  readonly reasons = new Set<string>();
  /** Every `restore` command that was printed, oldest first. */
  readonly commands: RestoreAction[] = [];
  readonly judge: Judge;
  plans = 0;
  isHealthy = false;
  /** The restore that the operator is trying to finish. */
  restore: RestoreOptions | undefined;
  firstState: Site["recorded"] | undefined;
  /** What the last run has ended with. */
  advice: readonly Advice[] = [];
  /** Shows the judge what the script of a killed run does later. */
  scripts: Scripts = {};
  /** The number of `restore` commands so far, which names a new restore. */
  private restores = 0;

  constructor(
    public site: Site,
    readonly parts: EpisodeParts,
    private readonly habits: Habits,
  ) {
    this.judge = new Judge(site.world);
  }

  /** Runs `up`, or the unfinished restore, and follows the next steps until the cluster is healthy. */
  async recover(): Promise<void> {
    const reasons = () => [...new Set(this.advice.map(({ reason }) => reason))];
    const followed: string[] = [];
    let retries = 0;
    for (let run = 0; run < runsMax; run += 1) {
      const { restore } = this;
      await this.run();
      if (this.judge.violations.length > 0 || (this.isHealthy && restore === undefined)) return;
      // A restore that has ended advises `up` for whatever is left.
      if (restore !== undefined && this.restore === undefined) continue;
      const move = followNextSteps(this.site, this.advice);
      if (move?.command !== undefined) this.choose(move.command);
      retries = move === undefined ? retries + 1 : 0;
      if (retries > retriesMax) return this.judge.checkDeadEnd(this.site, reasons(), "no next step can be followed");
      for (const done of move?.done ?? ["waits"]) this.story.push({ source: "operator", text: `operator: ${done}` });
      if (move !== undefined) followed.push([...move.done, ...this.advice.map(({ reason }) => reason)].join());
      if (followed.filter((done) => done === followed.at(-1)).length > retriesMax)
        return this.judge.reportLoop(reasons());
      this.site = move?.site ?? this.site;
      this.wait();
    }
    this.judge.checkDeadEnd(
      this.site,
      reasons(),
      `following the next steps did not finish the recovery in ${runsMax} runs`,
    );
  }

  wait(): void {
    this.site = { ...this.site, world: advance(endWipedMembers(this.site.world), pauseSeconds, this.scripts) };
  }

  choose(command: Command): void {
    const isSame = command.kind === "restore" && command.source.kind === "same";
    const before = this.restore;
    if (!isSame) this.judge.abandon(this.site);
    if (command.kind === "up") this.restore = undefined;
    else if (!isSame) this.restore = command;
    else this.restore = { ...before, ...command, source: before?.source ?? { kind: "newest-backup" } };
  }

  /** Keeps the commands and IDs that the operator has just read. */
  read(actions: readonly NextAction[]): void {
    this.commands.push(...restoresIn(actions));
    this.judge.outages.see(this.site);
    this.judge.outages.notePrinted(idsIn(actions));
  }

  /** Runs the chosen restore, or else `up`. The run is cancelled after the first step of kind `until`. */
  async run({ until, killed, nodes: onlyNodes }: Limits = {}): Promise<void> {
    const { judge } = this;
    const { identify: _identify, alterFiles = (files) => files, ...parts } = this.parts;
    const opened = this.restore && (await this.open(this.restore, parts));
    if (opened?.kind === "refused") return;
    const site = { ...this.site, ...(opened && { world: opened.world, controlPlane: opened.controlPlane }) };
    const { request, compareFiles: compare } = opened ?? {};
    const compareFiles = compare && ((now: World) => alterFiles(compare(now)));
    let started = 0;
    const outcome = judge.beforeUp(site);
    const holder = memoryWorld(site.world, (now) => outcome.see(now));
    let isCancelled = false;
    const subject = { ...site.recorded, ...parts, controlPlane: site.controlPlane, request, compareFiles, onlyNodes };
    this.scripts = { onEffect: (effect) => judge.onEffect(site, effect) };
    const { result, violations, recorded } = await runUp(subject, holder, {
      isCancelled: () => isCancelled,
      onEffect: this.scripts.onEffect,
      onEvent: (event) => {
        this.note(event);
        opened?.noteEvent?.(event);
        if (event.kind === "step-started" && ++started === killed?.step) {
          const { afterEffects, script } = killed;
          const kill = { node: event.step.node, how: "kill-operator", afterEffects, script, skip: 0 } as const;
          void holder.change((now) => ({ world: { ...now, interruptions: [kill] }, result: undefined }));
        }
        const accepted = event.kind === "planned" ? (event.plan.accepted ?? []) : [];
        outcome.noteAccepted(accepted);
        judge.noteAccepted(accepted);
        if (event.kind === "step-started") outcome.noteStep(event.step.kind);
        isCancelled ||= event.kind === "step-ended" && event.step.kind === until;
      },
    });
    this.site = { ...this.site, world: { ...holder.read(), interruptions: [] }, recorded: recorded ?? site.recorded };
    this.firstState ??= recorded;
    const isFinished = result?.isCancelled === false;
    const blockers = result?.plan.blockers ?? [];
    this.advise(adviceOf(result, this.habits));
    judge.violations.push(...violations, ...outcome.end(this.site.world, isFinished));
    if (isFinished) judge.violations.push(...judge.files.checkTakenBack(this.site.world));
    judge.afterUp(site, this.site.world, isFinished ? blockers.map(({ reason }) => reason) : []);
    this.isHealthy = result !== undefined && isSettled(result.plan) && result.failures.length === 0;
    if (this.isHealthy) judge.checkHealthy(this.site);
    for (const text of this.describeEnd(opened ? "restore" : "up", result)) this.story.push({ source: "up", text });
    if (opened !== undefined && result !== undefined) this.endRestore(opened, result);
  }

  private async open(options: RestoreOptions, parts: PartsUnderTest): Promise<RestoreRun | RestoreRefusal> {
    const opened = await openRestore(this.site, options, `backup-${this.restores++}`, parts);
    this.judge.outages.see(this.site);
    this.judge.noteAccepted(opened.accepted);
    if (opened.kind === "refused") {
      this.isHealthy = false;
      this.advise(adviceOf({ plan: opened }, this.habits));
      for (const { reason, message } of opened.blockers) {
        this.reasons.add(reason);
        this.story.push({ source: "up", text: `restore refused (${reason}): ${message}` });
      }
    } else if (opened.project !== undefined) {
      // The operator keeps the derived project.
      this.judge.noteDerived(this.site, opened.project.controlPlane);
      this.site = { ...this.site, ...opened.project };
      this.restore = { ...options, withoutProject: false };
    }
    return opened;
  }

  private advise(advice: readonly Advice[]): void {
    this.advice = advice;
    this.read(advice.flatMap(({ printed }) => printed));
  }

  /** A restore of data ends once the state records it, a restore of files once it has written them, and a restart at once. */
  private endRestore({ controlPlane: { etcd }, request }: RestoreRun, { plan, applied }: ConvergeResult): void {
    const { lastClusterId } = this.site.recorded;
    const isRecorded = request === "data" && etcd && restoredClusterIds(etcd).some((id) => id === lastClusterId);
    const hasFiles =
      request === "files" && (plan.blockers.length === 0 || applied.some(({ kind }) => kind === "deliverPki"));
    if (isRecorded === true || hasFiles || request === undefined || this.isHealthy) this.choose({ kind: "up" });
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
