// What the drills of every kind of topology share as data: moments, promises, what was once written down, advice, and figures that
// can be replaced.

import { z } from "zod";
import { inputError } from "../../core/errors";
import { exceeds, limits } from "../../core/limits";
import type { DrillParameter } from "../../reports/drill";
import { momentSchema, scenarioSchema } from "../scenario";

/** When something happens: at a moment, or some time after an event of the drill. */
const whenShape = {
  at: momentSchema.optional(),
  after: z.string().optional().describe("The id of an event; give this or `at`."),
  plus: momentSchema.optional().describe("So long after that event."),
};

/** What every drill has beside its topology, faults and acts. */
export const drillTailShape = {
  parameters: z.record(z.string(), z.number()).default({}),
  assumptions: z.array(z.string()).default([]),
  advice: z
    .array(z.strictObject({ when: z.string(), what: z.string(), command: z.string().optional() }))
    .default([])
    .describe("What to do when."),
};

/** What is promised of these services. */
export function objectiveOf<const Names extends readonly [string, ...string[]]>(names: Names) {
  return z
    .strictObject({ rto: z.partialRecord(z.enum(names), momentSchema), rpoWrites: z.number().int().min(0) })
    .describe("Longest that each may be away, or less than whole where half of it is no use; writes that may be lost.");
}

/** A line of what was once written down, about these services. */
function logSchemaOf<const Names extends readonly [string, ...string[]]>(names: Names) {
  return z
    .strictObject({
      at: momentSchema,
      says: z.string().min(1),
      event: z.string().optional().describe("The id of an event of the drill that it tells of."),
      shows: z
        .partialRecord(z.enum(names), z.array(z.enum(["up", "partial", "down"])))
        .optional()
        .describe("How these services are at that minute."),
      because: z.string().optional().describe("Why it is given."),
    })
    .refine(({ event, shows }) => (event === undefined) !== (shows === undefined), "needs either `event` or `shows`");
}

/** A drill with a topology, faults and acts of these kinds, and the services that people notice there. */
export function drillSchemaOf<
  Topology extends z.ZodType,
  Fault extends z.ZodType,
  Act extends z.ZodType,
  const Names extends readonly [string, ...string[]],
>(topology: Topology, fault: Fault, act: Act, names: Names) {
  const acts = z.array(z.strictObject({ ...whenShape, action: act })).default([]);
  return scenarioSchema.omit({ declaration: true, end: true }).extend({
    topology,
    faults: z
      .array(z.strictObject({ ...whenShape, fault, given: z.string().optional().describe("Why it is given.") }))
      .min(1),
    operator: acts,
    byHand: acts.describe("What is done without quorate, for `--compare operator`."),
    ...drillTailShape,
    objective: objectiveOf(names),
    log: z.array(logSchemaOf(names)).default([]),
  });
}

type AnySchema<Fault, Action> = typeof drillSchemaOf<
  z.ZodUnknown,
  z.ZodType<Fault>,
  z.ZodType<Action>,
  readonly [string, ...string[]]
>;
export type DrillScenario<Fault, Action> = Readonly<z.infer<ReturnType<AnySchema<Fault, Action>>>>;

/** A fault or an act, whatever its kind. */
type Named = Readonly<Record<string, unknown>>;

/**
 * Refuses a drill that names what there is not. `find`: what is wrong with a fault or an act, each as its field ("" for the whole)
 * and a sentence. @throws RecoveryError "input" with the path of each.
 */
export function checkNames(
  { name, faults, operator, byHand }: Pick<DrillScenario<Named, Named>, "name" | "faults" | "operator" | "byHand">,
  find: (act: Named) => readonly (readonly [field: string, text: string])[],
  hint: string,
  others: readonly string[] = [],
): void {
  const named = [
    ...faults.map(({ fault }, index) => [`faults.${index}.fault`, fault] as const),
    ...operator.map(({ action }, index) => [`operator.${index}.action`, action] as const),
    ...byHand.map(({ action }, index) => [`byHand.${index}.action`, action] as const),
  ];
  const problems = named.flatMap(([at, act]) =>
    find(act).map(([field, text]) => `${at}${field === "" ? "" : `.${field}`}: ${text}`),
  );
  if (others.length + problems.length > 0)
    throw inputError(`the drill ${name} cannot be played`, { problems: [...others, ...problems], hint });
}

/** A figure of a model that a user can change. */
interface Figure {
  /** Its default. */
  readonly value: number;
  readonly unit: "seconds" | "MB" | "percent";
  /** What it says, completing the sentence "this is ...". */
  readonly meaning: string;
  /** The upstream source, the seed that shows it, or "assumed". */
  readonly source: string;
}
/** Figures by name. */
export type ParameterTable = Readonly<Record<string, Figure>>;

export function figure(value: number, meaning: string, source: string, unit: Figure["unit"] = "seconds"): Figure {
  return { value, unit, meaning, source };
}

/** The table's values with some replaced. @throws RecoveryError "input" for names that there are not and values that are not above 0. */
export function chooseParameters<Table extends ParameterTable>(
  table: Table,
  changes: Readonly<Record<string, number>>,
): Readonly<Record<keyof Table, number>> {
  const problems = Object.entries(changes).flatMap(([name, value]) => {
    if (!Object.hasOwn(table, name)) return [`${name}: there is no such parameter`];
    if (table[name]?.unit === "seconds" && value > limits.simulatedSeconds.max)
      return [`${name}: ${value} ${exceeds(limits.simulatedSeconds)}`];
    return Number.isFinite(value) && value > 0 ? [] : [`${name}: must be a number above 0, not ${value}`];
  });
  if (problems.length > 0)
    throw inputError("the parameters cannot be used", {
      problems,
      hint: `the parameters are ${Object.keys(table).join(", ")}`,
    });
  const values = Object.entries(table).map(([name, { value }]) => [name, changes[name] ?? value]);
  return Object.fromEntries(values) as Record<keyof Table, number>;
}

export function describeParameters(
  table: ParameterTable,
  values: Readonly<Record<string, number>>,
): readonly DrillParameter[] {
  return Object.entries(table).map(([name, { value, unit, meaning, source }]) => ({
    name,
    value: values[name] ?? value,
    defaultValue: value,
    unit,
    meaning,
    source,
  }));
}
