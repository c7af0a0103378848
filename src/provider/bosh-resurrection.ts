// The resource quorate:index:BoshResurrection: the resurrector's switch and its named rules. Configs of other names are left alone.

import { z } from "zod";
import { systemClock } from "../adapters/system-clock";
import { observeResurrection } from "../bosh/converge/observe";
import { convergeResurrection } from "../bosh/converge/resurrection";
import { isHolderAlive } from "../bosh/director/pause-holder";
import type { DirectorAccess } from "../bosh/director-access";
import { directorField } from "../bosh/director-declaration";
import {
  diffResurrection,
  explainMeltdown,
  type ResurrectionDeclaration,
  type ResurrectionDrift,
} from "../bosh/plan/resurrection";
import { leftPauses, pauseConfigName, type ResurrectionState, resurrectionRuleSchema } from "../bosh/resurrection";
import { resurrectionStep } from "../bosh/text/resurrection-steps";
import type { Clock } from "../core/clock";
import { isJsonList, isJsonObject, type JsonObject, type JsonValue, mapValues, objectAt, textsAt } from "../core/json";
import { knownFields } from "../core/known-fields";
import { diffProperties } from "../core/property-diff";
import type { OpenDirector } from "./open-director";
import { failureReasons, isNew, type ResourceContext, type ResourceType, resourceType } from "./resource";
import { ResurrectionLog, resurrectionPlanEntry } from "./resurrection-record";

const configName = z
  .string()
  .min(1, "must be a name")
  .refine(
    (name) => !name.startsWith(pauseConfigName("")),
    `must not begin with ${pauseConfigName("")}: those are pauses`,
  );

const configSchema = z
  .strictObject({ rules: z.array(resurrectionRuleSchema).describe("In the order in which the director stores them.") })
  .meta({ id: "ResurrectionConfig", description: "A resurrection config." });

export const boshResurrectionSchema = z.strictObject({
  director: directorField,
  enabled: z.boolean().default(true).describe("The global switch, for every deployment of the director."),
  configs: z
    .record(configName, configSchema)
    .default({})
    .describe("Resurrection configs by name. Configs of other names are left alone."),
  deployments: z
    .array(z.string().min(1, "must be a deployment's name"))
    .default([])
    .describe(
      "Deployments whose left-over pauses are removed (if empty: those of all), and for which preview says how many VMs must be down before the resurrector stops acting.",
    ),
  // Only a read fills it, so that a pause that was left behind shows as a difference.
  leftPauses: z.array(z.string()).max(0, "is filled by a read only").default([]).meta({ previewOnly: true }),
});
const lookSchema = z.object(boshResurrectionSchema.shape).pick({ director: true, deployments: true });

interface Look {
  readonly inputs: JsonObject;
  readonly deployments: readonly string[];
  readonly director: DirectorAccess;
  readonly state: ResurrectionState;
  /** Names of the configs that are declared or were: one that was removed by hand is missing from what a read recorded. */
  readonly configNames: readonly string[];
}

