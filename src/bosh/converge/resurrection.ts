// Makes the resurrector's settings match the declaration: removes leftover pauses, sets the global switch and writes configs.
// A pause is a config that a repair writes to disable the resurrector for one deployment. The pause is kept while that repair runs.
// Other undeclared configs are never changed.
import { advice, quorate } from "../../core/advice";
import { inputError, isRecoveryError, lockedError } from "../../core/errors";
import { type Section, seen, unknown } from "../../nodes/observation";
import type { InstancePlacement } from "../deployment";
import type { DirectorAccess, IsHolderAlive, PauseHolder } from "../director-access";
import {
  planResurrection,
  type ResurrectionDeclaration,
  type ResurrectionDrift,
  type ResurrectionObservation,
  type ResurrectionPlan,
} from "../plan/resurrection";
import { mayDisable } from "../plan/resurrection-verdict";
import { renderRules } from "../resurrection";
import { observeResurrection } from "./observe";

export interface ResurrectionAccess {
  readonly director: DirectorAccess;
  readonly isHolderAlive?: IsHolderAlive;
  /** This process. It may be repairing a deployment at the same time, and removes that pause before it ends. */
  readonly holder?: Omit<PauseHolder, "sinceMs">;
}

/** Reads the settings, and the instances of the named deployments. No names means all that a rule may disable. */
export async function observeResurrectionOf(
  deployments: readonly string[],
  { director, isHolderAlive, holder }: ResurrectionAccess,
): Promise<ResurrectionObservation> {
  const state = await observeResurrection(director, isHolderAlive);
  const configs = state.configs.filter(
    ({ heldBy }) => heldBy === undefined || heldBy.host !== holder?.host || heldBy.pid !== holder.pid,
  );
  const hasDisabledRule = configs.some(({ rules }) => rules.some(({ enabled }) => !enabled));
  const names = deployments.length === 0 && hasDisabledRule ? await director.observeDeployments() : seen(deployments);
  if (names.kind === "unknown") return { ...state, configs, affected: names };
  const affected = new Map<string, Section<readonly InstancePlacement[]>>();
  const wanted = deployments.length > 0 ? deployments : names.value.filter((name) => mayDisable(configs, name));
  for (const name of wanted) affected.set(name, await readPlacements(director, name));
  return { ...state, configs, affected: seen(affected) };
}

async function readPlacements(
  director: DirectorAccess,
  deployment: string,
): Promise<Section<readonly InstancePlacement[]>> {
  try {
    return seen(await director.observePlacements(deployment));
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return unknown(error.message);
  }
}

export interface ResurrectionRun {
  /** Checks whether the operator approved a change. Default: all changes are approved. */
  readonly isAgreed?: (drift: ResurrectionDrift) => boolean;
  /** Called before each change. */
  readonly onStarted?: (drift: ResurrectionDrift) => void;
  /** Called after each change that succeeded. */
  readonly onDone?: () => void;
}

/**
 * Corrects every approved drift. Returns the plan that remains. Its drifts were either not approved or caused by a concurrent change.
 * @throws RecoveryError `locked` if another client wrote one of the configs in the meantime, `input` if two configs share a name.
 */
export async function convergeResurrection(
  declared: ResurrectionDeclaration,
  access: ResurrectionAccess,
  { isAgreed = () => true, onStarted, onDone }: ResurrectionRun = {},
): Promise<ResurrectionPlan> {
  const names = declared.configs.map(({ name }) => name);
  const duplicate = names.find((name, index) => names.indexOf(name) !== index);
  if (duplicate !== undefined) throw inputError(`the resurrection config '${duplicate}' is declared twice`);
  const plan = async (): Promise<ResurrectionPlan> =>
    planResurrection(declared, await observeResurrectionOf(declared.deployments ?? [], access));
  const { drifts } = await plan();
  for (const drift of drifts.filter(isAgreed)) {
    onStarted?.(drift);
    await correctDrift(drift, access.director);
    onDone?.();
  }
  return plan();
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
  throw lockedError(`another client just changed the resurrection config '${name}'`, {
    hint: advice`check \`bosh configs --type=resurrection\`, then run ${quorate("up")} again`,
  });
}
