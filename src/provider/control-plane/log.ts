// Writes the progress and the notes of a control plane's repair to the engine's log.

import type { ConvergeEvent } from "../../control-plane/converge/round";
import { renderStepLine, renderWaitLine } from "../../control-plane/text/plan-text";
import type { StoredFinding } from "../../core/finding";
import { renderFindings } from "../../reports/text/finding-list";
import type { ResourceContext } from "../resource";

/** Logs the notes as one message. A note that applies to several nodes is listed once. */
export async function logNotes(notes: readonly StoredFinding[], context: ResourceContext): Promise<void> {
  if (notes.length > 0) await context.log("info", renderFindings(notes).join("\n"));
}

export function logProgress(event: ConvergeEvent, context: ResourceContext): void {
  if (event.kind === "step-started") void context.log("info", renderStepLine(event.step));
  if (event.kind === "waiting") void context.status(renderWaitLine(event.step));
  if (event.kind === "waiting-for-node") void context.status(`${event.message}: waiting`);
}
