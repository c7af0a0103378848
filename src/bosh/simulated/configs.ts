// The simulated director's config store. It keeps every version, with increasing ids.
// Source: cloudfoundry/bosh director lib/bosh/director/api/controllers/configs_controller.rb.

import { memoized } from "../../core/memoized";
import { readConfig } from "../resurrection-config";

export interface StoredConfig {
  readonly id: string;
  readonly type: string;
  readonly name: string;
  readonly content: string;
  readonly team: string | null;
  readonly created_at: string;
  readonly current: boolean;
}

export class DirectorConfigStore {
  private readonly versions: StoredConfig[] = [];
  private nextId = 1;

  /** Returns the newest version of each matching config, sorted by type and name. */
  latest(filter: { readonly type?: string | undefined; readonly name?: string | undefined }): readonly StoredConfig[] {
    const newest = new Map<string, StoredConfig>();
    for (const version of this.versions) {
      if (filter.type !== undefined && version.type !== filter.type) continue;
      if (filter.name !== undefined && version.name !== filter.name) continue;
      newest.set(`${version.type}\0${version.name}`, version);
    }
    return [...newest.entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, config]) => config);
  }

  /**
   * Stores a new version, unless the content is unchanged. Returns undefined if the latest id differs from `expectedLatestId`, where
   * "0" means that no version exists.
   */
  store(request: {
    readonly type: string;
    readonly name: string;
    readonly content: string;
    readonly expectedLatestId: string | undefined;
    readonly nowMs: number;
    readonly team?: string | undefined;
  }): StoredConfig | undefined {
    const { type, name, content, expectedLatestId } = request;
    const [before] = this.latest({ type, name });
    if (expectedLatestId !== undefined && expectedLatestId !== (before?.id ?? "0")) return undefined;
    if (before !== undefined && before.content === content) return before;
    const created = new Date(request.nowMs).toISOString().slice(0, 19).replace("T", " ");
    const config = {
      id: String(this.nextId),
      type,
      name,
      content,
      team: request.team ?? null,
      created_at: `${created} UTC`,
      current: true,
    };
    this.nextId += 1;
    this.versions.push(config);
    return config;
  }

  /** Removes all versions of a config. Returns false if there were none. */
  remove(type: string, name: string): boolean {
    const kept = this.versions.filter((version) => version.type !== type || version.name !== name);
    const isFound = kept.length < this.versions.length;
    this.versions.splice(0, this.versions.length, ...kept);
    return isFound;
  }
}

/**
 * Parses a resurrection config. The result is memoized, because a stored version never changes and the health
 * monitor reads the configs every minute.
 */
export const readResurrectionConfig = memoized((stored: StoredConfig) => readConfig(stored));

/** Returns a simple diff of added and removed lines. That is enough for the bosh CLI, which only prints it. */
export function diffLines(before: string, after: string): readonly (readonly [string, "added" | "removed" | null])[] {
  const old = before.split("\n").filter((line) => line !== "");
  const fresh = after.split("\n").filter((line) => line !== "");
  if (before === after) return [];
  return [
    ...old.filter((line) => !fresh.includes(line)).map((line) => [line, "removed"] as const),
    ...fresh.map((line) => [line, old.includes(line) ? null : "added"] as const),
  ];
}
