// Compares what `quorate doctor` has observed with the stack's current declaration.

import { findLiveChanges } from "../control-plane/plan/changes/outdated";
import { isRecoveryError } from "../core/errors";
import type { Finding } from "../core/finding";
import type { StackLocation } from "../engine/stack";
import { imageSetting, type LiveChange } from "../nodes/live-change";
import type { NodeObservation } from "../nodes/observation";
import { outdatedField, outdatedVerdict } from "../reports/outdated";
import type { RunResult } from "../reports/run-result";
import { declaredControlPlanes } from "./declared-control-planes";

/** Returns the result with a note for each outdated setting. That is no fault, so the exit code stays. */
export async function withOutdated(
  result: RunResult,
  observations: readonly NodeObservation[],
  location: StackLocation,
): Promise<RunResult> {
  try {
    const found = (await declaredControlPlanes(location)).flatMap(({ controlPlane, history, mask }) =>
      findLiveChanges(controlPlane, observations, history().lastApplied).map((change) => ({
        change,
        note: noteOf(change, mask),
      })),
    );
    if (found.length === 0) return result;
    return {
      ...result,
      ...outdatedField(found.map(({ change }) => change)),
      findings: [...result.findings, ...found.map(({ note }) => note)],
      verdict: `${result.verdict.replace(/\.$/, "")}; ${outdatedVerdict}.`,
    };
  } catch (error) {
    // A broken program must not keep doctor from reporting on the nodes.
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    const note: Finding = {
      severity: "note",
      where: "stack",
      cause: "the declaration was not compared with the nodes",
      evidence: error.message,
      nextStep: "`quorate preview` shows the error",
    };
    return { ...result, findings: [...result.findings, note] };
  }
}

function noteOf({ node, pod, setting, live, declared }: LiveChange, mask: (text: string) => string): Finding {
  const what = setting === imageSetting ? `image ${live[0]} is live, ${declared[0]} is declared` : `${setting} differs`;
  return {
    severity: "note",
    where: node,
    about: pod,
    cause: mask(`the declaration of ${pod} is outdated: ${what}`),
    nextStep: "run `quorate capture --update`",
  };
}
