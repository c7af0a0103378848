// The options of `quorate drill`.

export interface DrillCommandOptions {
  readonly set: Readonly<Record<string, number>>;
  readonly seed?: string;
  readonly compare?: string;
  readonly interactive?: boolean;
  readonly report?: string;
  readonly serveDirector?: number;
  readonly speed: number;
  readonly json?: boolean;
}
