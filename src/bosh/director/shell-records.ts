// Records on disk which ssh users were requested on which instance, so that the next run can remove users that a killed run left
// behind. A record is written before the request to the director, and removed after the user has been removed.

import { mkdirSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { processLiveness } from "../../adapters/process-identity";
import { replaceFile } from "../../core/durable-file";

const recordSchema = z.object({
  user: z.string().regex(/^bosh_[0-9a-f]{15}$/),
  directorUuid: z.string(),
  deployment: z.string(),
  group: z.string(),
  id: z.string(),
  pid: z.number(),
  machine: z.string().default(""),
  boot: z.string().default(""),
  namespace: z.string().default(""),
  started: z.string().default(""),
});

/** Longer than any run. After this time, a process that cannot be checked from here is assumed to have exited. */
const runMsMax = 24 * 3_600_000;

/** An ssh user that the director was asked to create and that may exist. `directorUuid` identifies that director. */
export type ShellRecord = z.infer<typeof recordSchema>;

/** Stores one file per user in a private directory. */
export class ShellRecords {
  constructor(private readonly directory: string) {}

  /** Writes a record durably enough to survive a kill of this process. */
  add(record: ShellRecord): void {
    mkdirSync(this.directory, { recursive: true, mode: 0o700 });
    const path = this.pathOf(record.user);
    replaceFile(path, JSON.stringify(record), { backup: false, sync: false, temporary: `${path}.new` });
  }

  remove(user: string): void {
    rmSync(this.pathOf(user), { force: true });
  }

  /** Returns the records of processes that are no longer running, sorted by user. */
  leftBehind(): readonly ShellRecord[] {
    let names: string[];
    try {
      names = readdirSync(this.directory);
    } catch {
      return [];
    }
    return names
      .filter((name) => name.endsWith(".json"))
      .sort()
      .flatMap((name) => this.read(name) ?? [])
      .filter((record) => this.isLeft(record));
  }

  private read(name: string): ShellRecord | undefined {
    try {
      const parsed = recordSchema.safeParse(JSON.parse(readFileSync(join(this.directory, name), "utf8")));
      return parsed.success ? parsed.data : undefined;
    } catch {
      return undefined;
    }
  }

  private isLeft(record: ShellRecord): boolean {
    const life = processLiveness(record);
    if (life !== "unknown") return life === "ended";
    const written = statSync(this.pathOf(record.user), { throwIfNoEntry: false });
    return written !== undefined && Date.now() - written.mtimeMs > runMsMax;
  }

  private pathOf(user: string): string {
    return join(this.directory, `${user}.json`);
  }
}
