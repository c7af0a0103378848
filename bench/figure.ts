// What a benchmark finds, and when a target counts as missed.

export interface Figure {
  readonly name: string;
  /** Of `ours` and `theirs`. */
  readonly unit: string;
  /** One value a run. */
  readonly ours: readonly number[];
  /** What was measured in turn with it. With this the figure is the ratio of the two, run by run. */
  readonly against?: { readonly name: string; readonly theirs: readonly number[] };
  /** The target; with neither the figure is only reported. */
  readonly atMost?: number;
  readonly atLeast?: number;
}

export type Point = readonly [x: number, y: number];

export interface Curve {
  readonly title: string;
  readonly x: string;
  readonly y: string;
  readonly lines: Readonly<Record<string, readonly Point[]>>;
}

export interface Table {
  readonly title: string;
  /** The first is the head. */
  readonly rows: readonly (readonly string[])[];
}

export interface Findings {
  readonly name: string;
  readonly figures: Figure[];
  readonly curves: Curve[];
  readonly tables: Table[];
  /** Program -> its version. */
  readonly versions: Record<string, string>;
  /** What could not be measured here, and why. */
  readonly skipped: string[];
  /** Why the benchmark came to no end. */
  error?: string;
}

/** What `npm run bench -- --json` prints. */
export interface BenchReport {
  readonly date: string;
  readonly machine: string;
  readonly benchmarks: readonly Findings[];
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const at = (index: number) => sorted[index] ?? Number.NaN;
  return (at((sorted.length - 1) >> 1) + at(sorted.length >> 1)) / 2;
}

/** `value`: the median of the runs. `spread`: half the way from the least to the greatest. What is no number misses its target. */
export function judge({ ours, against, atMost, atLeast }: Figure) {
  const values = against === undefined ? ours : ours.map((one, run) => one / (against.theirs[run] ?? Number.NaN));
  const value = median(values);
  const spread = (Math.max(...values) - Math.min(...values)) / 2;
  if (atMost === undefined && atLeast === undefined) return { value, spread, verdict: "" } as const;
  const beyond = (one: number) => Math.max(one - (atMost ?? one), (atLeast ?? one) - one);
  // One run that was far slower widens the spread, and excuses no more than a tenth of the target.
  const isNear =
    beyond(value) <= Math.min(spread, (atMost ?? atLeast ?? 0) / 10) && values.some((one) => beyond(one) <= 0);
  return { value, spread, verdict: beyond(value) <= 0 ? "met" : isNear ? "within the spread" : "missed" } as const;
}

export function hasFailed({ figures, error }: Findings): boolean {
  return error !== undefined || figures.some((figure) => judge(figure).verdict === "missed");
}

export function numberText(value: number): string {
  return value.toLocaleString("en-US", {
    maximumFractionDigits: Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2,
  });
}

export function figureRows(figures: readonly Figure[]): Table["rows"] {
  const rows = figures.map((figure) => {
    const { name, unit, ours, against, atMost, atLeast } = figure;
    const { value, spread, verdict } = judge(figure);
    const amount = (values: readonly number[]) => `${numberText(median(values))} ${unit}`;
    const judged = `${numberText(value)}${ours.length > 1 ? ` ± ${numberText(spread)}` : ""}`;
    const sides = against
      ? [amount(ours), `${amount(against.theirs)}, ${against.name}`, judged]
      : [`${judged} ${unit}`, "", ""];
    const target =
      atMost !== undefined ? `≤ ${numberText(atMost)}` : atLeast !== undefined ? `≥ ${numberText(atLeast)}` : "";
    return [name, ...sides, String(ours.length), target, verdict];
  });
  return [["what", "quorate", "beside", "ratio", "runs", "target", "verdict"], ...rows];
}
