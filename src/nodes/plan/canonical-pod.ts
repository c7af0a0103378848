// Normalizes the observed and the declared Pod with the same rules, so that a diff shows only real differences. If an observed value
// is equivalent to the declared one (such as `1000m` and `1`), it is replaced by the declared one. No defaults are filled in:
// a key on disk that is not declared is drift.

import { isJsonList, isJsonObject, type JsonObject, type JsonValue, ownValue } from "../../core/json";
import { memoized } from "../../core/memoized";
import { withMembershipFlags } from "../etcd/pod";

// Lists whose elements Kubernetes identifies by a key, so their order does not matter.
// Source: kubernetes staging/src/k8s.io/api/core/v1/types.go, patchMergeKey of PodSpec and Container.
const mergeKeys: Readonly<Record<string, string>> = {
  volumes: "name",
  volumeMounts: "mountPath",
  containers: "name",
};

/**
 * Returns the Pod without irrelevant fields: nulls, `status`, an empty `resources` and etcd's membership flags. Memoized, because
 * plans, waits and rehearsals normalize the same Pods on every observation.
 */
export const canonicalPod = memoized(
  ({ status: _status, ...pod }: JsonObject): JsonObject => canonicalValue(withMembershipFlags(pod, [])) as JsonObject,
);

/** Returns the canonical observed Pod, using the declared Pod's order and spelling wherever the two are equivalent. */
export function alignPod(observed: JsonObject, desired: JsonObject): JsonObject {
  return alignValue(canonicalPod(observed), canonicalPod(desired), "") as JsonObject;
}

/** Returns the field that identifies the elements of a Pod's list, or undefined if the list's order matters. */
export function mergeKeyOf(listName: string): string | undefined {
  return Object.hasOwn(mergeKeys, listName) ? mergeKeys[listName] : undefined;
}

function canonicalValue(value: JsonValue): JsonValue {
  if (isJsonList(value)) return value.map(canonicalValue);
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value)
    .filter(([name, inner]) => inner !== null && !(name === "resources" && isEmptyObject(inner)))
    .map(([name, inner]) => [name, canonicalValue(inner)] as const);
  return Object.fromEntries(entries);
}

function alignValue(observed: JsonValue, desired: JsonValue | undefined, key: string): JsonValue {
  if (isJsonList(observed) && isJsonList(desired)) return alignList(observed, desired, key);
  if (isJsonObject(observed) && isJsonObject(desired)) return alignObject(observed, desired, key);
  return observed;
}

function alignObject(observed: JsonObject, desired: JsonObject, key: string): JsonObject {
  const hasQuantities = key === "requests" || key === "limits";
  const names = new Set([...Object.keys(desired), ...Object.keys(observed)]);
  const entries = [...names].flatMap((name): readonly (readonly [string, JsonValue])[] => {
    const value = ownValue(observed, name);
    if (value === undefined) return [];
    const wanted = ownValue(desired, name);
    const isSame = hasQuantities && wanted !== undefined && isEqualQuantity(value, wanted);
    return [[name, isSame && wanted !== undefined ? wanted : alignValue(value, wanted, name)]];
  });
  return Object.fromEntries(entries);
}

function alignList(observed: readonly JsonValue[], desired: readonly JsonValue[], key: string): readonly JsonValue[] {
  const mergeKey = mergeKeyOf(key);
  if (mergeKey === undefined) return observed.map((value, index) => alignValue(value, desired[index], ""));
  const identity = (value: JsonValue) => (isJsonObject(value) ? value[mergeKey] : undefined);
  const rest = [...observed];
  const matched = desired.flatMap((wanted) => {
    const index = rest.findIndex((value) => identity(value) !== undefined && identity(value) === identity(wanted));
    return index < 0 ? [] : rest.splice(index, 1).map((value) => alignValue(value, wanted, ""));
  });
  // If the lists have the same length but an element has no match, that element was renamed. Keep the observed order, so that the diff
  // shows only the changed name.
  if (matched.length < desired.length && observed.length === desired.length) {
    return observed.map((value, index) => alignValue(value, desired[index], ""));
  }
  return [...matched, ...rest];
}

function isEmptyObject(value: JsonValue): boolean {
  return isJsonObject(value) && Object.keys(value).length === 0;
}

function isEqualQuantity(left: JsonValue, right: JsonValue): boolean {
  const [a, b] = [quantityOf(left), quantityOf(right)];
  // An invalid quantity is NaN, so it never compares as equal.
  return Math.abs(a - b) <= Math.abs(b) * 1e-12;
}

// The first decimal suffix is 10^-9, and the first binary suffix is 2^10. Source: kubernetes apimachinery/pkg/api/resource/suffix.go.
const decimalSuffixes = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"];
const binarySuffixes = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

function factorOf(suffix: string): number {
  if (binarySuffixes.includes(suffix)) return 1024 ** (binarySuffixes.indexOf(suffix) + 1);
  return decimalSuffixes.includes(suffix) ? 1000 ** (decimalSuffixes.indexOf(suffix) - 3) : Number.NaN;
}

export function quantityOf(value: JsonValue): number {
  const [, number, exponent, suffix = ""] =
    /^([+-]?[0-9.]+)(?:([eE][+-]?[0-9]+)|([A-Za-z]{0,2}))$/.exec(String(value)) ?? [];
  return Number(`${number}${exponent ?? ""}`) * factorOf(suffix);
}
