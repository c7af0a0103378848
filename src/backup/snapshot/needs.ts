// Reads from a snapshot what its cluster needs on the nodes: the CA that its pods trust, and the keys of its encrypted values.

import { posix } from "node:path";
import { keyIdOf, readCertificates } from "../../certificates/pem";
import { defaultKeyPrefix } from "../../etcd/kube-system";
import type { KeySpace } from "../../etcd-data/key-space";
import { type EncryptedValues, surveyEncryption } from "../../objects/encryption";

export interface SnapshotNeeds {
  readonly encrypted: readonly EncryptedValues[];
  /** The key IDs of the CAs that the cluster's pods trust. Empty if the snapshot does not show them. */
  readonly rootCas: readonly string[];
  readonly isKubernetes: boolean;
}

export function needsOf(keys: KeySpace, keyPrefix = defaultKeyPrefix): SnapshotNeeds {
  const textOf = (key: string) => keys.get(posix.join("/", keyPrefix, key))?.value.toString("latin1");
  // Protobuf stores the PEM text as it is, and JSON escapes its line breaks.
  const bundle = textOf("configmaps/kube-system/kube-root-ca.crt")?.replaceAll("\\n", "\n");
  // Before Kubernetes 1.20, only kubeadm's public kubeconfig has the CA.
  const published = textOf("configmaps/kube-public/cluster-info")?.match(/certificate-authority-data: ([\w+/=]+)/)?.[1];
  const pem = bundle ?? (published && Buffer.from(published, "base64").toString());
  return {
    encrypted: surveyEncryption(keys),
    rootCas: pem === undefined ? [] : readCertificates(pem).map(keyIdOf),
    isKubernetes: textOf("namespaces/kube-system") !== undefined,
  };
}
