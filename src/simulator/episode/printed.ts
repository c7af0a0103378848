// The commands and IDs that Quorate prints. An operator may come back to them long afterwards, from a terminal or a chat.

import { planLive } from "../../control-plane/doctor/live-plan";
import { noHistory } from "../../control-plane/plan/propose/etcd";
import { actionsOf } from "../../core/advice";
import type { NextAction, RestoreAction } from "../../core/next-action";
import { unfinishedRestoreCode } from "../../core/next-step";
import { planOf } from "../rehearsal/subject";
import { observeSite, type Site } from "./site";

/** Returns the commands that `doctor` prints for an unfinished restore. */
export function waysOut(site: Site): readonly RestoreAction[] {
  const { controlPlane, recorded } = site;
  const { notes } = planLive(controlPlane, observeSite(site), { ...noHistory, ...recorded });
  return restoresIn(notes.filter(({ kind }) => kind === unfinishedRestoreCode).flatMap((found) => actionsOf(found)));
}

/** Returns the next actions that `preview` prints. */
export function previewActions({ world, controlPlane, recorded }: Site): readonly NextAction[] {
  return planOf({ ...recorded, controlPlane }, world).blockers.flatMap((blocker) => actionsOf(blocker));
}

/** Returns the `restore` commands that are complete without an earlier one. */
export function restoresIn(actions: readonly NextAction[]): readonly RestoreAction[] {
  return actions.filter((action) => action.kind === "restore").filter(({ source }) => source.kind !== "same");
}

export function idsIn(actions: readonly NextAction[]): readonly string[] {
  return actions.flatMap((action) => (action.kind === "accept" ? action.ids : []));
}
