// The resource quorate:index:BoshResurrection. Manages the resurrector's global switch and the declared configs; ignores other configs.
// It also removes leftover pauses. A pause is a config that quorate adds to turn off the resurrector while it repairs a deployment.

import { z } from "zod";
import { systemClock } from "../../adapters/system-clock";
import { observeResurrection } from "../../bosh/converge/observe";
import { convergeResurrection } from "../../bosh/converge/resurrection";
import { isHolderAlive } from "../../bosh/director/pause-holder";
import type { DirectorAccess } from "../../bosh/director-access";
import { directorField } from "../../bosh/director-declaration";
import {
  diffResurrection,
  explainMeltdown,
  type ResurrectionDeclaration,
  type ResurrectionDrift,
} from "../../bosh/plan/resurrection";
import {
  leftoverPauses,
  pauseConfigName,
  type ResurrectionState,
  resurrectionRuleSchema,
} from "../../bosh/resurrection";
import { resurrectionStep } from "../../bosh/text/resurrection-steps";
import type { Clock } from "../../core/clock";
import {
  isJsonList,
  isJsonObject,
  type JsonObject,
  type JsonValue,
  mapValues,
  objectAt,
  stringsAt,
} from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { diffProperties } from "../../core/property-diff";
import type { OpenDirector } from "../../runs/open/director";
import { failureReasons, isNew, type ResourceContext, type ResourceType, resourceType } from "../resource";
import { ResurrectionLog, resurrectionPlanEntry } from "./resurrection-record";

const configName = z
  .string()
  .min(1, "must be a name")
  .refine(
    (name) => !name.startsWith(pauseConfigName("")),
    `must not start with ${pauseConfigName("")}: that prefix is reserved for pauses`,
  );

const configSchema = z
  .strictObject({
    rules: z.array(resurrectionRuleSchema).describe("The rules, in the order in which the director stores them."),
  })
  .meta({ id: "ResurrectionConfig", description: "A resurrection config." });

export const boshResurrectionSchema = z.strictObject({
  director: directorField,
  enabled: z
    .boolean()
    .default(true)
    .describe("Whether the resurrector is on. Applies to every deployment of the director."),
  configs: z
    .record(configName, configSchema)
    .default({})
    .describe("Resurrection configs by name. Configs with other names are not changed."),
  deployments: z
    .array(z.string().min(1, "must be a deployment name"))
    .default([])
    .describe(
      "Deployments whose leftover pauses are removed (all deployments if empty). For each listed deployment, preview reports how many VMs must be down before the resurrector stops acting.",
    ),
  // Users never set this field. A Pulumi read (refresh) fills it, so that a leftover pause shows as a difference.
  leftPauses: z.array(z.string()).max(0, "is read-only and must not be set").default([]).meta({ previewOnly: true }),
});
const accessSchema = z.object(boshResurrectionSchema.shape).pick({ director: true, deployments: true });

interface Observed {
  readonly inputs: JsonObject;
  readonly deployments: readonly string[];
  readonly director: DirectorAccess;
  readonly state: ResurrectionState;
  /**
   * Names of the configs that are or were declared. The inputs do not always list them all: if a config was deleted manually, a Pulumi
   * read (refresh) removes it from the inputs.
   */
  readonly configNames: readonly string[];
}

export function boshResurrectionResource(openDirector: OpenDirector, clock: Clock = systemClock()): ResourceType {
  return resourceType<Observed>({
    name: "BoshResurrection",
    schema: boshResurrectionSchema,
    diff: (recorded, news) => diffProperties(sortFilters(recorded), sortFilters(news)),

    async observe(inputs, { recorded }) {
      // Parse only `director` and `deployments`. In the other fields, an earlier read may have stored live values that the schema rejects.
      const { director: access, deployments } = accessSchema.parse(inputs);
      const director = openDirector(access);
      const configNames = [...new Set([...namesOf(inputs), ...(stringsAt(recorded, "configNames") ?? [])])].sort();
      return { inputs, deployments, director, configNames, state: await observeResurrection(director, isHolderAlive) };
    },
    logNotes,
    // Add the plan to the run record here, not during a read. A read sees the last run's inputs, and the program may have changed since.
    async logPlan(observed, context) {
      const drifts = diffResurrection(declarationOf(observed.inputs), observed.state);
      const record = drifts.length === 0 ? undefined : context.openRecord(clock);
      if (record === undefined) await context.log("info", ...drifts.map(describeDrift));
      else record.add(resurrectionPlanEntry(drifts));
      if (isNew(context)) await logNotes(observed, context);
    },
    liveInputs,
    outputs: (inputs, { configNames }) => ({ ...inputs, configNames }),
    expectedOutputs: (inputs) => ({ ...inputs, configNames: namesOf(inputs) }),

    async converge(inputs, context) {
      const director = openDirector(accessSchema.parse(inputs).director);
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
          const why = log.isAgreed(drift) ? "another client changed it again" : "not in the confirmed preview";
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

function liveInputs(inputs: JsonObject, { configNames, state }: Pick<Observed, "configNames" | "state">): JsonObject {
  const configs = state.configs
    .filter(({ name }) => configNames.includes(name))
    // The JSON round trip drops undefined fields.
    .map(({ name, rules }) => [name, JSON.parse(JSON.stringify({ rules }))]);
  return {
    ...inputs,
    ...knownFields({ enabled: state.isOn }),
    configs: Object.fromEntries(configs),
    leftPauses: leftoverPauses(state, stringsAt(inputs, "deployments")),
  };
}

// The order of names in a filter does not matter, but the order of rules does.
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

async function logNotes({ inputs, state, deployments, director }: Observed, context: ResourceContext): Promise<void> {
  if (state.isOn === undefined) {
    const declared = inputs.enabled === false ? "off" : "on";
    await context.log(
      "info",
      `could not read whether the resurrector is on, so the setting is left unchanged (declared: ${declared})`,
    );
  }
  for (const deployment of deployments) {
    try {
      const placements = await director.observePlacements(deployment);
      const vms = placements.filter(({ expectsVm }) => expectsVm).length;
      await context.log("info", explainMeltdown(deployment, vms));
    } catch (error) {
      // Only warn: the resurrector's state was read, and only this explanation is missing.
      await context.log("warning", ...failureReasons(error));
    }
  }
}
