// Finds the kubespray recovery runs that were already started for an inventory. The latest run is in the output directory. Older output
// directories have been renamed to `<output>.earlier-N`.

import { existsSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { basename, dirname, join } from "node:path";

/** The earlier recoveries in and next to an output directory. */
export type EarlierRecoveries = Readonly<ReturnType<typeof findEarlierRecoveries>>;

/** kubespray's playbook uses this cluster token for every restore. */
const playbookToken = "k8s_etcd";

/** Inspects an output directory for earlier recoveries. */
export function findEarlierRecoveries(directory: string) {
  const has = (name: string): boolean => existsSync(join(directory, name));
  const started = [...(has("started") ? [directory] : []), ...setAsideDirectories(directory)];
  const finished = started.map((path) => join(path, "finished")).find((path) => existsSync(path));
  return {
    /** Number of recoveries started, including the recovery in the output directory. */
    attempt: started.length,
    /** True if the recovery in the output directory started but did not finish. */
    isHalfDone: has("started") && !has("finished"),
    isFinished: has("finished"),
    /** The timestamp in the first `finished` marker found; undefined if no recovery finished. */
    finished: finished === undefined ? undefined : readFileSync(finished, "utf8").trim(),
    /** Cluster tokens that these recoveries may have used to restore a single-member cluster. */
    restoreTokens: started.length === 0 ? [] : [playbookToken, ...started.flatMap(tokenOf)],
  };
}

/** Checks whether the directory's recover.sh would resume a recovery. The scripts of earlier releases wrote no `id`, and cannot resume. */
export function isResumable(directory: string): boolean {
  return existsSync(join(directory, "id")) && !existsSync(join(directory, "finished"));
}

/**
 * Renames an output directory to `<directory>.earlier-N` if its recovery was started, and returns the new path. Such a directory must
 * not be overwritten, because it may contain the only remaining snapshot.
 */
export function setAsideStarted(directory: string): string | undefined {
  if (!existsSync(join(directory, "started"))) return undefined;
  const target = `${directory}.earlier-${setAsideDirectories(directory).length + 1}`;
  renameSync(directory, target);
  return target;
}

function setAsideDirectories(directory: string): readonly string[] {
  const parent = dirname(directory);
  const prefix = `${basename(directory)}.earlier-`;
  if (!existsSync(parent)) return [];
  return readdirSync(parent)
    .filter((name) => name.startsWith(prefix) && /^[1-9]\d*$/.test(name.slice(prefix.length)))
    .map((name) => join(parent, name));
}

/** Returns the cluster token that the directory's recovery uses for a restore. Earlier releases wrote the ID into prepare.yml. */
function tokenOf(directory: string): readonly string[] {
  const read = (name: string): string => {
    const path = join(directory, name);
    return existsSync(path) ? readFileSync(path, "utf8") : "";
  };
  const id = read("id").trim() || /quorate_kept: \/var\/lib\/quorate\/([0-9a-f]+)/.exec(read("prepare.yml"))?.[1];
  return id === undefined ? [] : [`quorate-${id}`];
}
