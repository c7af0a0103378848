// Edits a stack's manifest file so that it produces the requested Pod on one node. The file is a template with `{{...}}` placeholders.
// The edit preserves comments, key order and placeholders.

import { type Document, isMap, isNode, isScalar, isSeq, stringify, type YAMLMap, type YAMLSeq } from "yaml";
import { templateText } from "../../control-plane/capture/pods";
import { inputError, isRecoveryError } from "../../core/errors";
import {
  isEqualJson,
  isJsonList,
  isJsonObject,
  type JsonObject,
  type JsonValue,
  mapStrings,
  ownValue,
} from "../../core/json";
import { childPath, type PairElements } from "../../core/property-diff";
import { renderUserDocument } from "../../core/user-yaml";
import { checkedAliases } from "../../core/yaml-text";
import { parseDeclaredManifest } from "../../nodes/declared-manifest";
import { observedMembershipFlags, withMembershipFlags } from "../../nodes/etcd/pod";
import { canonicalPod } from "../../nodes/plan/canonical-pod";
import { podChanges } from "../../nodes/plan/drift";
import { pairPodElements } from "../../nodes/plan/pod-diff";
import { fillTemplate, placeholdersIn, placeholderValue, type TemplateNode } from "../../nodes/pod-template";

/** Checks whether a manifest file renders to this Pod on the node. */
export function rendersToPod(text: string, node: TemplateNode, pod: JsonObject): boolean {
  let template: JsonObject;
  try {
    template = parseDeclaredManifest("the manifest", text).pod;
  } catch (error) {
    if (isRecoveryError(error)) return false;
    throw error;
  }
  if (placeholdersIn(template).some((key) => placeholderValue(node, key) === undefined)) return false;
  return podChanges(fillTemplate(template, node) as JsonObject, pod).length === 0;
}

/** Returns the edited text. @throws RecoveryError "input" if no edit produces the Pod. */
export function editManifest(file: string, text: string, node: TemplateNode, pod: JsonObject): string {
  // First match list elements by name, which keeps each comment with its flag. If that does not produce the Pod, match them by index,
  // which reproduces any order of arguments.
  for (const pairElements of [pairPodElements, () => undefined]) {
    const edited = new ManifestEditor(parseDeclaredManifest(file, text).document, node, pairElements).edit(pod, text);
    if (edited !== undefined && rendersToPod(edited, node, pod)) return edited;
  }
  throw inputError(`could not edit ${file} to match the manifest on ${node.name}; nothing was written`, {
    hint: "edit the file by hand: either the live manifest contains `{{...}}` or the change removes a YAML anchor",
  });
}

/** Returns the text of a new manifest file. @throws RecoveryError "input" if no template produces the Pod. */
export function createManifest(file: string, node: TemplateNode, pod: JsonObject): string {
  const template = mapStrings(pod, (text) => templateText(text, node.name, node.values));
  return editManifest(file, stringify(template, { version: "1.1", lineWidth: 0 }), node, pod);
}

class ManifestEditor {
  constructor(
    private readonly document: Document,
    private readonly node: TemplateNode,
    private readonly pairElements: PairElements,
  ) {}

