// Our pause of the resurrector: it keeps it off one deployment, by a resurrection config of its own name, while that is operated on.

import { done, type StepAccess } from "../carry-out";
import { pauseRules, renderPause, renderRules } from "../resurrection";
import type { BoshStepKind, DeploymentStep } from "./step-kind";

/** A fault can show only after the pause was removed, for example when the director was restarting. */
export const pauseRepeatsMax = 2;

type PauseStep<Kind extends string> = DeploymentStep<Kind> & { readonly configName: string };

export const pauseResurrection: BoshStepKind<PauseStep<"pauseResurrection">> = {
  kind: "pauseResurrection",
  effects: ["writeResurrectionConfig"],
  repeatsMax: pauseRepeatsMax,
  describe: ({ deployment }) => `hold the resurrector off ${deployment}`,
  variables: ({ deployment }) => ({ content: renderRules(pauseRules(deployment)) }),
  carryOut: async ({ configName, deployment }, { director, holder, clock }) => {
    const held = holder === undefined ? undefined : { ...holder, sinceMs: clock.nowMs() };
    if (await director.writeConfig(configName, renderPause(deployment, held), "0")) return done;
    return { kind: "failed", message: `somebody else paused the resurrector for '${deployment}' just now` };
  },
};

const takingBack = {
  effects: ["removeResurrectionConfig"],
  carryOut: async ({ configName }: { readonly configName: string }, { director }: StepAccess) => {
    await director.removeConfig(configName);
    return done;
  },
};

export const resumeResurrection: BoshStepKind<PauseStep<"resumeResurrection">> = {
  ...takingBack,
  kind: "resumeResurrection",
  repeatsMax: pauseRepeatsMax,
  describe: () => "put the resurrector back",
};

/** The same for a pause that an interrupted run left behind. */
export const undoPause: BoshStepKind<PauseStep<"undoPause">> = {
  ...takingBack,
  kind: "undoPause",
  describe: ({ configName }) => `take back the pause ${configName} that was left behind`,
};
