// Reads and resets the values at property paths.

import { type PathPart, parsePath } from "../core/property-path";
import {
  asSecret,
  isPropertyList,
  isPropertyMap,
  type PropertyMap,
  type PropertyValue,
  SecretValue,
} from "./property-value";

/** Returns the value at a path, or undefined if there is none. A part of a secret is returned as a secret. */
export function findAtPath(value: PropertyValue | undefined, path: readonly PathPart[]): PropertyValue | undefined {
  const [first, ...rest] = path;
  if (first === undefined || value === undefined) return value;
  if (value instanceof SecretValue) {
    const part = findAtPath(value.value, path);
    return part === undefined ? undefined : asSecret(part);
  }
  if (isPropertyList(value)) return typeof first === "number" ? findAtPath(value[first], rest) : undefined;
  if (isPropertyMap(value)) return findAtPath(value[String(first)], rest);
  return undefined;
}

/** Implements `ignoreChanges`: returns `inputs` with the values at `paths` taken from `oldInputs`. */
export function resetPaths(inputs: PropertyMap, oldInputs: PropertyMap, paths: readonly string[]): PropertyMap {
  return paths.reduce<PropertyMap>((current, path) => {
    const reset = resetPath(current, oldInputs, parsePath(path));
    return isPropertyMap(reset) ? reset : current;
  }, inputs);
}

function resetPath(
  value: PropertyValue | undefined,
  old: PropertyValue | undefined,
  path: readonly PathPart[],
): PropertyValue | undefined {
  const [first, ...rest] = path;
  if (first === undefined) return old;
  if (value instanceof SecretValue || old instanceof SecretValue) {
    const inner = resetPath(unwrap(value), unwrap(old), path);
    return inner === undefined ? undefined : new SecretValue(inner);
  }
  if (isPropertyList(value) && isPropertyList(old)) {
    return value.map((item, index) =>
      first === "*" || first === index ? (resetPath(item, old[index], rest) ?? item) : item,
    );
  }
  if (isPropertyMap(value) && isPropertyMap(old)) {
    const names = first === "*" ? new Set([...Object.keys(value), ...Object.keys(old)]) : [String(first)];
    const result: Record<string, PropertyValue> = { ...value };
    for (const name of names) {
      const reset = resetPath(value[name], old[name], rest);
      if (reset === undefined) delete result[name];
      else result[name] = reset;
    }
    return result;
  }
  return value;
}

function unwrap(value: PropertyValue | undefined): PropertyValue | undefined {
  return value instanceof SecretValue ? value.value : value;
}
