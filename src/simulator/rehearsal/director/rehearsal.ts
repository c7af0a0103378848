// Rehearses the repair of a BOSH deployment by running the real repair loop of `up` against a simulated director. Each case injects one
// fault, either before a mutating request or at a state change during a request. Further rounds (runs of `up`) then continue the repair,
// first with the fault present and then with the fault cleared.

import { shortName } from "../../../bosh/simulated/world";
import { type BoshStep, boshEffects } from "../../../bosh/step";
import { DirectorTruth } from "../../checkers/director-truth";
import {
  changingRequests,
  checkEnd,
  checkPause,
  checkReasons,
  configNames,
  DirectorWatch,
} from "../../checkers/director-watch";
import type { Violation } from "../../checkers/violation";
import { Operator } from "../operator";
import { type CaseEnd, type PlayedCase, type SearchOptions, search } from "../search";
import type { Rehearsal, WalkedStep } from "../summary";
import { handoverFor, startByHand } from "./handover";
import {
  areAllInstancesUp,
  type BoshStepListener,
  type DirectorStartState,
  type DirectorSubject,
  type InjectedDirectorFault,
  injectableDirectorFaults,
  type RoundEnd,
  runRound,
  titleOf,
  unhealthyInstanceNames,
  whereOf,
} from "./round";

interface DirectorMoment {
  /** When to inject: before the nth mutating request (starting at 1), after `ms` milliseconds, or, if neither is set, after the run. */
  readonly at: { readonly request?: number; readonly ms?: number };
  /** The completed steps, and the progress of the current step. */
  readonly prefix: readonly string[];
}

const pollMs = 1000;
const watchMs = 5000;
// The pause between rounds, long enough for the health monitor to notice every change.
const quietMs = 300_000;
const roundsMax = 4;

/** Rehearses the repair of a deployment from the director's current state. `kinds` limits the injected faults; default: all. */
export async function rehearseDirector(
  subject: DirectorSubject,
  options: SearchOptions & { readonly kinds?: readonly InjectedDirectorFault["kind"][] } = {},
): Promise<Rehearsal<BoshStep>> {
  const first = subject.open();
  const troubled = unhealthyInstanceNames(first);
  const { moments, walked } = await walk(subject);
  const extras = injectableDirectorFaults(first, troubled).filter(({ kind }) => options.kinds?.includes(kind) ?? true);
  const play = (moment: DirectorMoment, extra: InjectedDirectorFault) => playCase(subject, moment, extra);
  const services = first.deployment.instances.filter(({ lifecycle }) => lifecycle === "service");
  const excluded = subject.leftOut.length === 0 ? "" : `; not simulated: ${subject.leftOut.join(", ")}`;
  return {
    ...(await search({ moments, extrasAt: () => extras, play }, options)),
    what: `Deployment with ${services.length} instances; unhealthy: ${[...troubled].join(", ") || "none"}${excluded}`,
    seed: subject.seed,
    walked,
    proof: proofOf(subject),
    remarks: [],
    members: services.map((instance) => {
      const name = shortName(instance);
      return { name, health: troubled.has(name) ? "down" : "up", detail: troubled.has(name) ? "unhealthy" : "running" };
    }),
  };
}

function proofOf({ declaration }: DirectorSubject): readonly string[] {
  const hasEtcd = declaration.quorumGroups.some((group) => group.hasEtcd);
  return [
    "the plan never loses a quorum that would have survived the faults",
    `members of a quorum group are changed one at a time${hasEtcd ? ", after a snapshot is stored" : ""}; healthy instances are not changed`,
    "no instance outside the plan is stopped or recreated, and no run reports success while an instance is down",
    "if the resurrector is paused, it is resumed afterwards",
    "every run restores the deployment or stops for a valid reason, and the repair continues once the fault is cleared",
  ];
}

/** Serializes the observable state, to detect changes during a step. */
function worldText({ director, deployment }: DirectorStartState): string {
  const instances = deployment.instances.map(({ vm, disks, state }) => [
    vm,
    disks.map((disk) => disk.isMounted),
    state,
  ]);
  return JSON.stringify([instances, director.configs.latest({ type: "resurrection" })]);
}

/** Runs the plan without injected faults, and collects the points at which a fault can be injected. */
async function walk(subject: DirectorSubject) {
  const beginning = subject.open();
  const { clock } = beginning.director;
  const beganMs = clock.nowMs();
  const moments: DirectorMoment[] = [];
  const walked: WalkedStep<BoshStep>[] = [];
  let under: { readonly title: string; changes: number } | undefined;
  let last = worldText(beginning);
  let requests = 0;
  const note = (at: DirectorMoment["at"], text?: string) => {
    moments.push({ at, prefix: [...walked.map(({ title }) => title), ...(text === undefined ? [] : [text])] });
  };
  let isOver = false;
  const poll = () => {
    if (isOver) return;
    const text = worldText(beginning);
    if (text !== last && under !== undefined) {
      under.changes += 1;
      note({ ms: clock.nowMs() - beganMs }, `${under.title}: in progress, after change ${under.changes}`);
    }
    last = text;
    clock.after(pollMs, poll);
  };
  clock.after(pollMs, poll);
  const operator = new Operator(
    beginning,
    (method) => {
      if (!changingRequests.has(method)) return;
      requests += 1;
      note({ request: requests }, `${under?.title ?? "end of the run"}: before ${method}`);
    },
    subject.wrapDirector,
  );
  await runRound(subject, beginning, operator, (step, failure) => {
    if (failure === undefined) {
      under = { title: titleOf(step), changes: 0 };
      return;
    }
    under = undefined;
    const isDone = failure === "";
    walked.push({
      step,
      title: titleOf(step),
      node: whereOf(step) || step.deployment,
      effects: isDone ? boshEffects(step) : [],
      refusal: isDone ? undefined : failure,
    });
  });
  isOver = true;
  note({});
  return { moments, walked };
}

