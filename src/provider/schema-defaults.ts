// Applies a schema's defaults to inputs that cannot be validated as a whole, because some values are unknown or come from a refresh.

import { z } from "zod";
import { isJsonList, isJsonObject, type JsonValue, mapValues, ownValue } from "../core/json";

/** Parses every part of the value that is valid, and leaves the other parts as they are. */
export function withDefaults(schema: z.core.$ZodType, value: JsonValue | undefined): JsonValue | undefined {
  const parsed = z.safeParse(schema, value);
  if (parsed.success) return parsed.data as JsonValue | undefined;
  const { def } = (schema as z.core.$ZodTypes)._zod;
  if ("innerType" in def) return withDefaults(def.innerType, value);
  if (def.type === "pipe") return withDefaults(def.in._zod.def.type === "transform" ? def.out : def.in, value);
  if (def.type === "array" && isJsonList(value)) return value.map((item) => withDefaults(def.element, item) ?? item);
  if (!isJsonObject(value)) return value;
  if (def.type === "record") return mapValues(value, (item) => withDefaults(def.valueType, item) ?? item);
  if (def.type === "object") {
    const fields = Object.entries(def.shape).map(([name, field]) => [name, withDefaults(field, ownValue(value, name))]);
    return { ...value, ...Object.fromEntries(fields.filter(([, field]) => field !== undefined)) };
  }
  if (def.type !== "union" || !("discriminator" in def)) return value;
  const key = String(def.discriminator);
  const option = def.options.find(({ _zod }) => _zod.propValues?.[key]?.has(String(value[key])));
  return option === undefined ? value : withDefaults(option, value);
}
