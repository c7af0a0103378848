// Collects the deciding errors of a node, for the causes that recognise a kind of error in any program.

import { memoized } from "../../core/memoized";
import type { DecidingError } from "../cause";
import { findUnitErrors } from "../kubelet/unit-fails";
import type { NodeFacts } from "../node-facts";
import { findPodErrors } from "../pods/pod-fails";
import { findSandboxErrors } from "../runtime/sandbox-fails";

/** Returns one error for each unit, sandbox or static pod that fails. */
export const decidingErrorsOf = memoized((node: NodeFacts): readonly DecidingError[] => [
  ...findUnitErrors(node),
  ...findSandboxErrors(node),
  ...findPodErrors(node),
]);
