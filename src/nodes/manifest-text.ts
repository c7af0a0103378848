// A Pod as the text of a manifest. Written the way kubeadm writes its manifests: keys sorted, two spaces, lists not indented.

import { stringify, type Tags } from "yaml";
import { type JsonObject, sortKeys } from "../core/json";
import { kubeletNumber, refusedCharacter } from "./kubelet-pod";

/** Options that quote every string which the kubelet would read as something else. */
export const kubeletQuoting = {
  compat: "yaml-1.1",
  aliasDuplicateObjects: false,
  customTags: (tags: Tags): Tags => [...tags, kubeletNumber],
};

/**
 * The text of a manifest; the same Pod always gives the same text. Words that YAML 1.1 takes for something else
 * ("yes", "0777", "1e3") are quoted, because the kubelet reads YAML 1.1. A Pod with characters that the kubelet takes in
 * JSON alone becomes JSON.
 */
export function renderManifest(pod: JsonObject): string {
  const text = stringify(sortKeys(pod), {
    ...kubeletQuoting,
    lineWidth: 0,
    indentSeq: false,
  });
  return refusedCharacter.test(text) ? `${JSON.stringify(sortKeys(pod), undefined, 2)}\n` : text;
}
