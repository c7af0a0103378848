// Makes the resurrector's settings match the declaration: removes leftover pauses, sets the global switch and writes configs.
// A pause is a config that a repair writes to disable the resurrector for one deployment. The pause is kept while that repair runs.
// Other undeclared configs are left alone.
import { advice, quorate } from "../../core/advice";
import { inputError, lockedError } from "../../core/errors";
import type { DirectorAccess, IsHolderAlive } from "../director-access";
import { diffResurrection, type ResurrectionDeclaration, type ResurrectionDrift } from "../plan/resurrection";
import { renderRules } from "../resurrection";
import { observeResurrection } from "./observe";

export interface ResurrectionRun {
  /** Checks whether the operator approved a change. Default: all changes are approved. */
  readonly isAgreed?: (drift: ResurrectionDrift) => boolean;
  /** Called before each change. */
  readonly onStarted?: (drift: ResurrectionDrift) => void;
  /** Called after each change that succeeded. */
  readonly onDone?: () => void;
}

/**
 * Corrects every approved drift. Returns the remaining drifts, which were either not approved or caused by a concurrent change.
 * @throws RecoveryError `locked` if another client wrote one of the configs in the meantime, `input` if two configs share a name.
 */
export async function convergeResurrection(
  declared: ResurrectionDeclaration,
  director: DirectorAccess,
  isHolderAlive?: IsHolderAlive,
  { isAgreed = () => true, onStarted, onDone }: ResurrectionRun = {},
): Promise<readonly ResurrectionDrift[]> {
  const names = declared.configs.map(({ name }) => name);
  const duplicate = names.find((name, index) => names.indexOf(name) !== index);
  if (duplicate !== undefined) throw inputError(`the resurrection config '${duplicate}' is declared twice`);
  const drifts = diffResurrection(declared, await observeResurrection(director, isHolderAlive));
  for (const drift of drifts.filter(isAgreed)) {
    onStarted?.(drift);
    await correctDrift(drift, director);
    onDone?.();
  }
  return diffResurrection(declared, await observeResurrection(director, isHolderAlive));
}

async function correctDrift(drift: ResurrectionDrift, director: DirectorAccess): Promise<void> {
  switch (drift.kind) {
    case "pause-left":
      await director.removeConfig(drift.name);
      return;
    case "switch":
      await director.setResurrection(drift.wantedOn);
      return;
    case "config-missing":
      return write(director, drift.name, renderRules(drift.rules), "0");
    case "config-differs":
      return write(director, drift.name, renderRules(drift.rules), drift.latestId);
  }
}

async function write(director: DirectorAccess, name: string, content: string, expectedId: string): Promise<void> {
  if (await director.writeConfig(name, content, expectedId)) return;
  // An invalid config is observed as missing, but the director still has a version of it. Retry once with that version's id.
  const stored = (await director.observeConfigs()).find((config) => config.name === name);
  const isUnreadable = expectedId === "0" && stored !== undefined;
  if (isUnreadable && (await director.writeConfig(name, content, stored.id))) return;
  throw lockedError(`another client just changed the resurrection config '${name}'`, {
    hint: advice`check \`bosh configs --type=resurrection\`, then run ${quorate("up")} again`,
  });
}
