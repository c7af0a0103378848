// Selects the files that the certificates section reads for a node's declared keys, certificates and kubeconfigs.

import { keyDigestSalt } from "../../certificates/encryption-keys";
import { kubeletServingPair, usualKeyPaths } from "../../certificates/key-paths";
import type { ControlPlaneDeclaration } from "../declaration";
import { filesOfKind } from "../plan/certificates/declared-credentials";

const kubeadmKubeconfigs = ["admin", "controller-manager", "scheduler", "kubelet"].map(
  (name) => `/etc/kubernetes/${name}.conf`,
);

/** Returns the variables of templates/certificates/parts/credentials.hbs, or false if the node does not need that part. */
export function credentialVariables(controlPlane: ControlPlaneDeclaration, node: string, isSearch = false) {
  const keys = filesOfKind(controlPlane, node, "key").filter(([, { contains }]) => contains !== undefined);
  const issued = filesOfKind(controlPlane, node, "issued");
  if (!isSearch && keys.length + issued.length === 0) return false;
  const encryption = keys.filter(([, { contains }]) => contains === "encryption");
  const kubeconfigs = issued.filter(([, { kubeconfig }]) => kubeconfig).map(([path]) => path);
  const signed = issued.filter(([, { selfSigned }]) => selfSigned !== true);
  return {
    isSearch,
    keyDigestSalt,
    paths: distinct([
      ...keys.map(([path]) => path),
      ...issued.flatMap(([path, { keyPath, authority }]) => [path, keyPath ?? usualKeyPaths(path)[0], authority]),
      ...(isSearch ? Object.values(kubeletServingPair) : []),
    ]),
    managed: distinct(signed.flatMap(([path, { authority }]) => [path, authority])),
    kubeconfigs: distinct([...kubeconfigs, ...(isSearch ? kubeadmKubeconfigs : [])]),
    encryption: encryption.map(([path]) => path),
    encryptionSums: encryption.map(([, { fingerprint }]) => fingerprint).join(""),
  };
}

function distinct(paths: readonly (string | undefined)[]): readonly string[] {
  return [...new Set(paths)].filter((path) => path !== undefined).sort();
}
