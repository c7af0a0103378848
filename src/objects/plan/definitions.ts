// Handles CustomResourceDefinitions. The API server stores them as v1beta1, which it no longer serves.

import { type JsonObject, objectAt, objectsAt, stringsAt, textAt, valueAt } from "../../core/json";
import type { ObjectIdentity } from "../identify";
import { without, withValue } from "../undelete/document";
import { idOf } from "../undelete/object-index";

/** Returns the ID that the definition of an object has, if it is a custom resource. */
export function definitionIdOf({ group, resource }: ObjectIdentity): string {
  const name = `${resource}.${group}`;
  return idOf({ group: "apiextensions.k8s.io", kind: "CustomResourceDefinition", namespace: "", name });
}

/** Source: Convert_apiextensions_CustomResourceDefinitionSpec_To_v1 in k8s.io/apiextensions-apiserver. */
export function definitionAsV1(definition: JsonObject): JsonObject {
  const rest = without(definition, [], "status");
  if (definition.apiVersion !== "apiextensions.k8s.io/v1beta1") return rest;
  const spec = objectAt(definition, "spec");
  const listed = objectsAt(spec, "versions");
  const versions = listed.length > 0 ? listed : [{ name: spec.version ?? "", served: true, storage: true }];
  const moved = ["version", "validation", "subresources", "additionalPrinterColumns", "selectableFields"];
  return {
    ...rest,
    apiVersion: "apiextensions.k8s.io/v1",
    spec: {
      ...without(spec, [], ...moved, "preserveUnknownFields"),
      versions: versions.map((version) => versionAsV1(version, spec)),
      conversion: conversionAsV1(objectAt(spec, "conversion")),
    },
  };
}

/** v1beta1 keeps a setting in the spec if all versions share it. */
function versionAsV1(version: JsonObject, spec: JsonObject): JsonObject {
  const setting = (name: string) => valueAt(version, name) ?? valueAt(spec, name);
  const schema = valueAt(version, "schema", "openAPIV3Schema") ?? valueAt(spec, "validation", "openAPIV3Schema");
  // v1 requires a schema, and accepts preserveUnknownFields only inside it.
  const keepsAll = spec.preserveUnknownFields === true || schema === undefined;
  const openAPIV3Schema = keepsAll
    ? { type: "object", ...objectAt(schema), "x-kubernetes-preserve-unknown-fields": true }
    : schema;
  const columns = objectsAt(setting("additionalPrinterColumns")).map(({ JSONPath, ...column }) => ({
    ...column,
    jsonPath: JSONPath ?? "",
  }));
  const converted = { ...version, schema: { openAPIV3Schema }, additionalPrinterColumns: columns };
  return ["subresources", "selectableFields"].reduce<JsonObject>(
    (result, name) => withValue(result, [name], setting(name)),
    converted,
  );
}

function conversionAsV1(conversion: JsonObject): JsonObject {
  if (conversion.strategy !== "Webhook") return { strategy: "None" };
  const clientConfig = objectAt(conversion, "webhookClientConfig");
  const conversionReviewVersions = stringsAt(conversion, "conversionReviewVersions") ?? ["v1beta1"];
  return { strategy: "Webhook", webhook: { clientConfig, conversionReviewVersions } };
}

/** Returns the apiVersion to send a custom resource as. Without a conversion webhook, versions differ only in their name. */
export function servedVersion(apiVersion: string, definition: JsonObject | undefined): string {
  const [group, stored] = apiVersion.split("/");
  const served = objectsAt(definition, "spec", "versions").filter((version) => version.served === true);
  const needsWebhook = textAt(definition, "spec", "conversion", "strategy") === "Webhook";
  if (needsWebhook || served.some(({ name }) => name === stored)) return apiVersion;
  const other = textAt(served.find(({ storage }) => storage === true) ?? served[0], "name");
  return other === undefined ? apiVersion : `${group}/${other}`;
}
