// The resource quorate:index:BoshResurrection. Manages the resurrector's global switch and the declared configs, and reports other configs
// that contradict them. It also removes leftover pauses. A pause is a config that turns off the resurrector during a repair.

import { z } from "zod";
import { systemClock } from "../../adapters/system-clock";
import { convergeResurrection, observeResurrectionOf, type ResurrectionAccess } from "../../bosh/converge/resurrection";
import { isHolderAlive, thisHolder } from "../../bosh/director/pause-holder";
import type { DirectorAccess } from "../../bosh/director-access";
import { directorField } from "../../bosh/director-declaration";
import {
  explainMeltdown,
  isResurrectionOnFor,
  isValidConfig,
  planResurrection,
  type ResurrectionDeclaration,
  type ResurrectionDrift,
  type ResurrectionObservation,
  type ResurrectionPlan,
} from "../../bosh/plan/resurrection";
import { describeDisabled } from "../../bosh/plan/resurrection-blockers";
import { isPauseName, leftoverPauses, pauseConfigName, resurrectionRuleSchema } from "../../bosh/resurrection";
import { resurrectionStep } from "../../bosh/text/resurrection-steps";
import { allWorded } from "../../core/advice";
import type { Clock } from "../../core/clock";
import { countText } from "../../core/count";
import { blockerSentence, renderBlocker } from "../../core/finding-text";
import { resurrectionUnknownCode } from "../../core/inconclusive-codes";
import {
  isJsonList,
  isJsonObject,
  type JsonObject,
  type JsonValue,
  mapValues,
  objectAt,
  stringsAt,
} from "../../core/json";
import { diffProperties } from "../../core/property-diff";
import { valueIn } from "../../nodes/observation";
import type { OpenDirector } from "../../runs/open/director";
import { failureReasons, isNew, type ResourceContext, type ResourceType, resourceType } from "../resource";
import { ResurrectionLog, resurrectionPlanEntry } from "./resurrection-record";

const skippedRepairs =
  "Pulumi skips the resources that depend on this one; to repair a deployment while this refusal stands, run `quorate up`";

const configName = z
  .string()
  .min(1, "must be a name")
  .refine(
    (name) => !isPauseName(name),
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
    .describe(
      "Whether the director recreates lost VMs of `deployments`. `up` sets the global switch, which applies to every deployment of the director.",
    ),
  configs: z
    .record(configName, configSchema)
    .default({})
    .describe(
      "Resurrection configs by name. Their rules are the exceptions to `enabled`. Another config is never changed, but is a difference if it disables more.",
    ),
  deployments: z
    .array(z.string().min(1, "must be a deployment name"))
    .default([])
    .describe(
      "Deployments for which `enabled` must hold, and whose leftover pauses are removed (all deployments if empty). For each listed deployment, preview reports how many VMs must be down before the resurrector stops acting.",
    ),
  // Users never set this field. A Pulumi read (refresh) fills it, so that a leftover pause shows as a difference.
  leftPauses: z.array(z.string()).max(0, "is read-only and must not be set").default([]).meta({ previewOnly: true }),
  // Likewise for each undeclared config that disables resurrection. It has no default, because earlier states do not have it.
  disabledBy: z.strictObject({}).optional().meta({ previewOnly: true }),
});
const accessSchema = z.object(boshResurrectionSchema.shape).pick({ director: true, deployments: true });

interface Observed {
  readonly inputs: JsonObject;
  readonly deployments: readonly string[];
  readonly state: ResurrectionObservation;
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
    diff: (recorded, news) => diffProperties(...withOverrides(sortFilters(recorded), sortFilters(news))),

    async observe(inputs, { recorded }) {
      // Parse only `director` and `deployments`. In the other fields, an earlier read may have stored live values that the schema rejects.
      const { director: access, deployments } = accessSchema.parse(inputs);
      const director = openDirector(access);
      const configNames = [...new Set([...namesOf(inputs), ...(stringsAt(recorded, "configNames") ?? [])])].sort();
      return {
        inputs,
        deployments,
        configNames,
        state: await observeResurrectionOf(deployments, accessTo(director)),
      };
    },
    logNotes,
    // Add the plan to the run record here, not during a read. A read sees the last run's inputs, and the program may have changed since.
    async logPlan(observed, context) {
      const plan = planResurrection(declarationOf(observed.inputs), observed.state);
      const record = isSettled(plan) ? undefined : context.openRecord(clock);
      if (record === undefined) {
        await context.log("info", ...plan.drifts.map(describeDrift));
        await context.log("error", ...allWorded(plan.blockers, context.audience).map((own) => renderBlocker(own)));
      } else record.add(resurrectionPlanEntry(plan, context.audience));
      if (isNew(context)) await logNotes(observed, context);
    },
    liveInputs,
    reasons: unknownsOf,
    outputs: (inputs, { configNames }) => ({ ...inputs, configNames }),
    expectedOutputs: (inputs) => ({ ...inputs, configNames: namesOf(inputs) }),