  /** Returns undefined if the edit leaves an alias without its anchor. */
  edit(pod: JsonObject, original: string): string | undefined {
    const { document } = this;
    // etcd's membership flags (such as --initial-cluster) are never compared with the live manifest, so keep the file's values.
    const flags = observedMembershipFlags(this.valueOf(document.contents) as JsonObject);
    const indentSeq = !/^( *)[^\s#-][^\n]*:[^\n\S]*(#.*)?\n\1- /m.test(original);
    const indent = /^metadata:.*\n(?:\s*#.*\n)*( +)\S/m.exec(original)?.[1]?.length ?? 2;
    try {
      this.merge(document.contents, withMembershipFlags(pod, flags), "");
      return renderUserDocument(document, { indent, indentSeq, flowCollectionPadding: /[[{] \S/.test(original) });
    } catch (error) {
      if (error instanceof Error && error.message.startsWith("Unresolved alias")) return undefined;
      throw error;
    }
  }

  private valueOf(item: unknown): JsonValue {
    return fillTemplate(isNode(item) ? item.toJS(this.document, checkedAliases) : item, this.node) as JsonValue;
  }

  /** Returns the item, edited in place, or its replacement. */
  private merge(item: unknown, live: JsonValue, path: string): unknown {
    if (isMap(item) && isJsonObject(live)) return this.mergeMap(item, live, path);
    if (isSeq(item) && isJsonList(live)) return this.mergeList(item, live, path);
    if (isEqualJson(this.valueOf(item), live)) return item;
    if (!isScalar(item) || typeof live === "object") return this.create(live);
    const value = typeof live === "string" ? this.withPlaceholders(live, placeholdersIn(item.value)) : live;
    // A number must not inherit the quotes of a string.
    if (typeof value !== typeof item.value) item.type = "PLAIN";
    item.value = value;
    return item;
  }

  private mergeMap(map: YAMLMap, live: JsonObject, path: string): YAMLMap {
    const keyOf = ({ key }: YAMLMap["items"][number]) => String(isScalar(key) ? key.value : key);
    map.items = map.items.filter((pair) => {
      const key = keyOf(pair);
      const value = ownValue(live, key);
      if (value === undefined) return isIgnored(key, this.valueOf(pair.value));
      pair.value = this.merge(pair.value, value, childPath(path, key));
      return true;
    });
    const known = new Set(map.items.map(keyOf));
    for (const [key, value] of Object.entries(live))
      if (!known.has(key)) map.items.push(this.document.createPair(key, this.create(value)));
    return map;
  }

  private mergeList(list: YAMLSeq, live: readonly JsonValue[], path: string): YAMLSeq {
    const declared = list.items.map((item) => this.valueOf(item));
    const pairs = this.pairElements(live, declared, path);
    // Indexes of the live list, in the order of the file.
    const order: number[] = [];
    const items = new Map<number, unknown>();
    for (const [index, item] of list.items.entries()) {
      const match = pairs === undefined ? index : pairs.find(({ desired }) => desired === index)?.observed;
      const value = match === undefined ? undefined : live[match];
      if (match === undefined || value === undefined) continue;
      order.push(match);
      items.set(match, this.merge(item, value, `${path}[${index}]`));
    }
    for (const [index, value] of live.entries()) {
      if (items.has(index)) continue;
      order.splice(order.indexOf(index - 1) + 1, 0, index);
      items.set(index, this.create(value));
    }
    list.items = order.map((index) => items.get(index));
    return list;
  }

  private create(live: JsonValue): unknown {
    return this.document.createNode(mapStrings(live, (text) => this.withPlaceholders(text, [])));
  }

  /**
   * Turns a live value into a template. `keys` are the placeholders in the old text. A placeholder is kept if the live text contains the
   * value that the placeholder has on this node.
   */
  private withPlaceholders(text: string, keys: readonly string[]): string {
    const { name, values } = this.node;
    const template = keys.reduce(
      (result, key) => {
        const value = placeholderValue(this.node, key) ?? "";
        if (value === "" || result.includes(`{{${key}}}`)) return result;
        const escaped = value.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
        return result.replace(new RegExp(`(?<![A-Za-z0-9{])${escaped}(?![A-Za-z0-9}])`, "g"), `{{${key}}}`);
      },
      templateText(text, name, values),
    );
    return fillTemplate(template, this.node) === text ? template : text;
  }
}

/** Checks whether manifest comparison ignores this entry, such as `creationTimestamp: null`. */
function isIgnored(key: string, value: JsonValue): boolean {
  return Object.keys(canonicalPod({ [key]: value })).length === 0;
}
