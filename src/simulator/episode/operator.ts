// Simulates an operator who knows nothing about recovery and only follows the next steps given in refusals.

import { isDeepStrictEqual } from "node:util";
import { retireNode } from "../../control-plane/change-members";
import type { Plan } from "../../control-plane/control-plane-plan";
import type { ConvergeResult } from "../../control-plane/converge/round";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../control-plane/declaration";
import { isRecoveryError, unreachable } from "../../core/errors";
import { isJsonObject } from "../../core/json";
import type { NextAction } from "../../core/next-action";
import { etcdRestoreSchema } from "../../etcd/declaration";
import type { EtcdFault } from "../../etcd/simulated/etcd-fault";
import { encryptionFile, findUnreadable } from "../encryption-keys";
import { memberOn } from "../etcd-on-nodes";
import { injectFault } from "../faults";
import { etcdCaOn } from "../node-archive";
import { without } from "../world";
import { bringBack, fix } from "./fix-machine";
import { type RestoreRefusal, restorePki } from "./restore-command";
import { hasSource } from "./restore-source";
import type { Episode } from "./script";
import { applyDeclarationEvent, captureUpdate, type Site, withEtcdFault } from "./site";

export type Command = Extract<NextAction, { readonly kind: "up" | "restore" }>;

/** A refusal or a finding. */
export interface Advice {
  readonly reason: string;
  readonly printed: readonly NextAction[];
  /** The printed actions in the form that the operator prefers. */
  readonly nextActions: readonly NextAction[];
  /** The actions among them that accept a risk. */
  readonly consents: readonly NextAction[];
}

/** How the operator chooses between two ways to do the same. */
export type Habits = Pick<Episode, "restores">;

/** How a run, or a command that was refused before its run, has ended. */
interface Ending extends Partial<Pick<ConvergeResult, "failureFindings">> {
  readonly plan: Pick<Plan, "obstacles"> & Pick<RestoreRefusal, "blockers">;
}

/** Returns the advice that a run has ended with. */
export function adviceOf(result: Ending | undefined, habits: Habits): readonly Advice[] {
  const findings = [...(result?.failureFindings ?? []), ...(result?.plan.obstacles ?? []).map(({ cause }) => cause)];
  const refusals = (result?.plan.blockers ?? []).map(({ reason, nextActions: printed = [] }) => {
    const consents = printed.filter(({ kind }) => kind === "accept");
    const nextActions = habits.restores === "commands" ? printed.map((action) => asCommand(action, printed)) : printed;
    return { reason, printed, consents, nextActions };
  });
  return [
    ...refusals,
    ...findings.map(({ code, kind, nextActions = [] }) => {
      return { reason: code ?? kind, printed: nextActions, nextActions, consents: [] };
    }),
  ];
}

/** Returns the printed `restore` command that has the same source as an edit, or else the action itself. */
function asCommand(action: NextAction, printed: readonly NextAction[]): NextAction {
  const edits = action.kind === "edit-declaration" ? action.edits : [];
  const [declared] = edits.flatMap(({ value }) => etcdRestoreSchema.safeParse(value).data?.source ?? []);
  const source = declared?.kind === "snapshot" ? { kind: declared.kind, file: declared.file } : declared;
  return printed.find((other) => other.kind === "restore" && isDeepStrictEqual(other.source, source)) ?? action;
}

/** What the operator did between two runs. */
export interface Move {
  readonly site: Site;
  /** The command to run next. Default: the refused command again. */
  readonly command?: Command;
  /** One line for each action. */
  readonly done: readonly string[];
}

/**
 * Makes the simulated operator follow the next steps of the refusals. From each refusal, the operator picks the first action that is
 * possible. If some of the picked actions fix a machine, the operator takes all of those, because they lose no data. Otherwise the
 * operator makes one edit to the declaration, or runs one command. Accepting a risk comes last.
 * Returns undefined if no action would change anything.
 */
export function followNextSteps(site: Site, blockers: readonly Advice[]): Move | undefined {
  const moves = blockers.flatMap(({ reason, nextActions, consents }) => {
    const action = nextActions.find((candidate) => take(site, candidate) !== undefined);
    return action === undefined ? [] : [{ reason, action, isConsent: consents.includes(action) }];
  });
  const onMachines = moves.filter(({ action }) => ["bring-back", "fix-node", "restore-pki"].includes(action.kind));
  const safestFirst = moves.toSorted((a, b) => Number(a.isConsent) - Number(b.isConsent));
  const chosen = onMachines.length > 0 ? onMachines : safestFirst.slice(0, 1);
  if (chosen.length === 0) return reprovision(site);
  const [command] = chosen.flatMap(({ action }) => commandAfter(action) ?? []);
  return {
    ...(command && { command }),
    site: chosen.reduce((next, { action }) => take(next, action) ?? next, site),
    done: chosen.map(({ reason, action }) => `${JSON.stringify(action)}, for ${reason}`),
  };
}

function commandAfter(action: NextAction): Command | undefined {
  if (action.kind === "up" || action.kind === "restore") return action;
  const declaresRestore =
    action.kind === "edit-declaration" && action.edits.some(({ path }) => path.at(-1) === "restore");
  return declaresRestore ? { kind: "up" } : undefined;
}

