// Parses YAML and JSON configuration as Kubernetes components do.

import { type Document, isScalar, visit } from "yaml";
import { isJsonObject, parsedJson } from "../../../core/json";
import { memoizedByText } from "../../../core/memoized";
import { parseYamlDocument, YamlLimitError, YamlSyntaxError } from "../../../core/yaml-text";
import { firstDocument, flawOfYaml, isBlank, kubeletValue, kubeletYaml } from "../../manifest-reader";
import { invalid, noSettings, type ParsedSettings, settings } from "./settings";

/** Returns undefined if the text is too large to parse. */
export const parseYaml = memoizedByText((text): ParsedSettings | undefined =>
  parseAs(/^[ \t\r\n]*\{/.test(text) ? "JSON" : "YAML", text.replace(/^\ufeff/, "")),
);

export function parseJson(text: string): ParsedSettings | undefined {
  return parseAs("JSON", text);
}

function parseAs(language: "JSON" | "YAML", source: string): ParsedSettings | undefined {
  const text = source.replaceAll("\r\n", "\n");
  const first = firstDocument(text);
  try {
    const document = parseYamlDocument(first, kubeletYaml);
    if (language === "JSON" && parsedJson(text) === undefined) return invalid(`it is not valid JSON${jsonLine(text)}`);
    const flaw = language === "YAML" ? flawOfYaml(Buffer.from(text), "utf-8", text) : undefined;
    if (flaw !== undefined) return invalid(flaw);
    const value = kubeletValue(document);
    if (!isJsonObject(value)) return noSettings;
    const rest = text.slice(first.length);
    return settings(value, [...doubtsOf(document, language), ...(isBlank(rest) ? [] : [rest])]);
  } catch (error) {
    if (error instanceof YamlLimitError) return undefined;
    return invalid(`it is not valid ${language}${error instanceof YamlSyntaxError ? ` at line ${error.line}` : ""}`);
  }
}

function jsonLine(text: string): string {
  try {
    JSON.parse(text);
  } catch (error) {
    const offset = / at position (\d+)/.exec(String(error))?.[1];
    if (offset !== undefined) return ` at line ${text.slice(0, Number(offset)).split("\n").length}`;
  }
  return "";
}

/** The kubelet only warns about a duplicate key, but the scheduler and the API server refuse to start. */
function doubtsOf(document: Document, language: "JSON" | "YAML"): readonly string[] {
  const doubts: string[] = [];
  visit(document, {
    Map: (_, { items }) => {
      const seen = new Set<string>();
      for (const { key } of items) {
        const name = String(isScalar(key) ? key.source : key);
        if (seen.has(name)) doubts.push(`duplicate key ${name}`);
        seen.add(name);
      }
    },
    Scalar: (_, { tag, value, source = "" }) => {
      const isRounded = Number.isInteger(value) && !Number.isSafeInteger(value);
      const isFloat = language === "JSON" && Number.isInteger(value) && /[.e]/i.test(source);
      if (isRounded || isFloat) doubts.push(`the number ${source}`);
      if (tag !== undefined) doubts.push(`${tag} ${source}`);
    },
  });
  return doubts.sort();
}
