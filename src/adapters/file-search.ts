// Searches a node for the files that its control plane needs, and reads them. Their settings can lead to further files.

import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import { fileSearchScript, filesScript, foundCredentials } from "../control-plane/probe/files";
import { withTimeouts } from "../control-plane/probe/script";
import type { SectionScript } from "../control-plane/probe/session-script";
import { requireComplete, successfulSection } from "../core/probe-output";
import { importsOf } from "../nodes/files/known-readers";
import type { FilesObservation, FoundFile } from "../nodes/files/observation";
import { isDeclarable } from "../nodes/files/selection";
import { type ObservedNode, type Section, seen, unknown } from "../nodes/observation";
import { parseFileSearch } from "../nodes/probe/file-search";
import { parseFiles } from "../nodes/probe/files";
import { filesRequest } from "../nodes/probe/files-request";
import type { NodeShell } from "./node-shell";

const importDepthMax = 8;

/** The result is unknown unless the search was complete. */
export async function searchFiles(
  controlPlane: ControlPlaneDeclaration,
  node: ObservedNode,
  shell: Pick<NodeShell, "runSections">,
  timeoutSeconds: number,
): Promise<Section<FilesObservation>> {
  const unread = [node.host, node.manifests, node.etcdInstallation, node.certificates].find(
    (part) => part?.kind === "unknown",
  );
  if (unread?.kind === "unknown") return unread;
  const run = async (script: SectionScript) => {
    const answer = await shell.runSections({ sections: withTimeouts([script], timeoutSeconds), timeoutSeconds });
    if ("kind" in answer) throw new Error(answer.message);
    const section = successfulSection(requireComplete(answer.sections), script.name);
    if (section.kind === "lost") throw new Error(section.reason);
    return section.stdout;
  };
  try {
    const search = parseFileSearch(await run(fileSearchScript(controlPlane, node)), node);
    const hostNames = [...Object.keys(controlPlane.nodes), ...search.hostNames];
    const found: FoundFile[] = [...search.found, ...foundCredentials(node)];
    for (let depth = 0; depth < importDepthMax; depth += 1) {
      const request = filesRequest(controlPlane.nodes[node.node] ?? { services: {} }, found);
      const observed = parseFiles(await run(filesScript(controlPlane, request)), request);
      const further = importsOf(found, observed.files).filter(
        ({ path, role }) => isDeclarable(path) && !found.some((file) => file.path === path && file.role === role),
      );
      if (further.length === 0) return seen({ ...observed, search: { ...search, found, hostNames } });
      found.push(...further);
    }
    throw new Error(`imports are nested more than ${importDepthMax} levels deep`);
  } catch (error) {
    return unknown(`the search for files failed: ${(error as Error).message}`);
  }
}