/** Gives each refusal's consent, although there may be a safer next step. */
export function giveConsents(site: Site, blockers: readonly Advice[]): Site {
  return blockers
    .flatMap(({ consents }) => consents.slice(0, 1))
    .reduce((next, action) => take(next, action) ?? next, site);
}

/** If every declared machine is dead, none of them can be retired. So this replaces them all with new machines that have the old names. */
function reprovision(site: Site): Move | undefined {
  const declared = Object.keys(site.controlPlane.nodes);
  if (!declared.every((node) => site.dead.includes(node))) return undefined;
  const faults = declared.flatMap((node): readonly EtcdFault[] => [
    { kind: "disk-lost", node },
    { kind: "power-back", node },
  ]);
  const dead = site.dead.filter((node) => !declared.includes(node));
  const world = faults.reduce(withEtcdFault, site.world);
  return { site: { ...site, world, dead }, done: [`reprovisions ${declared.join(", ")}`] };
}

/** Returns the state after the action, or undefined if the action is impossible or would change nothing. */
function take(site: Site, action: NextAction): Site | undefined {
  const { world, controlPlane } = site;
  switch (action.kind) {
    case "retry":
    case "investigate":
      return undefined;
    case "up":
      return site;
    case "restore":
      return hasSource(site, action) ? site : undefined;
    case "restore-pki": {
      const next =
        action.replaceAuthorities === true && hasAcceptedCas(site, action.node) ? undefined : restorePki(site, action);
      return next && { ...site, world: next };
    }
    case "bring-back":
    case "fix-node": {
      if (site.dead.includes(action.node) || world.nodes[action.node] === undefined) return undefined;
      const next = action.kind === "fix-node" ? fix(world, action.node, action.problem) : bringBack(world, action.node);
      return next && { ...site, world: next };
    }
    case "edit-declaration": {
      const edited = action.edits.reduce<unknown>((next, { path, value }) => setAt(next, path, value), controlPlane);
      return declare(site, controlPlaneSchema.parse(edited));
    }
    case "accept":
      return declare(site, { ...controlPlane, accept: [...new Set([...(controlPlane.accept ?? []), ...action.ids])] });
    case "update-declaration":
      return updateDeclaration(site);
    case "choose-survivor":
      return chooseSurvivor(site);
    case "retire-node":
      return retire(site, action);
    default:
      return unreachable(action);
  }
}

/** If `capture --update` asks for it, the operator checks an encryption configuration's keys, and restarts its API server. */
function updateDeclaration(site: Site): Site | undefined {
  const { declaration, nodeFiles } = captureUpdate(site);
  const unloaded = nodeFiles.kept.find(
    ({ kind, node, path }) =>
      kind === "unloaded" && path === encryptionFile && findUnreadable(site.world, node).length === 0,
  );
  const restarted = unloaded && { kind: "reader-restarted" as const, node: unloaded.node, reader: "kube-apiserver" };
  return declare(site, declaration) ?? (restarted && { ...site, world: injectFault(site.world, restarted) });
}

/** The operator knows whether a node's CAs were replaced on purpose. */
function hasAcceptedCas({ world, rotatedCas }: Site, node: string): boolean {
  return rotatedCas?.includes(etcdCaOn(world, node) ?? "") === true;
}

function declare(site: Site, controlPlane: ControlPlaneDeclaration): Site | undefined {
  const textOf = (declaration: ControlPlaneDeclaration) => JSON.stringify(controlPlaneSchema.parse(declaration));
  return textOf(controlPlane) === textOf(site.controlPlane) ? undefined : { ...site, controlPlane };
}

/**
 * Declares a restore from the node with the correct data. Picking that node takes human judgement, so this is the only decision that
 * reads the true simulated state.
 */
function chooseSurvivor(site: Site): Site | undefined {
  const { world, controlPlane, dead } = site;
  const members = Object.keys(controlPlane.etcd?.members ?? {}).filter((node) => !dead.includes(node));
  const intactRevision = (name: string): number => {
    const data = memberOn(world, name)?.data;
    return data?.kind === "present" && !data.isCorrupt ? data.revision : 0;
  };
  const [node] = members
    .filter((name) => intactRevision(name) > 0)
    .sort((a, b) => intactRevision(b) - intactRevision(a));
  if (node === undefined) return undefined;
  const stopped = members.reduce((next, name) => withEtcdFault(next, { kind: "etcd-stopped", node: name }), world);
  const name = `chosen-${Object.keys(world.etcd?.groups ?? {}).length}`;
  return {
    ...site,
    world: stopped,
    controlPlane: applyDeclarationEvent(site, { kind: "declare-restore", node, name }),
  };
}

function retire(site: Site, action: Extract<NextAction, { kind: "retire-node" }>): Site | undefined {
  try {
    return declare(site, retireNode(site.controlPlane, action.node, action.member));
  } catch (error) {
    if (isRecoveryError(error)) return undefined;
    throw error;
  }
}

function setAt(parent: unknown, [key, ...rest]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value;
  if (Array.isArray(parent))
    return parent.map((item, index) => (String(index) === key ? setAt(item, rest, value) : item));
  const object = isJsonObject(parent) ? parent : {};
  if (rest.length === 0 && value === undefined) return without(object, key);
  return { ...object, [key]: setAt(object[key], rest, value) };
}
