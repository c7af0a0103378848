// A manifest file holds a placeholder in place of each credential. The values are in `quorate:secretValues`, encrypted.

import { type JsonObject, mapValues } from "../core/json";
import { isCredential, type PodSetting, podSettingsOf } from "../core/password";
import { fillText } from "./files/tree/template";
import { placeholdersIn, type TemplateNode } from "./pod-template";

/** Placeholder -> value. A value may itself contain a node's placeholders, such as {{address}}. */
export type SecretValues = Readonly<Record<string, string>>;

/** Adds the secrets to the values that fill the node's manifests. */
export function withSecretValues<Node extends TemplateNode>(node: Node, secrets: SecretValues): Node {
  return { ...node, values: { ...node.values, ...mapValues(secrets, (value) => fillText(value, node)) } };
}

export function secretNamesIn(template: unknown, secrets: SecretValues): readonly string[] {
  return placeholdersIn(template).filter((name) => Object.hasOwn(secrets, name));
}

/** Returns the credentials that a manifest file holds in plain text. */
export function plainCredentialsOf(template: JsonObject, secrets: SecretValues): readonly PodSetting[] {
  return podSettingsOf(template).filter(
    (setting) => secretNamesIn(setting.value, secrets).length === 0 && isCredential(setting),
  );
}
