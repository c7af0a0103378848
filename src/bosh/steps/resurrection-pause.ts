// Pauses and resumes the resurrector for one deployment during a repair, using a dedicated resurrection config.

import type { Disturbance } from "../../core/disturbance";
import { done, type StepAccess } from "../carry-out";
import { pauseRules, renderPause, renderRules } from "../resurrection";
import type { BoshStepKind, DeploymentStep } from "./step-kind";

/**
 * How many times a run may pause the resurrector again. A run may need another pause if it finds another broken instance after it has
 * removed the first pause. This can happen, for example, if the director was restarting.
 */
export const pauseRepeatsMax = 2;

type PauseStep<Kind extends string> = DeploymentStep<Kind> & { readonly configName: string };

function disturbsResurrector({ deployment }: DeploymentStep): readonly Disturbance[] {
  return [{ kind: "settings", where: deployment, subject: "the resurrector" }];
}

export const pauseResurrection: BoshStepKind<PauseStep<"pauseResurrection">> = {
  kind: "pauseResurrection",
  effects: ["writeResurrectionConfig"],
  disturbs: disturbsResurrector,
  repeatsMax: pauseRepeatsMax,
  describe: ({ deployment }) => `pause the resurrector for ${deployment}`,
  variables: ({ deployment }) => ({ content: renderRules(pauseRules(deployment)) }),
  carryOut: async ({ configName, deployment }, { director, holder, clock }) => {
    const held = holder === undefined ? undefined : { ...holder, sinceMs: clock.nowMs() };
    if (await director.writeConfig(configName, renderPause(deployment, held), "0")) return done;
    return { kind: "failed", message: `another run has just paused the resurrector for '${deployment}'` };
  },
};

const removePause = {
  effects: ["removeResurrectionConfig"],
  disturbs: disturbsResurrector,
  carryOut: async ({ configName }: { readonly configName: string }, { director }: StepAccess) => {
    await director.removeConfig(configName);
    return done;
  },
};

export const resumeResurrection: BoshStepKind<PauseStep<"resumeResurrection">> = {
  ...removePause,
  kind: "resumeResurrection",
  repeatsMax: pauseRepeatsMax,
  describe: () => "resume the resurrector",
};

/** Removes a pause that an interrupted run left behind. */
export const undoPause: BoshStepKind<PauseStep<"undoPause">> = {
  ...removePause,
  kind: "undoPause",
  describe: ({ configName }) => `remove the leftover pause ${configName}`,
};
