// Turns the verdicts into the inputs of the planners: the Pods that replace the declared ones, and what to do with each file.

import { isJsonObject, type JsonObject } from "../../../core/json";
import { manifestPod } from "../changes/live-pod";
import type { FileChoice } from "../files/changes";
import { manifestPathOf } from "../files/manifests";
import type { Verdict } from ".";
import { pendingWrite } from "./difference";

export interface Choices {
  /** "NODE POD" -> the Pod that the node must have. */
  readonly pods: ReadonlyMap<string, JsonObject>;
  /** The files whose content stays. */
  readonly keptFiles: readonly { readonly node: string; readonly path: string }[];
  readonly files: readonly FileChoice[];
}

export function choicesFor(verdicts: readonly Verdict[], kept: readonly Verdict[]): Choices {
  const pods = new Map<string, JsonObject>();
  const keptFiles: Choices["keptFiles"][number][] = [];
  const files: FileChoice[] = [];
  for (const verdict of verdicts) {
    const { difference, kind, repair, isRisky } = verdict;
    const { at, part, subject } = difference;
    const place = { node: at.node.node, path: subject };
    const isKept = kept.includes(verdict);
    // After a partial repair, the readers must load the rest again. They had it before.
    const isUntried = difference.isUntried === true && !pendingWrite(difference)?.restart.length;
    if (part === "manifest") {
      const pod = isKept ? manifestPod(at.node, subject) : repair;
      if (isJsonObject(pod)) pods.set(`${place.node} ${subject}`, pod);
      else if (kind !== "fault") files.push({ ...place, path: manifestPathOf(at, subject), isTried: true });
    } else if (part === "attributes") {
      if (isKept) files.push({ ...place, keepsAttributes: true });
    } else if (isKept) {
      keptFiles.push(place);
      if (isUntried && kind === "working-change") files.push({ ...place, isUntried: true });
    } else if (typeof repair === "string") files.push({ ...place, text: repair, ...(isUntried && { isUntried }) });
    else if (kind === "working-change") files.push({ ...place, revert: isRisky ? "risky" : "ordinary" });
  }
  return { pods, keptFiles, files };
}