export function boshResurrectionResource(openDirector: OpenDirector, clock: Clock = systemClock()): ResourceType {
  return resourceType<Look>({
    name: "BoshResurrection",
    schema: boshResurrectionSchema,
    diff: (recorded, news) => diffProperties(sortFilters(recorded), sortFilters(news)),

    async look(inputs, { recorded }) {
      // An earlier read may have put values into the other inputs that nobody could declare.
      const { director: access, deployments } = lookSchema.parse(inputs);
      const director = openDirector(access);
      const configNames = [...new Set([...namesOf(inputs), ...(textsAt(recorded, "configNames") ?? [])])].sort();
      return { inputs, deployments, director, configNames, state: await observeResurrection(director, isHolderAlive) };
    },
    logNotes,
    // A read records nothing: it compares with the inputs of the last run, which the program may have changed since.
    async logPlan(look, context) {
      const drifts = diffResurrection(declarationOf(look.inputs), look.state);
      const record = drifts.length === 0 ? undefined : context.openRecord(clock);
      if (record === undefined) await context.log("info", ...drifts.map(describeDrift));
      else record.add(resurrectionPlanEntry(drifts));
      if (isNew(context)) await logNotes(look, context);
    },
    liveInputs,
    outputs: (inputs, { configNames }) => ({ ...inputs, configNames }),
    expectedOutputs: (inputs) => ({ ...inputs, configNames: namesOf(inputs) }),

    async converge(inputs, context) {
      const director = openDirector(lookSchema.parse(inputs).director);
      const observe = () => observeResurrection(director, isHolderAlive);
      const configNames = namesOf(inputs);
      const stateOf = (live: JsonObject, reasons: readonly string[]) => ({
        inputs: live,
        outputs: { ...live, configNames },
        reasons,
      });
      // An error here fails the update: nothing has been changed yet.
      const before = await observe();
      const declared = declarationOf(inputs);
      if (diffResurrection(declared, before).length === 0) return stateOf(inputs, []);
      const log = new ResurrectionLog(context, clock);
      try {
        const left = await convergeResurrection(declared, director, isHolderAlive, log);
        const reasons = left.map((drift) => {
          const why = log.isAgreed(drift) ? "another client changed it again" : "not in the preview that was confirmed";
          return `${resurrectionStep(drift).reason} (${why}); run \`quorate up\` again`;
        });
        const live = left.length === 0 ? inputs : liveInputs(inputs, { configNames, state: await observe() });
        log.end(left, reasons);
        return stateOf(live, reasons);
      } catch (error) {
        const reasons = failureReasons(error);
        const state = await observe().catch((again: unknown) => {
          failureReasons(again);
          return before;
        });
        log.end(diffResurrection(declared, state), reasons);
        return stateOf(liveInputs(inputs, { configNames, state }), reasons);
      }
    },
  });
}

function declarationOf(inputs: JsonObject): ResurrectionDeclaration {
  const { enabled, configs, deployments } = boshResurrectionSchema.parse(inputs);
  return { isOn: enabled, deployments, configs: Object.entries(configs).map(([name, { rules }]) => ({ name, rules })) };
}

function liveInputs(inputs: JsonObject, { configNames, state }: Pick<Look, "configNames" | "state">): JsonObject {
  const configs = state.configs
    .filter(({ name }) => configNames.includes(name))
    // JSON leaves out what is undefined.
    .map(({ name, rules }) => [name, JSON.parse(JSON.stringify({ rules }))]);
  return {
    ...inputs,
    ...knownFields({ enabled: state.isOn }),
    configs: Object.fromEntries(configs),
    leftPauses: leftPauses(state, textsAt(inputs, "deployments")),
  };
}

// The order of names in a filter means nothing; that of rules does.
function sortFilters(inputs: JsonObject): JsonObject {
  const sorted = (value: JsonValue): JsonValue => {
    if (isJsonList(value))
      return value.every((item) => typeof item === "string") ? [...value].sort() : value.map(sorted);
    return isJsonObject(value) ? mapValues(value, sorted) : value;
  };
  return inputs.configs === undefined ? inputs : { ...inputs, configs: sorted(inputs.configs) };
}

function namesOf(inputs: JsonObject): readonly string[] {
  return Object.keys(objectAt(inputs, "configs")).sort();
}

function describeDrift(drift: ResurrectionDrift): string {
  const { reason, title, command } = resurrectionStep(drift);
  return `${reason}; up will ${title}: ${command}`;
}

async function logNotes({ inputs, state, deployments, director }: Look, context: ResourceContext): Promise<void> {
  if (state.isOn === undefined) {
    const declared = inputs.enabled === false ? "off" : "on";
    await context.log(
      "info",
      `the resurrector is declared ${declared}; its switch cannot be read, so it is left alone`,
    );
  }
  for (const deployment of deployments) {
    try {
      const placements = await director.observePlacements(deployment);
      const vms = placements.filter(({ expectsVm }) => expectsVm).length;
      await context.log("info", explainMeltdown(deployment, vms));
    } catch (error) {
      // Only the explanation is missing: the resurrector itself could be read.
      await context.log("warning", ...failureReasons(error));
    }
  }
}
