// Defines what each kind of cluster (`topology.kind` in a drill file) must provide for its drills. Opens a drill either as written, or as
// several variants for `--compare`, such as one with 3 masters and one with 5.

import type { z } from "zod";
import { inputError } from "../../core/errors";
import { parseScenario } from "../scenario";
import type { DrillOptions, DrillSession, DrillSetting } from "./drill";
import { chooseParameters, type DrillScenario, type ParameterTable } from "./parts";

type Played = DrillScenario<unknown, unknown>;
type AnyDrill = Pick<Played, "topology" | "parameters" | "startsAt" | "assumptions"> &
  Partial<Pick<Played, "byHand">> & { readonly faults: readonly { readonly at?: string | undefined }[] };

type Values = Readonly<Record<string, number>>;

/** Parameters after old names have been translated. */
export interface TranslatedParameters {
  /** Parameters that still need to be validated against the drill's parameter table. */
  readonly current: Values;
  /** Already validated parameters, passed to the model in addition to those in the table. */
  readonly extra: Values;
  /** Notes shown with the drill's assumptions. */
  readonly notes: readonly string[];
}

interface DrillKind<Scenario extends AnyDrill, Table extends ParameterTable> {
  /** The topology's name in messages. */
  readonly what: string;
  readonly schema: z.ZodType<Scenario>;
  /** The model parameters that a user can change. */
  readonly table: Table;
  /** Translates old parameter names. Absent if no parameter was renamed. */
  readonly translate?: (given: Values) => TranslatedParameters;
  /** Services that count as unavailable when they are only partly up. */
  readonly wholeServices: readonly string[];
  /** For each `--compare` value, a function that returns the named topology variants. */
  readonly designs: Readonly<
    Record<string, (topology: Scenario["topology"]) => readonly (readonly [string, Scenario["topology"]])[]>
  >;
  readonly open: (
    scenario: Scenario,
    parameters: Readonly<Record<keyof Table, number>>,
    setting: DrillSetting,
  ) => DrillSession;
}

/** Opens a drill, or the variants of a comparison. @throws RecoveryError "input" if the file is not a valid drill of this kind. */
export type OpenDrills = (
  file: DrillFile,
  options: DrillOptions,
  comparison: string | undefined,
) => readonly DrillSession[];

export function drillsOf<Scenario extends AnyDrill, Table extends ParameterTable>(
  kind: DrillKind<Scenario, Table>,
): OpenDrills {
  const { table, wholeServices } = kind;
  return (file, options, comparison) => {
    const scenario = parseScenario(file.text, file.path, kind.schema);
    return variantsOf(kind, scenario, comparison).map(([variant, design]) => {
      const given = { ...design.parameters, ...options.parameters };
      const { current = given, extra = {}, notes = [] } = kind.translate?.(given) ?? {};
      const parameters = { ...chooseParameters(table, current), ...extra };
      const noted = { ...design, assumptions: [...design.assumptions, ...notes] };
      return kind.open(noted, parameters, { ...options, variant, table, parameters, wholeServices });
    });
  };
}

function variantsOf<Scenario extends AnyDrill, Table extends ParameterTable>(
  { what, designs }: DrillKind<Scenario, Table>,
  scenario: Scenario,
  comparison: string | undefined,
): readonly (readonly [string, Scenario])[] {
  if (comparison === undefined) return [["", scenario]];
  const { byHand = [] } = scenario;
  if (comparison === "operator" && byHand.length > 0)
    return [
      ["with quorate", scenario],
      // The incident log records the actions in `operator`, not the actions in `byHand`, so this variant is not compared with the log.
      ["by hand", { ...scenario, operator: byHand, log: [] }],
    ];
  const make = Object.hasOwn(designs, comparison) ? designs[comparison] : undefined;
  if (make !== undefined) return make(scenario.topology).map(([name, topology]) => [name, { ...scenario, topology }]);
  throw inputError(`cannot compare ${what} drills by "${comparison}"`, {
    hint: `use one of: ${[...Object.keys(designs), ...(byHand.length > 0 ? ["operator"] : [])].join(", ")}`,
  });
}

export interface DrillFile {
  readonly name: string;
  readonly title: string;
  readonly kind: string;
  readonly text: string;
  readonly path: string;
}
