// Reports the files that a running program needs at its next start, that are gone, and of which the project has no copy.

import { type Advice, advice, quorate } from "../../../core/advice";
import type { NodeDeclaration } from "../../../nodes/declaration";
import type { NodeDrift } from "../../../nodes/drift";
import { describeFileDrift, type FileDrift } from "../../../nodes/files/drift";
import { undeclaredInputs } from "../../../nodes/files/inputs";
import { readerStart } from "../../../nodes/files/readers";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import type { NodeStep } from "../../../nodes/steps";
import type { Blocker } from "../../control-plane-plan";

export type MissingInput = Extract<FileDrift, { kind: "file-missing" }> & { readonly namedBy: string };

export function isMissingInput(drift: NodeDrift): drift is MissingInput {
  return drift.kind === "file-missing" && drift.namedBy !== undefined;
}

/** Leaves out the files that a renewal brings back, and the readers that are down: those are reported with their own error. */
// guard: missing-input
export function findMissingInputs(
  node: ObservedNode,
  declared: NodeDeclaration,
  renewals: readonly NodeStep[] = [],
): readonly MissingInput[] {
  // The probe checks the declared input files. The diagnostics check the input files of the live manifests.
  const missing = [...(valueIn(node.residue) ?? []), ...(valueIn(node.clues?.files) ?? [])]
    .filter(({ kind }) => ["missing-input", "missing", "dangling"].includes(kind))
    .map(({ path }) => path);
  // The certificates follow the CAs in a later plan.
  if (missing.length === 0 || renewals.some(({ kind }) => kind === "copyAuthorities")) return [];
  const renewed = renewals
    .flatMap((step) => (step.kind === "renewCertificates" ? step.certificates : []))
    .flatMap(({ path, keyPath, isNew }) => [path, keyPath, isNew?.kubeconfig]);
  return undeclaredInputs(declared)
    .filter(({ path }) => missing.includes(path) && !renewed.includes(path))
    .flatMap((input): readonly MissingInput[] => {
      const readers = input.readers.filter((reader) => readerStart(node, reader) !== undefined);
      return readers.length === 0 ? [] : [{ kind: "file-missing", node: node.node, ...input, readers }];
    });
}

export function missingInputStep({ path, namedBy, readers }: MissingInput, isDeclared = true): Advice {
  const place = isDeclared ? advice`the declared ${namedBy} and run ${quorate("up")}` : namedBy;
  return advice`put ${path} back from another node or a backup, or remove it from ${place}; until then, do not restart ${readers.join(" or ")}`;
}

export function missingInputBlocker(input: MissingInput): Blocker {
  return {
    reason: "file-not-restorable",
    where: input.node,
    message: `node ${input.node}: ${describeFileDrift(input)}, and the project has no copy of it`,
    nextStep: missingInputStep(input),
    nextActions: [{ kind: "fix-node", node: input.node, problem: "settings" }],
  };
}
