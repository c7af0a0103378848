// Formats the output of `quorate capture --update`.

import type { AdoptedPod, DeclarationUpdate } from "../../../control-plane/capture/declaration";
import type { AdoptedFile } from "../../../control-plane/capture/files";
import type { KeptFile } from "../../../control-plane/capture/node-files";
import type { LeftOutNodeFile } from "../../../control-plane/discover/left-out-files";
import { type Advice, advice, quorate } from "../../../core/advice";
import { countText } from "../../../core/count";
import { type Finding, fault, note } from "../../../core/finding";
import { findingLines } from "../../../core/finding-text";
import type { JsonValue } from "../../../core/json";
import { printable } from "../../../core/printable";
import { sentence } from "../../../reports/text/verdict";

/** Formats the changes as a diff. Nodes with the same changes share one entry. */
export function renderDiff({
  adopted,
  adoptedFiles,
  etcdVersion,
}: Pick<DeclarationUpdate, "etcdVersion"> & {
  readonly adopted: readonly (Omit<AdoptedPod, "manifest"> & { readonly isRemoved?: boolean })[];
  readonly adoptedFiles: readonly AdoptedFile[];
}): readonly string[] {
  const nodesByEntry = new Map<string, readonly string[]>();
  const all = [
    ...adopted.map((pod) => ({ ...pod, title: pod.isRemoved ? `${pod.pod} (removed)` : pod.pod })),
    ...adoptedFiles.map(fileEntry),
  ];
  for (const { node, title, changes } of all) {
    const lines = changes.flatMap(({ path, desired, observed }) => changeLines(path, desired, observed));
    const entry = [title, ...lines].map((line) => printable(line)).join("\n");
    nodesByEntry.set(entry, [...new Set([...(nodesByEntry.get(entry) ?? []), node])]);
  }
  return [
    ...[...nodesByEntry].map(([entry, nodes]) => `  ${nodes.join(", ")}: ${entry}`),
    ...(etcdVersion === undefined ? [] : ["  etcd", ...changeLines("version", etcdVersion.from, etcdVersion.to)]),
  ];
}

/** Lists the named files that are not declared. Nodes with the same reason share a line. */
export function renderLeftOut(files: readonly LeftOutNodeFile[]): readonly string[] {
  const nodesByLine = new Map<string, readonly string[]>();
  for (const { node, path, reason, mustExist } of files) {
    const line = printable(`${path}: ${reason}${mustExist ? "; only its existence is checked" : ""}`);
    nodesByLine.set(line, [...(nodesByLine.get(line) ?? []), node]);
  }
  const lines = [...nodesByLine].map(([line, nodes]) => `  ${nodes.join(", ")}: ${line}`);
  return lines.length === 0 ? [] : ["Named files that are not declared:", ...lines, ""];
}

function fileEntry({ node, path, action, changes }: AdoptedFile) {
  if (action === "versions")
    return { node, title: "new versions of the programs that read unchanged files", changes: [] };
  return { node, title: action === "changed" ? path : `${path} (entry ${action})`, changes };
}

/** Counts the changes as the diff shows them: new versions count once for each node. */
export function countFileChanges(files: readonly AdoptedFile[]): number {
  return new Set(files.map(fileEntry).map(({ node, title }) => `${node} ${title}`)).size;
}

function changeLines(path: string, declared: JsonValue | undefined, live: JsonValue | undefined): readonly string[] {
  return [
    ...(declared === undefined ? [] : [`    - ${path}: ${JSON.stringify(declared)}`]),
    ...(live === undefined ? [] : [`    + ${path}: ${JSON.stringify(live)}`]),
  ];
}

const nextSteps = {
  faulty: advice`run ${quorate("preview")} to see the repair; if the change is intended, fix the pod and run this command again`,
  unobserved: "run this command again when the node can be observed",
  locked: "run this command again when that run has finished",
  unproven: advice`if the pod is still starting, retry in a minute; otherwise run ${quorate("preview")} to see the repair`,
  edited: advice`run ${quorate("up")} to apply the edit`,
  conflict: advice`to keep both, undo your edit in the project, run this command again, and repeat the edit; otherwise run ${quorate("preview")}`,
} as const;

/** Returns one finding for each pod or node whose live changes were not written into the declaration. */
export function keptFindings({ kept, adopted }: DeclarationUpdate): readonly Finding[] {
  return kept.map(({ node, pod, kind, reason }) => {
    const isPartly = adopted.some((entry) => entry.node === node && entry.pod === pod);
    const subject = pod === undefined ? "all pods keep their" : `${pod} keeps ${isPartly ? "the rest of its" : "its"}`;
    const details = { about: pod, variant: kind, evidence: reason, nextStep: nextSteps[kind] };
    return (kind === "edited" ? note : fault)("declaration-kept", node, `${subject} declaration`, details);
  });
}

const fileSteps: Readonly<Record<KeptFile["kind"], Advice>> = {
  faulty: advice`run ${quorate("preview")} to see the repair; if the change is intended, retry once the node is healthy, or edit the file's entry in the declaration`,
  unobserved: nextSteps.unobserved,
  unhealthy: "run this command again when the node is healthy",
  unloaded: advice`if the change is intended, restart that program and run this command again; otherwise run ${quorate("preview")}`,
  edited: nextSteps.edited,
  conflict: nextSteps.conflict,
};

export function keptFileFindings(kept: readonly KeptFile[]): readonly Finding[] {
  return kept.map(({ node, path, kind, reason, nextStep = fileSteps[kind] }) => {
    const cause = path === undefined ? "all files keep their declaration" : `${path} is not adopted`;
    const details = { variant: `${path ?? "files"} ${kind}`, evidence: reason, nextStep };
    return (kind === "edited" ? note : fault)("declaration-kept", node, cause, details);
  });
}

export function verdictOf(
  { count, encrypted }: { count: number; encrypted: number },
  isWritten: boolean,
  hasRest: boolean,
): string {
  if (count + encrypted === 0) return hasRest ? "Nothing was written." : "The declaration is up to date.";
  const verb = (number: number) => (isWritten ? (number === 1 ? "was" : "were") : "would be");
  const parts = [
    count > 0 && `${countText(count, "live change")} ${verb(count)} adopted`,
    encrypted > 0 && `the credentials in ${countText(encrypted, "file")} ${verb(2)} encrypted`,
    hasRest && "some differences remain",
  ];
  return sentence(parts.filter(Boolean).join("; "));
}

export function renderFinding(finding: Finding): readonly string[] {
  return findingLines(finding, "    ").map((line) => `  ${line}`);
}
