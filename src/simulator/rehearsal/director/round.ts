// Runs one round (one `up` by one operator) against a simulated BOSH director, and defines the faults to inject during it.

import type { BoshBlockerReason, BoshDeploymentDeclaration } from "../../../bosh/bosh-plan";
import { type BoshPlanner, convergeBosh } from "../../../bosh/converge/round";
import { instanceName } from "../../../bosh/deployment";
import type { DirectorAccess } from "../../../bosh/director-access";
import { planBoshDeployment } from "../../../bosh/plan/deployment";
import { cutZonePower, restoreZonePower, type SimulatedInstance, shortName } from "../../../bosh/simulated/world";
import { type BoshStep, changedInstances } from "../../../bosh/step";
import { isRecoveryError } from "../../../core/errors";
import { type DirectorWorld, injectInstanceFault, instanceHealth } from "../../drill/director/site";
import { OperatorKilled } from "../../simulated-nodes";
import type { Operator } from "../operator";

/** The initial state of a rehearsal: a director with a broken deployment. It is identical each time it is created. */
export type DirectorStartState = Pick<DirectorWorld, "director" | "deployment" | "scopes">;

export interface InjectedDirectorFault {
  readonly kind: "nothing" | "operator" | "restart" | "lock" | "instance" | "zone";
  readonly text: string;
  readonly strike: (beginning: DirectorStartState, operator: Operator) => void;
  /** Clears a fault that Quorate cannot repair, such as a zone's power loss. The next round repairs the remaining damage. */
  readonly heal?: (beginning: DirectorStartState) => void;
  /** Short names of the instances that this fault breaks directly. */
  readonly troubled: readonly string[];
  /** The refusal reasons that this fault justifies while it lasts. Reasons for a lost quorum are handled separately. */
  readonly reasons: readonly BoshBlockerReason[];
}

// An injected fault justifies "not-agreed", because its repair was not in the approved plan. The next round plans and applies that repair.
const unseen: readonly BoshBlockerReason[] = ["not-agreed"];
// A director restart and a zone outage also justify "remedies-exhausted". After a restart, a lost task keeps its locks for a while. In a
// zone with few VMs, an outage looks like separate VM failures.
const lasting: readonly BoshBlockerReason[] = ["remedies-exhausted", "not-agreed"];

/**
 * Returns every fault to inject at a director. `troubled` names the instances that are unhealthy from the start. Instances with the
 * same group, zone and health are equivalent, so only one of them gets faults.
 */
export function injectableDirectorFaults(
  { deployment }: DirectorStartState,
  troubled: ReadonlySet<string>,
): readonly InjectedDirectorFault[] {
  const services = deployment.instances.filter(({ lifecycle }) => lifecycle === "service");
  const alike = new Map(
    services.map((instance) => [`${instance.group} ${instance.zone} ${troubled.has(shortName(instance))}`, instance]),
  );
  const zones = [...new Set(services.map(({ zone }) => zone))].sort();
  const none = { troubled: [], reasons: unseen };
  return [
    { kind: "nothing", text: "no additional fault", strike: () => {}, troubled: [], reasons: [] },
    {
      ...none,
      kind: "operator",
      text: "the operator's machine crashes; the director continues its task",
      strike: (_, operator) => operator.kill(),
    },
    {
      ...none,
      kind: "operator",
      text: "the operator loses the connection to the director",
      strike: (_, operator) => operator.cut(),
    },
    {
      kind: "restart",
      text: "the director restarts and loses its running tasks",
      strike: ({ director }) => director.restart(),
      troubled: [],
      reasons: lasting,
    },
    {
      ...none,
      kind: "lock",
      text: "another user's scan holds the deployment lock",
      strike: ({ director }) => void director.startScan(deployment.name, { user: "colleague", contextId: "" }),
    },
    ...[...alike.values()].flatMap((target) => {
      const instance = shortName(target);
      const faults = [
        { kind: "vm-lost", instance },
        { kind: "agent-hung", instance },
        { kind: "process-failed", instance, process: target.jobs.at(-1) ?? "", stuck: false },
      ] as const;
      return faults.map(
        (fault): InjectedDirectorFault => ({
          kind: "instance",
          text: `${fault.kind.replace("-", " ")} on ${instance}`,
          strike: (beginning) => void injectInstanceFault(beginning.deployment, fault),
          troubled: [instance],
          reasons: unseen,
        }),
      );
    }),
    ...zones.map(
      (zone): InjectedDirectorFault => ({
        kind: "zone",
        text: `zone ${zone} loses power`,
        strike: ({ director }) => cutZonePower(director.world, zone),
        heal: ({ director }) => restoreZonePower(director.world, zone),
        troubled: deployment.instances.filter((instance) => instance.zone === zone).map(shortName),
        reasons: ["zone-down", "trial-failed", ...lasting],
      }),
    ),
  ];
}

