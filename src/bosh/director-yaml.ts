// Parses a manifest or a cloud config. Both can contain credentials, so the reason for a failure never quotes the text.

import { isJsonObject, type JsonObject } from "../core/json";
import { limits } from "../core/limits";
import { checkedAliases, parseYamlDocument, YamlLimitError } from "../core/yaml-text";
import { type Section, seen, unknown } from "../nodes/observation";

// The director accepts merge keys and duplicate keys. The parser's warnings would quote the text.
const options = { merge: true, uniqueKeys: false, logLevel: "error" } as const;

export function parseDirectorYaml(text: string): Section<JsonObject> {
  try {
    const value: unknown = parseYamlDocument(text, options, { tokens: limits.boshTokens }).toJS(checkedAliases);
    return isJsonObject(value) ? seen(value) : unknown("the director returned no usable document");
  } catch (error) {
    return unknown(error instanceof YamlLimitError ? error.message : "it is not valid YAML");
  }
}
