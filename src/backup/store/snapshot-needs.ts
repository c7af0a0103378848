// Reads from a snapshot what its cluster needs on the nodes: the CA that its pods trust, and the keys of its encrypted values.

import { posix } from "node:path";
import { keyIdOf, readCertificates } from "../../certificates/pem";
import { defaultKeyPrefix } from "../../etcd/kube-system";
import type { KeySpace } from "../../etcd-data/key-space";
import { type EncryptedValues, surveyEncryption } from "../../objects/encryption";

export interface SnapshotNeeds {
  readonly encrypted: readonly EncryptedValues[];
  /** The key IDs of the CAs in the controller manager's --root-ca-file. Empty if unknown, as before Kubernetes 1.20. */
  readonly rootCas: readonly string[];
}

export function needsOf(keys: KeySpace, keyPrefix = defaultKeyPrefix): SnapshotNeeds {
  const bundle = keys.get(posix.join("/", keyPrefix, "configmaps/kube-system/kube-root-ca.crt"))?.value;
  // Protobuf stores the PEM text as it is, and JSON escapes its line breaks.
  const text = bundle?.toString("latin1").replaceAll("\\n", "\n") ?? "";
  return { encrypted: surveyEncryption(keys), rootCas: readCertificates(text).map(keyIdOf) };
}
