// Renders the probe sections that read a node's files and that search for them.

import { renderTemplate } from "../../core/template";
import type { FoundFile } from "../../nodes/files/observation";
import { hasRollout } from "../../nodes/files/record";
import type { ObservedNode } from "../../nodes/observation";
import { fileSearchSection, fileSearchVariables } from "../../nodes/probe/file-search";
import { type FilesRequest, filesRequest, filesVariables } from "../../nodes/probe/files-request";
import type { ControlPlaneDeclaration } from "../declaration";
import { declareCredentials } from "../discover/credentials";
import type { SectionScript } from "./session-script";

/** Returns undefined if the node has neither `files` nor static pods. The section also reads the records of changes to manifests. */
export function filesRequestOf({ nodes }: ControlPlaneDeclaration, node: string): FilesRequest | undefined {
  const declared = nodes[node];
  return declared !== undefined && hasRollout(declared) ? filesRequest(declared) : undefined;
}

export function declaredFilesSections(controlPlane: ControlPlaneDeclaration, node: string): readonly SectionScript[] {
  const request = filesRequestOf(controlPlane, node);
  return request === undefined ? [] : [filesScript(controlPlane, request)];
}

export function filesScript(controlPlane: ControlPlaneDeclaration, request: FilesRequest): SectionScript {
  const { archiveDirectory, manifestDirectory } = controlPlane;
  const text = renderTemplate("nodes/probe/files", { ...filesVariables(request, archiveDirectory), manifestDirectory });
  return { name: "files", deadlineSeconds: 20, text };
}

export function fileSearchScript(controlPlane: ControlPlaneDeclaration, node: ObservedNode): SectionScript {
  const text = renderTemplate("nodes/probe/file-search", fileSearchVariables(node, controlPlane));
  return { name: fileSearchSection, deadlineSeconds: 25, text };
}

/** Returns the keys and certificates in the certificates section. Nothing refers to some of them, such as admin.conf or a CA's key. */
export function foundCredentials(node: ObservedNode): readonly FoundFile[] {
  return Object.entries(declareCredentials(node))
    .flatMap(([path, file]) => (file.kind === "issued" && file.keyPath !== undefined ? [path, file.keyPath] : [path]))
    .map((path) => ({ path, role: "key", services: [], pods: [] }));
}
