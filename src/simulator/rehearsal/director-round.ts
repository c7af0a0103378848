// One round at a simulated director (an operator, the real converge, and how it ended), and the one more fault that every moment of it
// is crossed with.

import type { BoshBlockerReason, BoshDeploymentDeclaration } from "../../bosh/bosh-plan";
import { type BoshPlanner, convergeBosh } from "../../bosh/converge/round";
import { instanceName } from "../../bosh/deployment";
import type { DirectorAccess } from "../../bosh/director-access";
import { planBoshDeployment } from "../../bosh/plan/deployment";
import { cutZonePower, restoreZonePower, type SimulatedInstance, shortName } from "../../bosh/simulated/world";
import { type BoshStep, changedInstances } from "../../bosh/step";
import { isRecoveryError } from "../../core/errors";
import { type DirectorWorld, instanceHealth, strikeInstance } from "../drill/director-site";
import { OperatorKilled } from "../simulated-nodes";
import type { Operator } from "./operator";

/** A director that is in trouble, the same every time that it is made. */
export type DirectorBeginning = Pick<DirectorWorld, "director" | "deployment" | "scopes">;

export interface DirectorExtra {
  readonly kind: "nothing" | "operator" | "restart" | "lock" | "instance" | "zone";
  readonly text: string;
  readonly strike: (beginning: DirectorBeginning, operator: Operator) => void;
  /** Ends what somebody has to end; the rest is the next round's. */
  readonly heal?: (beginning: DirectorBeginning) => void;
  /** Short names of the instances that it takes out of order itself. */
  readonly troubled: readonly string[];
  /** Reasons for refusing that it gives while it lasts; a lost quorum gives its own. */
  readonly reasons: readonly BoshBlockerReason[];
}

// What a fault leads to was not shown when the round began; the next one shows and mends it.
const unseen: readonly BoshBlockerReason[] = ["not-agreed"];
// What the lost task of a director held stays held for a while; with few VMs a dark zone looks like trouble of each.
const lasting: readonly BoshBlockerReason[] = ["remedies-exhausted", "not-agreed"];

/**
 * Every one more fault at a director. `troubled`: instances that are out of order from the beginning. Of instances that are
 * alike (one group, in one zone, in order or not) one stands for all.
 */
export function directorExtras(
  { deployment }: DirectorBeginning,
  troubled: ReadonlySet<string>,
): readonly DirectorExtra[] {
  const services = deployment.instances.filter(({ lifecycle }) => lifecycle === "service");
  const alike = new Map(
    services.map((instance) => [`${instance.group} ${instance.zone} ${troubled.has(shortName(instance))}`, instance]),
  );
  const zones = [...new Set(services.map(({ zone }) => zone))].sort();
  const none = { troubled: [], reasons: unseen };
  return [
    { kind: "nothing", text: "nothing more goes wrong", strike: () => {}, troubled: [], reasons: [] },
    {
      ...none,
      kind: "operator",
      text: "the operator's machine is killed; the director goes on with its task",
      strike: (_, operator) => operator.kill(),
    },
    {
      ...none,
      kind: "operator",
      text: "the operator's link to the director is cut",
      strike: (_, operator) => operator.cut(),
    },
    {
      kind: "restart",
      text: "the director restarts: its tasks are lost as they stand",
      strike: ({ director }) => director.restart(),
      troubled: [],
      reasons: lasting,
    },
    {
      ...none,
      kind: "lock",
      text: "somebody else's scan holds the deployment",
      strike: ({ director }) => void director.startScan(deployment.name, { user: "colleague", contextId: "" }),
    },
    ...[...alike.values()].flatMap((one) => {
      const instance = shortName(one);
      const faults = [
        { kind: "vm-lost", instance },
        { kind: "agent-hung", instance },
        { kind: "process-failed", instance, process: one.jobs.at(-1) ?? "", stuck: false },
      ] as const;
      return faults.map(
        (fault): DirectorExtra => ({
          kind: "instance",
          text: `${fault.kind.replace("-", " ")} on ${instance}`,
          strike: (beginning) => void strikeInstance(beginning.deployment, fault),
          troubled: [instance],
          reasons: unseen,
        }),
      );
    }),
    ...zones.map(
      (zone): DirectorExtra => ({
        kind: "zone",
        text: `zone ${zone} loses power`,
        strike: ({ director }) => cutZonePower(director.world, zone),
        heal: ({ director }) => restoreZonePower(director.world, zone),
        troubled: deployment.instances.filter((instance) => instance.zone === zone).map(shortName),
        reasons: ["zone-down", ...lasting],
      }),
    ),
  ];
}

/** Does everything of it run, as the world has it? */
export function isSound(director: DirectorBeginning["director"], instance: SimulatedInstance): boolean {
  return instance.lifecycle === "errand" || instanceHealth({ director }, instance).health === "up";
}

export interface DirectorSubject {
  readonly open: () => DirectorBeginning;
  readonly declaration: BoshDeploymentDeclaration;
  readonly seed: string;
  /** What of the beginning is no part of it, in words: a director does not see it. */
  readonly leftOut: readonly string[];
  /** The planner under test. Default: the real one. */
  readonly planner?: BoshPlanner;
  /** Replaces the director's client, to test the checkers with a faulty one. */
  readonly wrapDirector?: (access: DirectorAccess) => DirectorAccess;
}

export function troubledOf({ director, deployment }: DirectorBeginning): Set<string> {
  return new Set(deployment.instances.filter((instance) => !isSound(director, instance)).map(shortName));
}

/** Does everything run that has to? */
export function isWell(beginning: DirectorBeginning): boolean {
  return troubledOf(beginning).size === 0;
}

export function titleOf(step: BoshStep): string {
  const where = whereOf(step);
  return where === "" ? step.kind : `${step.kind} ${where}`;
}

const namesShown = 3;

/** The instances that a step changes, as many as a line has room for; empty for none. */
export function whereOf(step: BoshStep): string {
  const names = changedInstances(step).map(instanceName);
  const more = names.length - namesShown;
  return `${names.slice(0, namesShown).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

/** Told when a step begins (undefined), and how it ended: "" for well. */
export type Hear = (step: BoshStep, failure: string | undefined) => void;
export type RoundEnd =
  | { readonly kind: "ended"; readonly result: Awaited<ReturnType<typeof convergeBosh>> }
  /** The operator was killed, or the director could not be reached. */
  | { readonly kind: "broken"; readonly reason: string };

/** Runs the converge once, to its end or until its operator is gone. */
export async function runRound(
  { declaration, planner = planBoshDeployment }: DirectorSubject,
  { director }: DirectorBeginning,
  { reach }: Operator,
  hear: Hear,
): Promise<RoundEnd> {
  try {
    const result = await convergeBosh({
      ...reach,
      clock: director.clock,
      declaration,
      planner,
      onEvent: (event) => {
        if (event.kind === "step-started") hear(event.step, undefined);
        if (event.kind === "step-ended") hear(event.step, event.outcome.kind === "done" ? "" : event.outcome.message);
      },
    });
    return { kind: "ended", result };
  } catch (error) {
    if (error instanceof OperatorKilled) return { kind: "broken", reason: "operator-killed" };
    if (isRecoveryError(error) && error.code !== "invariant") return { kind: "broken", reason: error.code };
    throw error;
  }
}
