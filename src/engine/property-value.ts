// The engine's representation of resource property values, and conversion to and from the wire format: a protobuf Struct in which
// signature objects mark secrets and sentinel strings mark unknowns. See checkpoint.ts for the state file format.

import type { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { unsupportedError } from "../core/errors";
import { isJsonObject, type JsonObject, mapValues } from "../core/json";
import { secretSignature, signatureKey, unknownSentinel, unknownSentinels } from "../wire/signatures";
import { objectOf, structOf } from "../wire/struct";
import { cliOnlyError } from "./errors";

/** Signature of an output value (known or not, secret or not, with dependencies). */
const outputSignature = "d0e6a833031e9bbcd3f4e8bde6ca49a4";
/** Signature of a non-UTF-8 string. Storing one requires a state feature that this engine does not support. */
const byteStringSignature = "803fd3297a5875dc03ca845dda5d2a98";
/** A value that is never shown and is stored encrypted. */
export class SecretValue {
  constructor(readonly value: PropertyValue) {}
}

/** A value that is not known before the update has run. */
export class UnknownValue {
  readonly unknown = true;
}

/** The shared instance of UnknownValue. */
export const unknown = new UnknownValue();

/** Any property value. Assets and resource references stay in their wire format. */
export type PropertyValue =
  null | boolean | number | string | SecretValue | UnknownValue | readonly PropertyValue[] | PropertyMap;

export interface PropertyMap {
  readonly [name: string]: PropertyValue;
}

/** Checks whether a value is a plain object rather than a secret, an unknown or a list. */
export function isPropertyMap(value: PropertyValue | undefined): value is PropertyMap {
  return isJsonObject(value) && !(value instanceof SecretValue) && !(value instanceof UnknownValue);
}

export function isPropertyList(value: PropertyValue | undefined): value is readonly PropertyValue[] {
  return Array.isArray(value);
}

/** Wraps a value as a secret unless it is one already. */
export function asSecret(value: PropertyValue): SecretValue {
  return value instanceof SecretValue ? value : new SecretValue(value);
}

/** Reads a value in wire form: signature objects become secrets, sentinels become unknowns. */
export function parseWireValue(wire: unknown): PropertyValue {
  if (wire === null || wire === undefined) return null;
  if (typeof wire === "string") return unknownSentinels.has(wire) ? unknown : wire;
  if (typeof wire === "boolean" || typeof wire === "number") return wire;
  if (Array.isArray(wire)) return wire.map(parseWireValue);
  if (typeof wire !== "object") throw unsupportedError(`unsupported property type ${typeof wire}`);
  const fields = wire as Readonly<Record<string, unknown>>;
  if (fields[signatureKey] === secretSignature) return asSecret(parseWireValue(fields.value));
  if (fields[signatureKey] === outputSignature) {
    const element = "value" in fields ? parseWireValue(fields.value) : unknown;
    return fields.secret === true ? asSecret(element) : element;
  }
  if (fields[signatureKey] === byteStringSignature) {
    throw cliOnlyError("a property contains bytes that are not valid UTF-8");
  }
  return mapValues(fields, parseWireValue);
}

/** The capabilities of the gRPC peer. */
export interface WireOptions {
  /** False unwraps secrets. */
  readonly keepSecrets: boolean;
}

/** Converts a value to JSON with sorted keys, for the wire or the state file. `renderSecret` converts each secret. */
export function renderPlain(value: PropertyValue, renderSecret: (secret: SecretValue) => unknown): unknown {
  if (value instanceof UnknownValue) return unknownSentinel;
  if (value instanceof SecretValue) return renderSecret(value);
  if (isPropertyList(value)) return value.map((item) => renderPlain(item, renderSecret));
  if (!isPropertyMap(value)) return value;
  const names = Object.keys(value).sort();
  return Object.fromEntries(names.map((name) => [name, renderPlain(value[name] ?? null, renderSecret)]));
}

export function renderWireValue(value: PropertyValue, options: WireOptions): unknown {
  return renderPlain(value, (secret) => {
    const inner = renderWireValue(secret.value, options);
    return options.keepSecrets ? { [signatureKey]: secretSignature, value: inner } : inner;
  });
}

/** Parses a protobuf Struct. Returns an empty map for undefined. */
export function parseStruct(struct: Struct | undefined): PropertyMap {
  return struct === undefined ? {} : mapValues(objectOf(struct), parseWireValue);
}

export function renderStruct(properties: PropertyMap, options: WireOptions): Struct {
  return structOf(renderWireValue(properties, options) as JsonObject);
}

/** Checks whether two values are deeply equal, including which parts are secret. */
export function valuesEqual(left: PropertyValue | undefined, right: PropertyValue | undefined): boolean {
  if (left === right) return true;
  if (left instanceof SecretValue || right instanceof SecretValue) {
    return left instanceof SecretValue && right instanceof SecretValue && valuesEqual(left.value, right.value);
  }
  if (isPropertyList(left) && isPropertyList(right)) {
    return left.length === right.length && left.every((item, index) => valuesEqual(item, right[index]));
  }
  if (isPropertyMap(left) && isPropertyMap(right)) {
    const names = Object.keys(left);
    return (
      names.length === Object.keys(right).length &&
      names.every((name) => Object.hasOwn(right, name) && valuesEqual(left[name], right[name]))
    );
  }
  return false;
}

/** Unwraps secrets at every depth. Never print the result. */
export function withoutSecrets(value: PropertyValue): PropertyValue {
  if (value instanceof SecretValue) return withoutSecrets(value.value);
  if (isPropertyList(value)) return value.map(withoutSecrets);
  if (isPropertyMap(value)) return mapValues(value, withoutSecrets);
  return value;
}

/**
 * Restores secret markers in the response of a peer that does not support secrets. A property becomes secret if the property of the
 * same name in `sent` was secret.
 * A list that contained a secret becomes entirely secret, because its items may have been reordered.
 */
export function withSecretsOf(properties: PropertyMap, sent: PropertyMap): PropertyMap {
  return mapValues(properties, (value, name) => {
    const before = sent[name];
    if (isPropertyMap(value) && isPropertyMap(before)) return withSecretsOf(value, before);
    return before === undefined || valuesEqual(before, withoutSecrets(before)) ? value : asSecret(value);
  });
}

/** Returns the sorted names of the properties whose values differ, ignoring secret markers. */
export function changedNames(old: PropertyMap, wanted: PropertyMap): readonly string[] {
  const names = [...new Set([...Object.keys(old), ...Object.keys(wanted)])].sort();
  const plain = (properties: PropertyMap, name: string) => withoutSecrets(properties[name] ?? null);
  return names.filter((name) => !valuesEqual(plain(old, name), plain(wanted, name)));
}

export function containsUnknowns(value: PropertyValue): boolean {
  if (value instanceof UnknownValue) return true;
  if (value instanceof SecretValue) return containsUnknowns(value.value);
  if (isPropertyList(value)) return value.some(containsUnknowns);
  if (isPropertyMap(value)) return Object.values(value).some(containsUnknowns);
  return false;
}
