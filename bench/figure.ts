// Benchmark result types, and the rule that decides whether a target is met.

export interface Figure {
  readonly name: string;
  /** Unit of `ours` and `theirs`. */
  readonly unit: string;
  /** One value per run. */
  readonly ours: readonly number[];
  /** The baseline, whose runs alternate with quorate's. With a baseline, the target applies to the ratio `ours` / `theirs` of each run. */
  readonly against?: { readonly name: string; readonly theirs: readonly number[] };
  /** The target. A figure without one is only reported. */
  readonly atMost?: number;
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
  /** The first row is the header. */
  readonly rows: readonly (readonly string[])[];
  /** Marks a profile of CPU time or of steps, which is printed in the terminal but left out of docs/performance.md. */
  readonly isProfile?: boolean;
}

export interface BenchResult {
  readonly name: string;
  readonly figures: Figure[];
  readonly curves: Curve[];
  readonly tables: Table[];
  /** Versions by program name. */
  readonly versions: Record<string, string>;
  /** The reasons why measurements were skipped. */
  readonly skipped: string[];
  /** The error that stopped the benchmark. */
  error?: string;
}

/** The output of `npm run bench -- --json`. */
export interface BenchReport {
  readonly date: string;
  readonly machine: string;
  readonly benchmarks: readonly BenchResult[];
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const at = (index: number) => sorted[index] ?? Number.NaN;
  return (at((sorted.length - 1) >> 1) + at(sorted.length >> 1)) / 2;
}

/** Returns the median of the runs (`value`), half of their range (`spread`) and the verdict. A median of NaN counts as "missed". */
export function judge({ ours, against, atMost }: Figure) {
  const values = against === undefined ? ours : ours.map((own, run) => own / (against.theirs[run] ?? Number.NaN));
  const value = median(values);
  const spread = (Math.max(...values) - Math.min(...values)) / 2;
  if (atMost === undefined) return { value, spread, verdict: "" } as const;
  if (value <= atMost) return { value, spread, verdict: "met" } as const;
  // A narrow miss is tolerated if it is within the spread. One very slow run widens the spread, so allow at most 10% of the target.
  const isNear = value - atMost <= Math.min(spread, atMost / 10) && values.some((measured) => measured <= atMost);
  return { value, spread, verdict: isNear ? "within the spread" : "missed" } as const;
}

export function hasFailed({ figures, error }: BenchResult): boolean {
  return error !== undefined || figures.some((figure) => judge(figure).verdict === "missed");
}

export function numberText(value: number): string {
  return value.toLocaleString("en-US", {
    maximumFractionDigits: Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2,
  });
}

export function figureRows(figures: readonly Figure[]): Table["rows"] {
  const rows = figures.map((figure) => {
    const { name, unit, ours, against, atMost } = figure;
    const { value, spread, verdict } = judge(figure);
    const amount = (values: readonly number[]) => `${numberText(median(values))} ${unit}`;
    const judged = `${numberText(value)}${ours.length > 1 ? ` ± ${numberText(spread)}` : ""}`;
    const sides = against
      ? [amount(ours), `${amount(against.theirs)}, ${against.name}`, judged]
      : [`${judged} ${unit}`, "", ""];
    const target = atMost === undefined ? "" : `≤ ${numberText(atMost)}`;
    return [name, ...sides, String(ours.length), target, verdict];
  });
  return [["measurement", "quorate", "baseline", "ratio", "runs", "target", "result"], ...rows];
}
