// Brings the resurrector to what is declared: pauses left behind are taken back (those that a running repair holds are not), the
// switch is set, configs are written. Configs of other names are left alone.
import { inputError, lockedError } from "../../core/errors";
import type { DirectorAccess, IsHolderAlive } from "../director-access";
import { diffResurrection, type ResurrectionDeclaration, type ResurrectionDrift } from "../plan/resurrection";
import { renderRules } from "../resurrection";
import { observeResurrection } from "./observe";

export interface ResurrectionRun {
  /** Did the operator agree to this change? Default: to all of them. */
  readonly isAgreed?: (drift: ResurrectionDrift) => boolean;
  /** Called before each change. */
  readonly onStarted?: (drift: ResurrectionDrift) => void;
  /** Called after each change that succeeded. */
  readonly onDone?: () => void;
}

/**
 * Corrects every agreed drift and returns those that are left: the ones not agreed to, and those from a concurrent writer.
 * @throws RecoveryError `locked` when somebody else wrote one of the configs meanwhile, `input` for two of one name.
 */
export async function convergeResurrection(
  declared: ResurrectionDeclaration,
  director: DirectorAccess,
  isHolderAlive?: IsHolderAlive,
  { isAgreed = () => true, onStarted, onDone }: ResurrectionRun = {},
): Promise<readonly ResurrectionDrift[]> {
  const names = declared.configs.map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined) throw inputError(`the resurrection config '${twice}' is declared twice`);
  const drifts = diffResurrection(declared, await observeResurrection(director, isHolderAlive));
  for (const drift of drifts.filter(isAgreed)) {
    onStarted?.(drift);
    await mend(drift, director);
    onDone?.();
  }
  return diffResurrection(declared, await observeResurrection(director, isHolderAlive));
}

async function mend(drift: ResurrectionDrift, director: DirectorAccess): Promise<void> {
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
  // An unreadable config of this name counts as missing and still has a version; it is replaced by its real id once.
  const stored = (await director.observeConfigs()).find((config) => config.name === name);
  const isUnreadable = expectedId === "0" && stored !== undefined;
  if (isUnreadable && (await director.writeConfig(name, content, stored.id))) return;
  throw lockedError(`somebody else wrote the resurrection config '${name}' just now`, {
    hint: "look at `bosh configs --type=resurrection` and run up again",
  });
}
