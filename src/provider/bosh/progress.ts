// Logs the progress of a BOSH repair without duplicates: each step, the estimated duration, and the current stage of each director task.

import type { BoshConvergeEvent } from "../../bosh/converge/round";
import type { TaskProgress } from "../../bosh/director-access";
import { isFailedSubtask } from "../../bosh/step";
import { renderBoshStepLine, renderDuration, renderTaskEvent } from "../../bosh/text/plan-text";
import type { ResourceContext } from "../resource";

export function boshProgress(context: Pick<ResourceContext, "log" | "status">) {
  let isEstimated = false;
  const onEvent = (event: BoshConvergeEvent): void => {
    switch (event.kind) {
      case "planned": {
        const duration = renderDuration(event.plan.steps);
        if (duration !== undefined && !isEstimated) void context.log("info", duration);
        isEstimated ||= duration !== undefined;
        break;
      }
      case "step-started":
        void context.log("info", renderBoshStepLine(event.step));
        break;
      case "step-ended":
        if (event.outcome.kind === "failed") void context.log("warning", `failed: ${event.outcome.message}`);
        else if (event.outcome.kind === "waited") void context.log("info", event.outcome.message);
        else if (event.outcome.kind === "refused") void context.log("warning", `refused: ${event.outcome.message}`);
        else if (event.outcome.note !== undefined) void context.log("info", event.outcome.note);
    }
  };
  const onProgress: TaskProgress = (event, taskId) => {
    const line = renderTaskEvent(event, taskId);
    if (line === undefined) return;
    // Skip the end of a stage: its start was already logged, and the start of the next stage follows immediately.
    if (event.kind === "progress" && event.state === "finished") return;
    // Warn when one of a task's many items fails. Any other failure stops the step and is already logged as the step's outcome.
    void (isFailedSubtask(event) ? context.log("warning", line) : context.status(line));
  };
  const onNews = (text: string) => void context.log("info", text);
  return { onEvent, onProgress, onNews };
}
