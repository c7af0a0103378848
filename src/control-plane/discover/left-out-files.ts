// Lists the files that a flag, a mount or a setting names, and that a capture does not declare, each with the reason.

import { keyPathOf } from "../../certificates/key-paths";
import type { NodeDeclaration } from "../../nodes/declaration";
import type { DeclaredFiles } from "../../nodes/files/declaration";
import { undeclaredInputs } from "../../nodes/files/inputs";
import { hostsFile, importsOf, loadBalancerUnits } from "../../nodes/files/known-readers";
import type { FoundFile, LeftOutFile, ObservedFile } from "../../nodes/files/observation";
import { matchesPattern } from "../../nodes/files/patterns";
import { type Exclusion, exclusionOf, rewrittenPaths, writtenBy } from "../../nodes/files/selection";
import { type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";
import { discoverFiles } from "./files";

export interface LeftOutNodeFile extends LeftOutFile {
  readonly node: string;
  /** True if it is drift when the file is gone. */
  readonly mustExist: boolean;
}

/** `files` has each node's entries after the capture. A node without any is left out as a whole, which the capture reports. */
export function listLeftOutFiles(
  { nodes }: Pick<ControlPlaneDeclaration, "nodes">,
  observations: readonly NodeObservation[],
  files: Readonly<Record<string, DeclaredFiles | undefined>>,
  isIgnored: (path: string) => boolean,
): readonly LeftOutNodeFile[] {
  return Object.entries(nodes).flatMap(([name, { staticPods }]) => {
    const node = observedNode(observations, name);
    return node && files[name] ? leftOutOn(node, { staticPods, files: files[name] }, isIgnored) : [];
  });
}

function leftOutOn(
  node: ObservedNode,
  declared: Pick<NodeDeclaration, "files" | "staticPods">,
  isIgnored: (path: string) => boolean,
): readonly LeftOutNodeFile[] {
  const { files = [], search } = valueIn(node.files) ?? {};
  if (search === undefined || node.certificates?.kind === "unknown") return [];
  const discovered = discoverFiles(node);
  const rewritten = rewrittenPaths(files);
  const inputs = undeclaredInputs(declared);
  const isMissing = (path: string) =>
    valueIn(node.residue)?.some((own) => own.kind === "missing-input" && own.path === path);
  const all: readonly LeftOutFile[] = [
    ...inputs.map(({ path, namedBy }) => ({
      path,
      reason: isMissing(path) ? `it is missing, but ${namedBy} names it` : `the search did not follow ${namedBy} to it`,
    })),
    ...importsOf(search.found, files).flatMap(({ path }) => {
      const exclusion = exclusionOf(path);
      return exclusion === undefined ? [] : [{ path, ...exclusion }];
    }),
    ...(search.leftOut ?? []),
    ...files.flatMap((file) => {
      const { path } = file;
      const references = search.found.filter((found) => matchesPattern(found.path, path));
      if (file.state === "missing" || references.length === 0) return [];
      if (isIgnored(path)) return [{ path, reason: "index.yaml lists it under `ignore`" }];
      return [{ path, ...(path in discovered ? { reason: "it was not adopted" } : whyNot(file, references)) }];
    }),
  ];
  const entries = Object.entries(declared.files ?? {});
  const covered = entries.flatMap(([path, file]) => (file.kind === "issued" ? [path, keyPathOf(path, file)] : [path]));
  // The last reason for a path is the most specific one.
  return [...new Map(all.map((file) => [file.path, file])).values()]
    .filter(({ path }) => !covered.includes(path))
    .map((file) => {
      const writer = rewritten.get(file.path);
      const mustExist = inputs.some(({ path }) => path === file.path);
      return { node: node.node, ...file, ...(writer !== undefined && writtenBy(writer)), mustExist };
    })
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}

function whyNot({ path, state, detail }: ObservedFile, references: readonly FoundFile[]): Exclusion {
  if (state === "not-a-file") return { reason: `it is ${detail}` };
  if (state === "unknown") return { reason: detail ?? "it could not be read" };
  if (path === hostsFile) return { reason: "it has no entry that the control plane needs" };
  if (references.every(({ services }) => services.some((name) => loadBalancerUnits.includes(name))))
    return { reason: "it is a certificate or key of a load balancer, which other tools renew" };
  return { reason: "it belongs to a certificate or kubeconfig that `up` cannot issue again" };
}