    async converge(inputs, context) {
      const { director, deployments } = accessSchema.parse(inputs);
      const access = accessTo(openDirector(director));
      const observe = () => observeResurrectionOf(deployments, access);
      const configNames = namesOf(inputs);
      const stateOf = (live: JsonObject, reasons: readonly string[]) => ({
        inputs: live,
        outputs: { ...live, configNames },
        reasons,
      });
      // An error here fails the update: nothing has been changed yet.
      const before = await observe();
      const declared = declarationOf(inputs);
      if (isSettled(planResurrection(declared, before))) return stateOf(inputs, []);
      const log = new ResurrectionLog(context, clock);
      try {
        const left = await convergeResurrection(declared, access, log);
        const reasons = left.drifts.map((drift) => {
          const why = log.isAgreed(drift) ? "another client changed it again" : "not in the confirmed preview";
          return `${resurrectionStep(drift).reason} (${why}); run \`quorate up\` again`;
        });
        const live = isSettled(left) ? inputs : liveInputs(inputs, { configNames, state: await observe() });
        log.end(left, reasons);
        // A failed resource keeps the engine from repairing the deployments that depend on it. A quorate command fails because of the
        // recorded blockers, after those repairs. The Pulumi CLI fails only if the resource does.
        const refusals = log.isOnlyOutput ? allWorded(left.blockers, context.audience).map(blockerSentence) : [];
        if (refusals.length > 0) await context.log("info", skippedRepairs);
        return stateOf(live, [...reasons, ...refusals]);
      } catch (error) {
        const reasons = failureReasons(error);
        const state = await observe().catch((again: unknown) => {
          failureReasons(again);
          return before;
        });
        log.end(planResurrection(declared, state), reasons);
        return stateOf(liveInputs(inputs, { configNames, state }), reasons);
      }
    },
  });
}

function declarationOf(inputs: JsonObject): ResurrectionDeclaration {
  const { enabled, configs, deployments } = boshResurrectionSchema.parse(inputs);
  return { isOn: enabled, deployments, configs: Object.entries(configs).map(([name, { rules }]) => ({ name, rules })) };
}

function accessTo(director: DirectorAccess): ResurrectionAccess {
  return { director, isHolderAlive, holder: thisHolder };
}

function isSettled({ drifts, blockers }: ResurrectionPlan): boolean {
  return drifts.length + blockers.length === 0;
}

type Read = Pick<Observed, "configNames" | "state">;

/**
 * Returns the live settings as a declaration. A read cannot judge by its inputs, because an earlier read may have stored live values
 * in them.
 */
function liveDeclaration(inputs: JsonObject, { configNames, state }: Read): ResurrectionDeclaration {
  const configs = state.configs.filter(({ name }) => configNames.includes(name));
  const scope = { configs, deployments: stringsAt(inputs, "deployments") ?? [] };
  return { ...scope, isOn: isResurrectionOnFor(scope, state) ?? inputs.enabled !== false };
}

function liveInputs({ disabledBy: earlier, ...inputs }: JsonObject, read: Read): JsonObject {
  const { configNames, state } = read;
  const live = liveDeclaration(inputs, read);
  const configs = state.configs
    .filter((config) => configNames.includes(config.name) && isValidConfig(config))
    // The JSON round trip drops undefined fields.
    .map(({ name, rules }) => [name, JSON.parse(JSON.stringify({ rules }))]);
  // Only Diff sees the declared value of `enabled`, so list the overrides unless nothing suggests that it is true.
  const mayBeDeclaredOn = live.isOn || inputs.enabled !== false || earlier !== undefined;
  const { overrides } = planResurrection({ ...live, isOn: mayBeDeclaredOn }, state);
  const disabledBy = Object.fromEntries(overrides.map(({ config, disables }) => [config, describeDisabled(disables)]));
  return {
    ...inputs,
    enabled: live.isOn,
    configs: Object.fromEntries(configs),
    leftPauses: leftoverPauses(state, live.deployments),
    ...(overrides.length > 0 && { disabledBy }),
  };
}

function unknownsOf(observed: Observed): readonly string[] {
  const { blockers } = planResurrection(liveDeclaration(observed.inputs, observed), observed.state);
  return blockers.filter(({ reason }) => reason === resurrectionUnknownCode).map(({ message }) => message);
}

/** Gives each overriding config its own path in the diff. They are no difference where resurrection is declared off. */
function withOverrides(recorded: JsonObject, news: JsonObject): readonly [JsonObject, JsonObject] {
  const complete = (inputs: JsonObject): JsonObject => ({
    ...inputs,
    disabledBy: news.enabled === false ? {} : objectAt(inputs, "disabledBy"),
  });
  return [complete(recorded), complete(news)];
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

async function logNotes({ state, deployments }: Observed, context: ResourceContext): Promise<void> {
  for (const { name, skippedRules } of state.configs) {
    if (skippedRules === undefined) continue;
    const rules = countText(skippedRules, "invalid rule");
    await context.log("warning", `the health monitor skips ${rules} in the resurrection config '${name}'`);
  }
  for (const deployment of deployments) {
    const placements = valueIn(state.affected)?.get(deployment);
    if (placements?.kind === "unknown") await context.log("warning", placements.reason);
    if (placements?.kind !== "seen") continue;
    const vms = placements.value.filter(({ expectsVm }) => expectsVm).length;
    await context.log("info", explainMeltdown(deployment, vms));
  }
}
