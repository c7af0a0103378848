// Reads a stored resurrection config as the health monitor does. The director checks only that the text is a YAML map.
// Source: cloudfoundry/bosh hm lib/bosh/monitor/resurrection_manager.rb.

import { type Document, isAlias, isScalar, type ScalarTag, visit } from "yaml";
import { z } from "zod";
import { isJsonObject, type JsonObject } from "../core/json";
import { knownFields } from "../core/known-fields";
import { checkedAliases, parseYamlDocument, YamlLimitError, type YamlOptions } from "../core/yaml-text";
import type { DirectorConfig, IsHolderAlive } from "./director-access";
import { parsePauseHolder, type ResurrectionConfig, type ResurrectionFilter } from "./resurrection";

// Ruby reads these words as booleans in any case, so `enabled: no` disables resurrection. Unlike YAML 1.1, it leaves out `y` and `n`.
const rubyBoolean: ScalarTag = {
  tag: "tag:yaml.org,2002:bool",
  default: true,
  test: /^(yes|on|true|no|off|false)$/i,
  resolve: (word) => /^(yes|on|true)$/i.test(word),
};
const rubyYaml: YamlOptions = { customTags: [rubyBoolean], merge: true, uniqueKeys: false, logLevel: "error" };

const names = z.union([z.array(z.string()), z.string()]).nullish();
const filterSchema = z.object({ deployments: names, instance_groups: names }).transform(
  (stored): ResurrectionFilter => ({
    deployments: stored.deployments ?? undefined,
    instanceGroups: stored.instance_groups ?? undefined,
  }),
);
const rulesSchema = z.array(
  z.object({ enabled: z.boolean(), include: filterSchema.optional(), exclude: filterSchema.optional() }),
);

export function readConfig(
  { name, id, content }: DirectorConfig,
  isHolderAlive: IsHolderAlive = () => false,
): ResurrectionConfig {
  const holder = parsePauseHolder(content);
  const heldBy = holder !== undefined && isHolderAlive(holder) ? holder : undefined;
  return { name, id, ...readRules(content), ...knownFields({ heldBy }) };
}

function readRules(content: string): Pick<ResurrectionConfig, "rules" | "skippedRules" | "unreadable"> {
  let value: unknown;
  try {
    const document = parseYamlDocument(content, rubyYaml);
    if (hasAliasOrSymbol(document))
      return { rules: [], unreadable: "it has a YAML alias or a Ruby symbol, which the health monitor cannot load" };
    value = document.toJS(checkedAliases);
  } catch (error) {
    return { rules: [], unreadable: error instanceof YamlLimitError ? error.message : "it is not valid YAML" };
  }
  if (!isJsonObject(value)) return { rules: [], unreadable: "it is not a YAML map" };
  // The monitor flattens what it finds, so a single rule needs no list.
  const entries = flatten(value.rules ?? []);
  const applied = entries.filter(isApplied);
  const rules = rulesSchema.safeParse(applied).data;
  if (rules === undefined) return { rules: [], unreadable: "a filter has something other than a list of names" };
  const skippedRules = entries.length - applied.length;
  return skippedRules === 0 ? { rules } : { rules, skippedRules };
}

function flatten(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value.flatMap(flatten) : [value];
}

/** Checks whether the monitor accepts a rule. It skips an invalid rule, and still applies the others of that config. */
function isApplied(entry: unknown): entry is JsonObject {
  if (!isJsonObject(entry) || typeof entry.enabled !== "boolean") return false;
  return [entry.include, entry.exclude].every((filter) => filter === undefined || isJsonObject(filter));
}

/** The director stores such a config, but the monitor fails on it, and then loads none of the other configs either. */
function hasAliasOrSymbol(document: Document): boolean {
  let isFound = false;
  visit(document, (_key, node) => {
    isFound ||= isAlias(node) || (isScalar(node) && node.type === "PLAIN" && /^:./.test(node.source ?? ""));
  });
  return isFound;
}
