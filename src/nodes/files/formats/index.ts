// Compares two versions of a configuration file by meaning. Comments, layout and the order of keys do not count. Anything that makes the
// file's program fail or behave differently does.

import {
  isEqualJson,
  isJsonList,
  isJsonObject,
  type JsonObject,
  type JsonValue,
  mapValues,
  ownValue,
} from "../../../core/json";
import { childPath, diffProperties, type PropertyChange } from "../../../core/property-diff";
import { parsePath } from "../../../core/property-path";
import { positionIn } from "../../../core/yaml-text";
import { isHarmfulMembership, isMembershipKey } from "../../etcd/membership";
import { maskChange, mayHoldCredential } from "../credentials";
import { parseEnvironment } from "./environment";
import { diffLines } from "./lines";
import { invalid, type ParsedSettings } from "./settings";
import { parseToml } from "./toml";
import { parseUnit } from "./unit";
import { parseJson, parseYaml } from "./yaml";

export type FileDifference =
  | { readonly kind: "equal" }
  | { readonly kind: "differs"; readonly changes: readonly PropertyChange[] }
  /** The observed text cannot be parsed. The reason is a clause such as "it is not valid TOML at line 3". */
  | { readonly kind: "invalid"; readonly reason: string };

/**
 * Compares a file's text with the declared one. The result is safe to print: if either text may hold a credential, its values are
 * masked. etcd's membership settings are left out, because the etcd plan owns them, unless a value would break etcd's next start.
 */
export function diffFile(path: string, observed: string, declared: string): FileDifference {
  if (observed === declared) return { kind: "equal" };
  const parser = parserFor(path, declared);
  const wanted = parseWith(parser, declared);
  const live = wanted?.kind === "invalid" ? undefined : parseWith(parser, observed);
  const changes =
    wanted?.kind === "settings" && live?.kind === "settings"
      ? diffProperties(comparable(live.value, wanted.value), comparable(wanted.value))
          .flatMap(byFlag)
          .map(withJoiningState)
      : diffLines(observed, declared);
  if (changes.length === 0) return { kind: "equal" };
  if (observed.trim() === "") return { kind: "invalid", reason: "it is empty" };
  if (live?.kind === "invalid") return live;
  const isSecret = mayHoldCredential(path, observed) || mayHoldCredential(path, declared);
  return { kind: "differs", changes: isSecret ? changes.map(maskChange) : changes };
}

/** A command without flags is one string. The first flags that are added to it are settings of their own, like any later ones. */
function byFlag(change: PropertyChange): readonly PropertyChange[] {
  const { path, observed, desired } = change;
  if (!isJsonObject(observed) || typeof desired !== "string" || observed.command !== desired) return [change];
  const flags = Object.entries(observed).filter(([name]) => name !== "command");
  return flags.map(([name, value]) => ({ path: childPath(path, name), observed: value, desired: undefined }));
}

/** Parses a file. The settings are not masked. Returns undefined if the format is unknown, or the file is too large. */
export function parseFile(path: string, text: string): ParsedSettings | undefined {
  return parseWith(parserFor(path, text), text);
}

/** Returns the settings of a file that can be drift, or undefined if it cannot be parsed. They are not masked. */
export function comparableSettings(path: string, text: string): JsonValue | undefined {
  const parsed = parseFile(path, text);
  return parsed?.kind === "settings" ? comparable(parsed.value, {}) : undefined;
}

type Parser = (text: string) => ParsedSettings | undefined;

function parserFor(path: string, text: string): Parser | undefined {
  if (text.startsWith("#!")) return undefined;
  if (/\.toml$|\/crio\.conf(\.d\/[^/]+)?$|^\/etc\/containers\/(registries|storage)\.conf/.test(path)) return parseToml;
  if (/\.(service|socket|mount|slice|target|timer)$|[./](service|socket|mount|slice)\.d\/[^/]+\.conf$/.test(path))
    return parseUnit;
  if (/\.ya?ml$/.test(path) || /^apiVersion:/m.test(text)) return parseYaml;
  if (/\.(json|conflist)$/.test(path) || /^\s*\{\s*"/.test(text)) return parseJson;
  if (/\.env$|^\/etc\/(default|sysconfig)\//.test(path)) return parseEnvironment;
  return /^(ETCD|KUBE)\w+=/m.test(text) && !path.endsWith(".sh") ? parseEnvironment : undefined;
}

function parseWith(parser: Parser | undefined, text: string): ParsedSettings | undefined {
  const lineOf = (character: string) => positionIn(text, text.indexOf(character)).line;
  if (text.includes("\0")) return invalid(`it contains a NUL byte at line ${lineOf("\0")}`);
  if (parser === undefined) return undefined;
  // systemd skips a comment without decoding it.
  const decoded = parser === parseUnit || parser === parseEnvironment ? text.replace(/^[ \t]*[#;].*/gm, "") : text;
  if (decoded.includes("\ufffd")) return invalid(`it is not UTF-8 at line ${lineOf("\ufffd")}`);
  if (text.startsWith("\ufeff") && parser !== parseYaml && parser !== parseUnit)
    return invalid("it starts with a byte order mark");
  return parser(text);
}

/** Leaves out the membership settings. A harmful one stays if `declared` is given and has another value. */
function comparable(value: JsonValue, declared?: JsonValue): JsonValue {
  const inner = (key: string | number): JsonValue | undefined =>
    declared === undefined ? undefined : (childOf(declared, key) ?? null);
  if (isJsonList(value)) return value.map((each, index) => comparable(each, inner(index)));
  if (!isJsonObject(value)) return value;
  const counts = ([key, own]: [string, JsonValue]): boolean =>
    !isMembershipKey(key) || (declared !== undefined && isHarmfulMembership(key, own) && !isEqualJson(own, inner(key)));
  const kept: JsonObject = Object.fromEntries(Object.entries(value).filter(counts));
  return mapValues(kept, (each, key) => comparable(each, inner(key)));
}

/** An invalid state is replaced, and not removed. */
function withJoiningState(change: PropertyChange): PropertyChange {
  return isMembershipChange(change) && /state\W*$/i.test(change.path) ? { ...change, desired: "existing" } : change;
}

function childOf(value: JsonValue, key: string | number): JsonValue | undefined {
  if (isJsonList(value)) return value[Number(key)];
  return isJsonObject(value) ? ownValue(value, String(key)) : undefined;
}

/** Checks whether a change is to one of etcd's membership settings. */
export function isMembershipChange({ path }: PropertyChange): boolean {
  return isMembershipKey(String(parsePath(path).at(-1)));
}
