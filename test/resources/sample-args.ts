// Arguments for every resource and component that set every input. They have the right types, but need not pass the provider's check.

import { type JsonObject, type JsonValue, objectAt } from "../../src/core/json";
import { declared, type JsonSchema, propertiesOf, typeName } from "../provider/declared-json";

const pod = { metadata: { name: "pod" }, spec: { containers: [{ name: "main", args: ["--flag"] }] } };

/** The largest union has this many members. */
export const variantCount = 4;

/** Returns the arguments by class name. `variant` selects the member of each union. */
export function sampleArgs(variant: number): Readonly<Record<string, JsonObject>> {
  const sample = (schema: JsonSchema): JsonValue => {
    const name = typeName(schema);
    if (name !== undefined) return name === "Pod" ? pod : sample(declared.types[name] ?? {});
    if (schema.oneOf !== undefined) return sample(schema.oneOf[variant % schema.oneOf.length] ?? {});
    if (schema.items !== undefined) return [sample(schema.items)];
    if (schema.properties !== undefined)
      return Object.fromEntries(propertiesOf(schema).map(([key, inner]) => [key, sample(inner)]));
    if (typeof schema.additionalProperties === "object") return { a: sample(schema.additionalProperties) };
    if (schema.type === "string") return String(schema.const ?? schema.enum?.[0] ?? "text");
    return schema.type === "boolean" ? true : 3;
  };
  const all = Object.fromEntries(declared.resources.map(({ name, inputs }) => [name, objectAt(sample(inputs))]));
  const { programFolder: _setByClass, ansible = "", ...inventory } = objectAt(all.RecoveryInventory);
  const source = variant === 0 ? { wheels: "wheels" } : { index: "https://index.invalid" };
  const virtualenv = { folder: "venv", requirements: "requirements.txt", ...source };
  const check = (name: string) => ({ name, command: `echo ${name}`, expect: [name], timeoutSeconds: 5 });
  return {
    ...all,
    ControlPlane: { ...all.ControlPlane, staticPods: { shared: pod }, services: { kubelet: { manager: "systemd" } } },
    RecoveryInventory: { ...inventory, ansible },
    KubesprayRecovery: {
      ...inventory,
      brokenGroups: false,
      run: true,
      ...(variant < 2 ? { virtualenv } : { ansible }),
    },
    AcceptanceChecks: { checks: [check("first"), check("second")], triggers: ["repair"], always: false },
  };
}
