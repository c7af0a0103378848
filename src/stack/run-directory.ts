// The private directory through which the plugin passes the records of a run to the CLI. A record is the log of one resource: its
// observations, its steps and its result. Records do not fit into the engine's events. src/runs/record/recorder.ts writes them.

import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { privateDirectory } from "../adapters/private-directory";
import { parseRunRecord, type RunEntry } from "../reports/run-record";
import { type RunRequest, runDirectoryVariable, runRequestFile } from "../runs/record/recorder";

/** The key for hashing planned steps. There is one per process, so that the steps of a preview and of its update can be compared. */
const digestKey = randomBytes(16).toString("hex");

/** The directory of one run, with mode 0700. It is removed when this process exits, for any reason. */
export class RunDirectory {
  private readonly directory = privateDirectory();
  /** The complete lines that were already parsed, by file. Records only grow, and a long run reads them every second. */
  private readonly parsed = new Map<string, { readonly byteCount: number; readonly entries: readonly RunEntry[] }>();

  constructor(order: Partial<RunRequest> = {}) {
    writeFileSync(join(this.directory.path, runRequestFile), JSON.stringify({ digestKey, ...order }), { mode: 0o600 });
  }

  /** The environment variables to start the plugin with. */
  get environment(): Readonly<Record<string, string>> {
    return { [runDirectoryVariable]: this.directory.path };
  }

  /** Returns one record for each resource that wrote one, with its entries in order. */
  read(): readonly (readonly RunEntry[])[] {
    return readdirSync(this.directory.path)
      .filter((name) => name !== runRequestFile)
      .sort()
      .map((name) => this.readRecord(name));
  }

  private readRecord(name: string): readonly RunEntry[] {
    const bytes = readFileSync(join(this.directory.path, name));
    const known = this.parsed.get(name) ?? { byteCount: 0, entries: [] };
    const byteCount = bytes.lastIndexOf("\n") + 1;
    const entries = [...known.entries, ...parseRunRecord(bytes.toString("utf8", known.byteCount, byteCount))];
    this.parsed.set(name, { byteCount, entries });
    return entries;
  }

  /** Deletes the records, for a run that starts again. */
  clear(): void {
    this.read();
    for (const name of this.parsed.keys()) rmSync(join(this.directory.path, name));
    this.parsed.clear();
  }

  remove(): void {
    this.directory.remove();
  }
}
