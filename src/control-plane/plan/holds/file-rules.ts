// The rules that hold back the steps of one node because of its declared files. apply.ts defines their order.

import { withoutUnitSuffix } from "../../../nodes/files/readers";
import type { NodeStep } from "../../../nodes/steps";
import { isTakeBack } from "../../step";
import { mayBootMember } from "../boot/condition";
import type { NodeFilePlan } from "../files/rollout";
import { type Hold, noHold } from "./hold";

export interface FileRuleFacts {
  readonly canBootEtcd: boolean;
  /** Undefined if the node declares no files. */
  readonly files?: NodeFilePlan | undefined;
}

/** Holds the writes and restarts that could start etcd with an empty or unknown data directory. */
// guard: hold-unsafe-file-steps
export function holdUnsafeFileSteps(_steps: readonly NodeStep[], { canBootEtcd, files }: FileRuleFacts): Hold {
  if (canBootEtcd || files === undefined) return noHold;
  return { steps: [...files.writes, ...files.loads].filter((step) => mayBootMember(step, undefined)) };
}

/** Holds the steps that would restart a working reader before its files are repaired. It may not start again. */
// guard: hold-restarts-before-files
export function holdRestartsBeforeFiles(steps: readonly NodeStep[], { files }: FileRuleFacts): Hold {
  const kept = files?.keptRunning ?? [];
  const held = steps.filter(
    (step) => !isTakeBack(step) && restartedBy(step).some((name) => kept.includes(withoutUnitSuffix(name))),
  );
  const waits = steps.filter((step) => step.kind === "waitForPod" && held.flatMap(restartedBy).includes(step.pod));
  return { steps: [...held, ...waits] };
}

function restartedBy(step: NodeStep): readonly string[] {
  if (step.kind === "restartService") return [step.service];
  if (step.kind === "restartPod" || step.kind === "writeManifest") return [step.pod];
  const restarted = step.kind === "renewCertificates" ? step.restarted : undefined;
  return restarted === undefined ? [] : [restarted.service, ...restarted.programs];
}
