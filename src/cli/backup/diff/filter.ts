// The --kind and --namespace filters of `quorate backup diff`.

import { didYouMean } from "../../../core/edit-distance";
import { inputError } from "../../../core/errors";
import type { KeySpace } from "../../../etcd-data/key-space";
import { builtInResources } from "../../../objects/built-in-resources";
import type { ObjectChange } from "../../../objects/diff";
import { identifyObject, type ObjectIdentity } from "../../../objects/identify";
import {
  isBuiltInType,
  isCore,
  matches,
  matchesType,
  parseSelection,
  type Selection,
} from "../../../objects/plan/selection";

/** Returns undefined without a filter. Parses each option on its own, because undelete refuses some combinations that a filter allows. */
export function parseFilter(kinds: readonly string[] = [], namespaces: readonly string[] = []): Selection | undefined {
  if (kinds.length === 0) return namespaces.length === 0 ? undefined : parseSelection([], namespaces, []);
  const checked = namespaces.length === 0 ? [] : parseSelection([], namespaces, []).namespaces;
  return { ...parseSelection(kinds, [], []), namespaces: checked };
}

function namespaceOf(object: ObjectIdentity): string {
  return isCore(object, "Namespace") ? object.name : object.namespace;
}

export function isSelected({ object }: ObjectChange, filter: Selection | undefined): boolean {
  if (filter === undefined) return true;
  if (object === undefined) return false;
  const { namespaces, selectors } = filter;
  if (namespaces.length > 0 && !namespaces.includes(namespaceOf(object))) return false;
  return selectors.length === 0 || selectors.some((selector) => matches(selector, object));
}

/** A typo would otherwise look like "no differences". @throws RecoveryError "input" for a kind or namespace that neither side has. */
export function checkFilter({ namespaces, selectors }: Selection, sides: readonly KeySpace[]): void {
  if (namespaces.length === 0 && selectors.every(isBuiltInType)) return;
  const types = new Map([...builtInResources.values()].map((type) => [`${type.resource}.${type.group}`, type]));
  const seenNamespaces = new Set<string>();
  for (const side of sides) {
    for (const { key, value } of side.entries()) {
      const object = identifyObject(key, value);
      if (object === undefined) continue;
      types.set(`${object.resource}.${object.group} ${object.kind}`, object);
      seenNamespaces.add(namespaceOf(object));
    }
  }
  const known = [...types.values()];
  for (const selector of selectors) {
    if (known.some((other) => matchesType(selector, other))) continue;
    const { text, type } = selector;
    const names = new Set(known.flatMap(({ kind, resource }) => [kind.toLowerCase(), resource]));
    throw inputError(`--kind ${text}: this kind is not built in, and neither side has such an object`, {
      hint: didYouMean(type, [...names]) ?? "use --summary without --kind to see the kinds that differ",
    });
  }
  const unknown = namespaces.find((name) => !seenNamespaces.has(name));
  if (unknown === undefined) return;
  throw inputError(`--namespace ${unknown}: neither side has this namespace`, {
    hint:
      didYouMean(unknown, [...seenNamespaces]) ?? "use --summary without --namespace to see the namespaces that differ",
  });
}
