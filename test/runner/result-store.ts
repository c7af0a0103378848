// Keeps the result of each test file in a directory, so that a run can be resumed, and several commands can add up to one summary.

import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestResult } from "./results";

export interface FileResult {
  /** Relative to test/. */
  readonly file: string;
  /** The name of the core's entry, if it ran as one. */
  readonly core?: string;
  readonly seconds: number;
  readonly tests: readonly TestResult[];
  /** The number of matrix cases that the seed did not select. */
  readonly unselected: number;
}

export class ResultStore {
  constructor(private readonly directory: string) {
    mkdirSync(directory, { recursive: true });
  }

  read(): readonly FileResult[] {
    const names = readdirSync(this.directory).filter((name) => name.endsWith(".result.json"));
    return names.sort().map((name) => JSON.parse(readFileSync(join(this.directory, name), "utf8")));
  }

  /** Replaces an earlier result of the same file or core entry. */
  save(result: FileResult): void {
    const path = join(this.directory, `${encodeURIComponent(result.core ?? result.file)}.result.json`);
    writeFileSync(`${path}.partial`, JSON.stringify(result));
    renameSync(`${path}.partial`, path);
  }
}
