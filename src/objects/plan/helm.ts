// Recognizes the records of Helm releases, and the objects that belong to a release.

import { type JsonObject, textAt } from "../../core/json";
import type { ObjectIdentity } from "../identify";
import { isCore } from "./selection";

/** Returns the release and its status, if an object is one of Helm's records. The release is NAMESPACE/NAME. */
export function helmRecord(object: ObjectIdentity, json: JsonObject | undefined) {
  const label = (name: string) => textAt(json, "metadata", "labels", name);
  if (!isCore(object, "Secret", "ConfigMap") || label("owner") !== "helm") return undefined;
  const status = label("status");
  const isUninstalled = status === "uninstalling" || status === "uninstalled";
  return { release: `${object.namespace}/${label("name")}`, status, isUninstalled };
}

/** Returns the release that has installed an object, as NAMESPACE/NAME. */
export function helmReleaseOf(json: JsonObject | undefined): string | undefined {
  const annotation = (name: string) => textAt(json, "metadata", "annotations", `meta.helm.sh/release-${name}`);
  return annotation("name") && `${annotation("namespace")}/${annotation("name")}`;
}
