// Reports the drift of declared files for `quorate doctor`.

import { type Advice, advice, quorate } from "../../core/advice";
import { type Finding, fault } from "../../core/finding";
import { mentionsFile } from "../../core/finding-text";
import { describeFileDrift, type FileDrift } from "../../nodes/files/drift";
import { isMembershipChange } from "../../nodes/files/formats";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import { diffFiles } from "../../nodes/plan/file-drift";
import type { ControlPlaneDeclaration } from "../declaration";
import { describeDamage } from "../plan/changes/file-changes";
import { findMissingInputs, isMissingInput, missingInputStep } from "../plan/files/missing-inputs";
import { withoutResetEffects } from "../plan/machines/reset-node";
import { driftFinding } from "../plan/report/drift-finding";
import { IgnoredParts } from "../plan/scope/ignored-parts";
import { podsOn } from "./live-plan";

/** Leaves out the files that `causes` already name. Shows no values, because the program may have marked them as secret. */
export function findFileFaults(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  causes: readonly Finding[] = [],
): readonly Finding[] {
  const ignored = new IgnoredParts(controlPlane);
  const drifts = Object.entries(controlPlane.nodes).flatMap(([name, declared]): readonly FileDrift[] => {
    const node = observedNode(observations, name);
    if (node === undefined) return [];
    const inputs = findMissingInputs(node, { ...declared, staticPods: podsOn(name, observations) });
    const unfinished = (valueIn(node.files)?.records ?? [])
      .filter(({ state }) => state !== "rejected")
      .map(
        ({ path, restart }): FileDrift => ({
          kind: "file-pending",
          node: name,
          path,
          readers: restart,
          reason: "that run has not finished",
        }),
      );
    return [...diffFiles(node, declared), ...inputs, ...unfinished];
  });
  const faults = drifts
    .filter((drift) => !ignored.hasDrift(drift))
    .flatMap((drift) => {
      const node = observedNode(observations, drift.node);
      const isDamaged = node !== undefined && describeDamage(node, drift.path) !== undefined;
      const ownCauses = causes.filter(({ where, severity }) => severity === "fault" && where === drift.node);
      const isNamed = ownCauses.some(
        ({ path, evidence = "" }) => path === drift.path || (isDamaged && mentionsFile(evidence, drift.path)),
      );
      if (isNamed) return [];
      const keys = drift.kind === "file-differs" ? drift.changes.slice(0, 5).map(({ path }) => path) : [];
      const isHarmful = drift.kind === "file-differs" && drift.changes.some(isMembershipChange);
      const cause = `${describeFileDrift(drift)}${keys.length === 0 ? "" : ` at ${keys.join(", ")}`}`;
      const hasPods = Object.keys(controlPlane.nodes[drift.node]?.staticPods ?? {}).length > 0;
      const finding = { ...driftFinding(drift), cause };
      if (isMissingInput(drift))
        return [{ ...finding, kind: "file-gone", code: "file-gone", nextStep: missingInputStep(drift, hasPods) }];
      return [{ ...finding, nextStep: nextStepFor(drift, isDamaged || isHarmful || ownCauses.length > 0) }];
    });
  const programs = brokenServerFaults(observations).filter(
    ({ where, path }) => ![...causes, ...faults].some((other) => other.where === where && other.path === path),
  );
  return withoutResetEffects([...faults, ...programs], observations);
}

/** etcd's program is checked even if no file is declared. */
function brokenServerFaults(observations: readonly NodeObservation[]): readonly Finding[] {
  return observations.flatMap((node) => {
    const path = node.kind === "observed" ? valueIn(node.etcd)?.tools.brokenServer : undefined;
    if (path === undefined) return [];
    const details = { path, nextStep: `reinstall ${path}; until then, do not restart etcd on this node` };
    return [fault("etcd-program-broken", node.node, `${path} crashes or cannot be loaded`, details)];
  });
}

/** `capture --update` adopts no damage, no looser mode, and no change with which its reader fails. */
function nextStepFor({ kind }: FileDrift, mayBeFault: boolean): Advice {
  if (kind === "file-pending") return advice`run ${quorate("up")}`;
  if (mayBeFault || kind === "file-attributes") return advice`run ${quorate("preview")} to see the repair plan`;
  return advice`run ${quorate("preview")} to see the difference and its repair; to keep the change, run ${quorate("capture", "--update")}`;
}
