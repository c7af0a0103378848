// Finds the running pods whose memory may hold the only copy of a key.

import type { Hazard } from "../../../core/gate";
import { mayPodRun } from "../../../nodes/plan/pod-stability";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { ScopeFacts } from "../facts";
import { keyInMemoryBlockers } from "../keys/in-memory";
import { isNewerThan } from "../keys/loaded";
import { type KeyState, keyStatesOf } from "../keys/states";
import { alreadyReported, type FindHazards } from "./hazards";

export function keyHazards(plan: Plan, facts: ScopeFacts): FindHazards {
  return ({ kind, where, subject }, step) => {
    if (kind !== "process") return [];
    return step.kind === "etcdStopWriters" ? ofRestore(where, facts) : ofRestart(where, subject, plan, facts);
  };
}

/** A backup may have the key, so a restore is judged with more evidence than a restart. */
// guard: restore-without-key
function ofRestore(node: string, facts: ScopeFacts): readonly Hazard<Blocker>[] {
  const files = keyStatesOf(facts.controlPlane, node, facts.observations);
  if (files.length === 0) return [];
  return keyInMemoryBlockers(files, { ...facts, history: facts.readHistory?.() ?? {} }).map((refusal) => ({ refusal }));
}

/** The pod's key file is lost, or was replaced without consent after the pod had started. */
// guard: restart-without-key
function ofRestart(
  node: string,
  pod: string,
  { steps, blockers }: Plan,
  facts: ScopeFacts,
): readonly Hazard<Blocker>[] {
  const { controlPlane, observations } = facts;
  if (!blockers.some(({ reason, where }) => reason.startsWith("key-file-") && where === node)) return [];
  const isWritten = (path: string): boolean =>
    steps.some((step) => step.kind === "writeFile" && step.node === node && step.path === path);
  const isUnsafe = (file: KeyState): boolean =>
    file.state === "lost" ||
    (file.state === "changed" && file.entry.contains !== undefined && isNewerThan(pod, file, facts));
  const files = keyStatesOf(controlPlane, node, observations).filter(
    ({ path, entry }) => entry.pods?.includes(pod) && !isWritten(path),
  );
  return mayPodRun(observations, node, pod) && files.some(isUnsafe) ? alreadyReported : [];
}
