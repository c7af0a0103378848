// Renders the scripts that check cheaply whether the sections of a node's probe have changed.

import { scaleLimit } from "../../core/probe-timeout";
import { renderTemplate } from "../../core/template";
import { etcdDataDirectories, etcdWalDirectory, memberVariables } from "../../etcd/probe/script";
import { pausedDirectoryOf } from "../../nodes/declaration";
import { undeclaredInputs } from "../../nodes/files/inputs";
import { filesVariables } from "../../nodes/probe/files-request";
import { type ControlPlaneDeclaration, observesCertificates } from "../declaration";
import { credentialVariables } from "./credentials";
import { filesRequestOf } from "./files";
import type { SectionScript } from "./session-script";

/** Renders the script that prints the fingerprint, and the one that asks the kubelet for its pods. */
export function fingerprintScripts(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  timeoutSeconds: number,
): Readonly<Record<"fingerprint" | "kubeletPods", SectionScript>> {
  const member = memberVariables(controlPlane, node, timeoutSeconds);
  const variables = {
    manifestDirectory: controlPlane.manifestDirectory,
    archiveDirectory: controlPlane.archiveDirectory,
    pausedDirectory: pausedDirectoryOf(controlPlane),
    hasCertificates: observesCertificates(controlPlane, node),
    declaredFiles: [filesRequestOf(controlPlane, node) ?? []]
      .flat()
      .map((request) => filesVariables(request, controlPlane.archiveDirectory)),
    inputs: undeclaredInputs(controlPlane.nodes[node] ?? { staticPods: {} }),
    credentials: credentialVariables(controlPlane, node),
    directories: etcdDataDirectories(controlPlane, node),
    separateWal: etcdWalDirectory(controlPlane, node) ?? "",
    podManifests: member?.podManifests ?? [],
    members: [member ?? []].flat().map((own) => ({
      ...own,
      definitionFiles: [own.pausedManifest, own.peersFile, own.jobScript].filter((path) => path !== ""),
    })),
    // If the kubelet is slow, the containers section asks it again with a longer timeout.
    requestSeconds: scaleLimit(1, timeoutSeconds),
  };
  const deadlineSeconds = scaleLimit(5, timeoutSeconds);
  const script = (name: string, template: string) => ({
    name,
    deadlineSeconds,
    text: renderTemplate(template, variables),
  });
  return {
    fingerprint: script("fingerprint", "control-plane/fingerprint"),
    kubeletPods: script("kubelet-pods", "nodes/probe/kubelet-pods"),
  };
}
