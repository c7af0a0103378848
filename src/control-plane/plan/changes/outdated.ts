// Checks whether the declaration is older than the state of the nodes. Used by commands that change nothing.

import { changeReasons } from "../../../nodes/change-reasons";
import type { LastApplied, LiveChange } from "../../../nodes/live-change";
import type { NodeObservation } from "../../../nodes/observation";
import type { Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { undeclaredSettings } from "../change";
import { unlessAccepted } from "../decide";
import { findOutdatedFiles, refuseFileReversals } from "./file-changes";
import { compare, findReversals } from "./live-changes";
import { refuseReversals } from "./refusals";

/** Returns the changes on the nodes that `up` would refuse to revert. `applied` holds the last applied settings, if they are known. */
export function findLiveChanges(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  applied?: LastApplied,
): readonly LiveChange[] {
  const comparison = compare(controlPlane, observations, applied);
  const objections = refuseReversals(findReversals(comparison), comparison);
  return undeclaredSettings(unlessAccepted(objections, comparison.consents));
}

/** Returns the files that `up` would refuse to revert. */
export function findLiveFiles(...cluster: Parameters<typeof compare>) {
  const comparison = compare(...cluster);
  return findOutdatedFiles(comparison, unlessAccepted(refuseFileReversals(comparison), comparison.consents));
}

/**
 * Removes the blockers about refused manifests and CAs from the plan of a Pulumi refresh. A refresh knows only the inputs in Pulumi's
 * state, so it cannot check whether the current declaration would still be refused. For example, a pod whose manifest was missing in an
 * earlier refresh looks undeclared.
 */
export function withoutChangeRefusals({ outdated: _outdated, outdatedFiles: _files, ...plan }: Plan): Plan {
  const needsDeclaration = (reason: string) =>
    Object.hasOwn(changeReasons, reason) ||
    reason === "certificates-ca-replaced" ||
    reason === "etcd-pod-undeclared" ||
    reason === "file-rejected" ||
    reason === "key-file-changed";
  return { ...plan, blockers: plan.blockers.filter(({ reason }) => !needsDeclaration(reason)) };
}
