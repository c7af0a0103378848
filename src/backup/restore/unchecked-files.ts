// Describes what a restore cannot check or deliver for a node, so that the preview does not pass over it.

import { objectsAt, textAt } from "../../core/json";
import type { NodeDeclaration } from "../../nodes/declaration";
import { entryFor } from "../../nodes/plan/file-drift";
import { controlPlaneComponents, podName } from "../../nodes/pod";
import { podsIn } from "../plan/restore-settings";
import type { SnapshotNeeds } from "../snapshot/needs";
import type { NodeArchive } from "./node-archives";

interface Evidence {
  /** True if the API server's flags are known, from its Pod or from the backup. */
  readonly isApiServer: boolean;
  /** True if the backup has CAs, which are compared file by file. */
  readonly hasArchivedCa: boolean;
  /** The key IDs in the controller manager's --root-ca-file. */
  readonly rootCa: readonly string[];
}

export function uncheckedKeys(
  { services }: NodeDeclaration,
  { isKubernetes, rootCas, encrypted }: SnapshotNeeds,
  { isApiServer, hasArchivedCa, rootCa }: Evidence,
): readonly string[] {
  if (!isKubernetes || !(isApiServer || "kube-apiserver" in services)) return [];
  const isCaChecked = hasArchivedCa || (rootCas.length > 0 && rootCa.length > 0);
  const why = rootCas.length === 0 ? "the snapshot does not show its CA" : "the node's root CA was not found";
  return [
    ...(isCaChecked ? [] : [`cannot check that this node has the restored cluster's CA: ${why}`]),
    ...(isApiServer || encrypted.length === 0
      ? []
      : ["cannot check that this node has the restored data's encryption keys: its API server is not a static pod"]),
  ];
}

/** A node with a new name gets only the shared files. Another static pod's files may be specific to the old machine. */
export function unborrowedFiles(
  { lender, original, contents }: NodeArchive,
  manifestDirectory: string,
  declared: NonNullable<NodeDeclaration["files"]>,
): readonly string[] {
  if (lender === undefined) return [];
  const left = [...original.keys()].filter((path) => !contents.has(path) && entryFor(declared, path) === undefined);
  return [...podsIn(original, manifestDirectory).values()]
    .filter((pod) => ![...controlPlaneComponents, "etcd"].includes(podName(pod)))
    .flatMap((pod) => {
      const mounted = objectsAt(pod, "spec", "volumes").flatMap((volume) => textAt(volume, "hostPath", "path") ?? []);
      const paths = left.filter((path) => mounted.some((root) => `${path}/`.startsWith(root.replace(/\/*$/, "/"))));
      const list = paths.join(", ");
      return paths.length === 0
        ? []
        : [`${podName(pod)} may not start: it mounts ${list}, which the restore does not copy from ${lender.node}`];
    });
}