async function playCase(
  subject: DirectorSubject,
  moment: DirectorMoment,
  extra: InjectedDirectorFault,
): Promise<PlayedCase> {
  const beginning = subject.open();
  const { director } = beginning;
  const { clock } = director;
  const configs = configNames(director);
  const watched = { ...beginning, declaration: subject.declaration, troubled: unhealthyInstanceNames(beginning) };
  const violations: Violation[] = [];
  const story: string[] = [];
  let isInjected = false;
  let first: Operator | undefined;
  const inject = () => {
    if (isInjected || first === undefined) return;
    isInjected = true;
    for (const name of extra.troubled) watched.troubled.add(name);
    extra.strike(beginning, first);
  };
  const truth = new DirectorTruth(beginning);
  const onStep: BoshStepListener = (step, failure) => {
    if (failure === undefined) truth.stepStarted(step);
    if (isInjected && failure !== undefined)
      story.push(`${titleOf(step)}${failure === "" ? "" : ` failed: ${failure}`}`);
  };
  const watches: DirectorWatch[] = [];
  let requests = 0;
  // Once an admin takes over, the admin runs all later rounds.
  let { scopes } = beginning;
  const newOperator = () => {
    const operator: Operator = new Operator(
      { director, scopes },
      (method, args) => {
        if (method === "observePlacements") truth.observationStarted();
        if (changingRequests.has(method)) requests += 1;
        const isDue = !isInjected && requests === moment.at.request;
        if (isDue) inject();
        // Skip the check if the fault was injected just before this request: quorate chose the request before it could observe the fault.
        if (!isDue || extra.kind === "nothing") watch.check(method, args);
      },
      subject.wrapDirector,
    );
    const watch = new DirectorWatch(watched, () => operator.quorum.snapshots.length);
    watches.push(watch);
    return operator;
  };
  let isOver = false;
  const keepWatch = () => {
    watches.at(-1)?.checkQuorums();
    if (!isOver) clock.after(watchMs, keepWatch);
  };
  const play = async (operator: Operator): Promise<RoundEnd> => {
    const startsAfterFault = isInjected;
    const round = await runRound(subject, beginning, operator, onStep);
    violations.push(...checkPause(round, director, configs), ...truth.checkAllClear(round));
    violations.push(...checkReasons(round, extra, watched, startsAfterFault || extra.kind === "nothing"));
    return round;
  };

  first = newOperator();
  if (moment.at.ms !== undefined) clock.after(moment.at.ms, inject);
  keepWatch();
  let round = await play(first);
  let end = isInjected ? endOf(round, areAllInstancesUp(beginning)) : undefined;
  inject();
  for (let next = 0; next === 0 || (next < roundsMax && !areAllInstancesUp(beginning)); next += 1) {
    const blockers = round.kind === "ended" ? round.result.plan.blockers : [];
    const handovers = blockers
      .map((blocker) => handoverFor(beginning, blocker))
      .filter((handover) => handover !== undefined);
    for (const { need, instance } of handovers) if (need === "start") startByHand(beginning, instance);
    await clock.sleep(quietMs);
    if (next > 0) extra.heal?.(beginning);
    if (handovers.some(({ need }) => need === "admin")) scopes = ["bosh.admin"];
    round = await play(newOperator());
    end ??= endOf(round, areAllInstancesUp(beginning));
  }
  violations.push(...checkEnd(round, watched));
  if (areAllInstancesUp(beginning)) {
    // This extra round must change nothing. If an outage is declared, every round scans for unresponsive VMs, but a scan is not a change.
    await play(newOperator());
    violations.push(...watches.slice(-1).flatMap((watch) => watch.checkIdle()));
  }
  isOver = true;
  violations.unshift(...truth.checkOperations());
  violations.push(...watches.flatMap((watch) => watch.violations));
  return { prefix: moment.prefix, extra: extra.text, story, end: end ?? { outcome: "" }, violations };
}

function endOf(round: RoundEnd, isRestored: boolean): CaseEnd {
  if (round.kind === "broken")
    return {
      outcome: `broken off by ${round.reason}, for the next round`,
      description: `interrupted (${round.reason}); the next run continues the repair`,
    };
  if (isRestored) return { outcome: "restored" };
  const { plan, failures } = round.result;
  const reasons = [...new Set([...plan.blockers, ...plan.putOff].map(({ reason }) => reason))].sort();
  if (reasons.length > 0) return { outcome: "refused", reasons };
  if (failures.length > 0)
    return {
      outcome: "given up with its reason, for the next round",
      description: "stopped with an error; the next run continues the repair",
    };
  return { outcome: "before it could see the fault", description: "finished before the fault could be observed" };
}
