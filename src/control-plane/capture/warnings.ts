// Warns of what would fail at the next start of a node whose changes `quorate capture --update` adopts.

import { findStartRisks } from "../../causes/preflight";
import { type Finding, note } from "../../core/finding";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";
import { noteNewerFiles } from "../plan/files/loaded";
import { findMissingInputs, missingInputStep } from "../plan/files/missing-inputs";
import type { DeclarationUpdate } from "./declaration";
import { listAdoptedFiles } from "./files";

/** The observations need the `preflight` diagnostics. */
export function findWarnings(
  before: ControlPlaneDeclaration,
  { declaration, adopted, kept, nodeFiles }: DeclarationUpdate,
  observations: readonly NodeObservation[],
): readonly Finding[] {
  const files = listAdoptedFiles(before, nodeFiles.files).filter(({ action }) => action !== "versions");
  return Object.entries(declaration.nodes).flatMap(([name, own]) => {
    const declared = { ...own, files: nodeFiles.files[name] };
    const node = observedNode(observations, name);
    if (node === undefined || ![...adopted, ...files].some((change) => change.node === name)) return [];
    const isReported = ({ about, path }: Finding): boolean =>
      kept.some((other) => other.node === name && other.pod === about) ||
      nodeFiles.kept.some((other) => other.node === name && path !== undefined && other.path === path);
    const risks = findStartRisks(node, declaration.manifestDirectory);
    const inputs = findMissingInputs(node, declared)
      .filter(({ path }) => !risks.some((risk) => risk.path === path))
      .map((input) => {
        const { path, namedBy } = input;
        const details = { path, variant: path, nextStep: missingInputStep(input) };
        return note("file-gone", name, `${namedBy} names ${path}, which does not exist`, details);
      });
    const rewritten = Object.entries(declared.files ?? {}).filter(([path, file]) => {
      const old = before.nodes[name]?.files?.[path];
      return "content" in file && old?.kind === "configuration" && old.content !== file.content;
    });
    const unloaded = noteNewerFiles(node, { ...declared, files: Object.fromEntries(rewritten) }, undefined);
    return [...risks, ...inputs, ...unloaded]
      .filter((finding) => !isReported(finding))
      .map((finding): Finding => ({ ...finding, severity: "note" }));
  });
}
