// Presents the control plane of a hand-written program as stack configuration, so that the commands which edit a stack config file can
// work out their changes. Nothing is written: the changes are printed as TypeScript.

import {
  isJsonList,
  isJsonObject,
  type JsonObject,
  type JsonValue,
  mapStrings,
  mapValues,
  ownValue,
  parsedJson,
} from "../../core/json";
import { renderPath } from "../../core/property-diff";
import type { PathPart } from "../../core/property-path";
import { toTypeScript } from "../../core/settings-text";
import type { StackConfig } from "../../engine/stack-config";
import type { DeclaredControlPlane } from "../../stack/declared-control-planes";

/** The part of a stack's configuration that an edit needs. */
export interface Settings extends Pick<StackConfig, "path" | "set" | "remove"> {
  find(key: string, crypter: undefined, path: readonly PathPart[]): { readonly value: string } | undefined;
}

export class ProgramSettings implements Settings {
  readonly path = "your program";
  private inputs: JsonValue | undefined;
  /** An instruction for each change, followed by the lines to paste. */
  readonly instructions: string[] = [];

  constructor(private readonly declared: DeclaredControlPlane) {
    const { nodes, etcd, certificates } = declared.controlPlane;
    const reached = mapValues(nodes, ({ access }) => ({ access }));
    // `mask` skips a password that is short or equals a name.
    const hidePassword = (key: string, value: unknown) => (key === "sudoPassword" ? "[secret]" : value);
    this.inputs = JSON.parse(JSON.stringify({ nodes: reached, etcd, certificates }, hidePassword));
  }

  find(key: string, _crypter: undefined, inner: readonly PathPart[]): { readonly value: string } | undefined {
    const found = this.valueAt(pathOf(key, inner));
    return found === undefined ? undefined : { value: JSON.stringify(found) };
  }

  set(key: string, text: string, _crypter: unknown, inner: readonly PathPart[] = []): void {
    const path = pathOf(key, inner);
    const value = (parsedJson(text) ?? text) as JsonValue;
    const shown = mapStrings(value, this.declared.mask);
    const missing = path.findIndex((_part, index) => this.valueAt(path.slice(0, index + 1)) === undefined);
    if (missing < 0) this.instructions.push(`set ${renderPath(path)} to ${JSON.stringify(shown)}`);
    else {
      const added = path.slice(missing).reduceRight((nested, part) => ({ [part]: nested }), shown) as JsonObject;
      this.instructions.push(
        `add to ${renderPath(path.slice(0, missing)) || "the arguments"}:\n${toTypeScript(added, "  ")}`,
      );
    }
    this.inputs = withValue(this.inputs, path, value);
  }

  remove(key: string, inner: readonly PathPart[] = []): boolean {
    const path = pathOf(key, inner);
    if (this.valueAt(path) === undefined) return false;
    this.instructions.push(`remove ${renderPath(path)}`);
    this.inputs = withValue(this.inputs, path, undefined);
    return true;
  }

  private valueAt(path: readonly PathPart[]): JsonValue | undefined {
    return path.reduce(childOf, this.inputs);
  }
}

function pathOf(key: string, inner: readonly PathPart[]): readonly PathPart[] {
  return [key.replace("quorate:", ""), ...inner];
}

function childOf(value: JsonValue | undefined, part: PathPart): JsonValue | undefined {
  if (isJsonList(value)) return value[Number(part)];
  return isJsonObject(value) ? ownValue(value, String(part)) : undefined;
}

/** Returns a copy with a new value at the path. Undefined removes the property. */
function withValue(
  holder: JsonValue | undefined,
  [part, ...rest]: readonly PathPart[],
  value: JsonValue | undefined,
): JsonValue | undefined {
  if (part === undefined) return value;
  const child = withValue(childOf(holder, part), rest, value);
  if (isJsonList(holder)) return holder.map((item, index) => (index === part ? (child ?? null) : item));
  const { [String(part)]: _old, ...others } = isJsonObject(holder) ? holder : {};
  return child === undefined ? others : { ...others, [part]: child };
}
