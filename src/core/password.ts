// Masks passwords that are not declared as secrets, recognizing them by name. This is needed because someone may add a password
// directly to a node's manifest, and such a password does not appear in any declaration.

import { maskAdvice } from "./advice";
import type { Finding } from "./finding";
import { isJsonList, isJsonObject, type JsonValue, mapValues } from "./json";

const masked = "[secret]";
// Matches have a maximum length and never start inside a word. This keeps the search fast even if a node sends a megabyte of letters.
const named = String.raw`[\w.-]{0,100}?(?:pass(?:word|wd|phrase)|pass\b|pwd\b|secret|token|credential|(?:access|api|encryption|private|signing)[-_]?key|key-data|bgp_?peers)[\w.-]{0,100}`;
const isNamed = new RegExp(`^-*${named}$`, "i");
/** A flag whose value is the next argument. */
const bareFlag = new RegExp(`^--?${named}$`, "i");
const assignment = new RegExp(
  String.raw`((?<![\w.-])${named}(?:\\{0,3}["'])?\s*[=:]\s*(?:\\{0,3}["'])?)([^\s"',;]+)`,
  "gi",
);
/** Values that are not passwords: file paths, booleans, numbers and durations. */
const harmless = /^((\/[\w.@%+-]+){2,}|true|false|\d{1,6}(ms|[smhd])?)$/;
/** In a sudoers rule, a command follows this tag. */
const sudoersTag = "NOPASSWD: ";

const inUrl = [/\/\/([^/\s:@]*):[^/\s]+@/g, `//$1:${masked}@`] as const;

const others: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN[^-]*PRIVATE KEY-----[\s\S]*?(?:-----END[^-]*PRIVATE KEY-----|$)/g, masked],
  [/\b(Bearer|Basic) +[\w.~+/=-]{8,}/gi, `$1 ${masked}`],
  [/(\bETCDCTL_USER=["']?[^\s:]{0,100}):(?!"?\$PASSWORD\b).+/g, `$1:${masked}`],
  // A registry login in the configuration of containerd or Docker.
  [/((?<![\w-])auth\\?"?\s*[=:]\s*\\?["'])[\w+/=-]{8,}/g, `$1${masked}`],
  [/AGE-SECRET-KEY-1\w+/g, masked],
  // A kubeadm bootstrap token. Source: kubernetes cluster-bootstrap/token/api (BootstrapTokenPattern).
  [/\b[a-z0-9]{6}\.(?=[a-z]*\d)[a-z0-9]{16}\b/g, masked],
  inUrl,
];

/** Masks the passwords in any text, such as a log or an argument. */
function withoutPasswordsInText(text: string): string {
  const rest = others.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), text);
  return rest.replace(assignment, (match, name: string, value: string) =>
    name === sudoersTag || harmless.test(value.replace(/\\+$/, "")) || value.startsWith(masked)
      ? match
      : `${name}${masked}`,
  );
}

/**
 * Removes what an error message quotes from a file with credentials. Unlike {@link withoutPasswords}, it keeps the plain word in
 * "failed to get token: Unauthorized", so the cause of the error can still be recognized.
 */
export function withoutQuotedPasswords(line: string): string {
  return line
    .replace(/(?<=' is missing in ')(?!null').*/s, "...'")
    .replace(...inUrl)
    .replace(assignment, (match, name: string, value: string) =>
      /:\s+$/.test(name) && /^(\[|.{1,7}$|[A-Z]?[a-z]+:?\\*$)/.test(value) ? match : withoutPasswordsInText(match),
    );
}

/**
 * Replaces each string that is or contains a password with the result of `mark`, which receives the string and its masked form.
 * Examples: `--db-password=x`, the argument after `--db-password`, and the value of a container's DB_PASSWORD variable.
 */
export function markPasswords(value: JsonValue, mark: (text: string, shown: string) => JsonValue): JsonValue {
  if (typeof value === "string") {
    const shown = withoutPasswordsInText(value);
    return shown === value ? value : mark(value, shown);
  }
  const markEntire = (item: JsonValue) =>
    typeof item === "string" && item !== "" && !harmless.test(item) ? mark(item, masked) : markPasswords(item, mark);
  if (isJsonList(value))
    return value.map((item, index) =>
      isPasswordField(value, String(index)) ? markEntire(item) : markPasswords(item, mark),
    );
  if (!isJsonObject(value)) return value;
  return mapValues(value, (inner, key) =>
    isPasswordField(value, key) ? markEntire(inner) : markPasswords(inner, mark),
  );
}

/** Checks whether `parent[key]` is a password, judging only by the sibling `name` field or the preceding flag. */
export function isPasswordField(parent: JsonValue | undefined, key: string): boolean {
  if (isJsonObject(parent)) return key === "value" && typeof parent.name === "string" && isNamed.test(parent.name);
  const before = isJsonList(parent) ? parent[Number(key) - 1] : undefined;
  return typeof before === "string" && bareFlag.test(before);
}

/** Returns the value with all passwords masked. */
export function withoutPasswords(value: JsonValue): JsonValue {
  return markPasswords(value, (_text, shown) => shown);
}

/** Returns the finding with all passwords masked. Its advice stays a value unless it contains one. */
export function findingWithoutPasswords({ nextStep, ...facts }: Finding): Finding {
  const finding = withoutPasswords(facts as JsonValue) as Finding;
  return nextStep === undefined ? finding : { ...finding, nextStep: maskAdvice(nextStep, withoutPasswordsInText) };
}
