// Names the run's own last change as the first suspect for what has stopped working during the run.

import { advice, inProject, quorate } from "../../core/advice";
import { type Finding, note } from "../../core/finding";
import { quoteWord } from "../../core/quote";
import type { Drift, Plan } from "../control-plane-plan";
import { type ChangeStep, changedPaths, isFileChange, isTakeBack } from "../step";

/** Returns what does not work, according to the drift. */
function failureOf(drift: Drift): string | undefined {
  if (drift.kind === "pod-not-running") return `${drift.pod} on ${drift.node}`;
  if (drift.kind === "service-not-running") return `${drift.service} on ${drift.node}`;
  if (drift.kind === "etcd-member") return `etcd on ${drift.node}`;
  if (drift.kind === "api-check-failed") return `the API on ${drift.node}`;
  return "evidence" in drift && drift.evidence !== undefined && "pod" in drift
    ? `${drift.pod} on ${drift.node}`
    : undefined;
}

/** `first` is the plan from before the first change, and `last` the plan with which the run has ended. */
export function suspectLastChange(first: Plan, last: Plan, applied: readonly ChangeStep[]): readonly Finding[] {
  const lost = first.drifts.flatMap((drift) =>
    drift.kind === "manifest-missing" ? `${drift.pod} on ${drift.node}` : [],
  );
  const failed = [...first.drifts.map(failureOf), ...lost];
  // The API is not checked while a repair is due, so it may have failed before.
  const wasChecked = failed.every(
    (failure) => failure === undefined || !/^(kube-apiserver|etcd|kubelet) /.test(failure),
  );
  const drift = last.drifts.find((own) => {
    const failure = failureOf(own);
    return failure !== undefined && !failed.includes(failure) && (wasChecked || own.kind !== "api-check-failed");
  });
  const writes = applied.filter((step) => step.kind === "writeManifest" || isFileChange(step));
  const step = writes.findLast(({ node }) => node === drift?.node) ?? writes.at(-1);
  if (drift === undefined || step === undefined || isTakeBack(step)) return [];
  const paths = step.kind === "writeManifest" ? [`${step.manifestDirectory}/${step.fileName}`] : changedPaths(step);
  const file = paths.join(", ");
  const cause = `${failureOf(drift)} stopped working during this run; the first suspect is its own change to ${file} on ${step.node}`;
  const nextStep = inProject(
    advice`to take back only that file, pass this run's ID from ${quorate("history")} and \`--file ${paths.map(quoteWord).join(" --file ")}\` to ${quorate("undo")}`,
  );
  return [note("own-change-suspected", drift.node, cause, { path: file, nextStep })];
}