/** Checks whether all of an instance's processes are really running. Errands always count as healthy. */
export function isInstanceUp(director: DirectorStartState["director"], instance: SimulatedInstance): boolean {
  return instance.lifecycle === "errand" || instanceHealth({ director }, instance).health === "up";
}

export interface DirectorSubject {
  readonly open: () => DirectorStartState;
  readonly declaration: BoshDeploymentDeclaration;
  readonly seed: string;
  /** Descriptions of the scenario's faults that are not simulated, because a director cannot observe them. */
  readonly leftOut: readonly string[];
  /** The planner under test. Default: the real one. */
  readonly planner?: BoshPlanner;
  /** Replaces the director's client, to test the checkers with a faulty one. */
  readonly wrapDirector?: (access: DirectorAccess) => DirectorAccess;
}

export function unhealthyInstanceNames({ director, deployment }: DirectorStartState): Set<string> {
  return new Set(deployment.instances.filter((instance) => !isInstanceUp(director, instance)).map(shortName));
}

/** Checks whether every instance is healthy. */
export function areAllInstancesUp(beginning: DirectorStartState): boolean {
  return unhealthyInstanceNames(beginning).size === 0;
}

export function titleOf(step: BoshStep): string {
  const where = whereOf(step);
  return where === "" ? step.kind : `${step.kind} ${where}`;
}

const namesShown = 3;

/** Lists the instances that a step changes, shortened to fit on one line. Empty if it changes none. */
export function whereOf(step: BoshStep): string {
  const names = changedInstances(step).map(instanceName);
  const more = names.length - namesShown;
  return `${names.slice(0, namesShown).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

/** Called when a step starts and when it finishes. `failure` is undefined at the start, "" after a success, and otherwise the error. */
export type BoshStepListener = (step: BoshStep, failure: string | undefined) => void;
export type RoundEnd =
  | { readonly kind: "ended"; readonly result: Awaited<ReturnType<typeof convergeBosh>> }
  /** The operator was killed, or the director could not be reached. */
  | { readonly kind: "broken"; readonly reason: string };

/** Runs the repair loop of `up` once, until it finishes or the operator is killed or disconnected. */
export async function runRound(
  { declaration, planner = planBoshDeployment }: DirectorSubject,
  { director }: DirectorStartState,
  { reach }: Operator,
  onStep: BoshStepListener,
): Promise<RoundEnd> {
  try {
    const result = await convergeBosh({
      ...reach,
      clock: director.clock,
      declaration,
      planner,
      onEvent: (event) => {
        if (event.kind === "step-started") onStep(event.step, undefined);
        if (event.kind === "step-ended") onStep(event.step, event.outcome.kind === "done" ? "" : event.outcome.message);
      },
    });
    return { kind: "ended", result };
  } catch (error) {
    if (error instanceof OperatorKilled) return { kind: "broken", reason: "operator-killed" };
    if (isRecoveryError(error) && error.code !== "invariant") return { kind: "broken", reason: error.code };
    throw error;
  }
}
