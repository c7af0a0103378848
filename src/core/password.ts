// Recognizes credentials that are not declared as secrets. One rule, `containsCredential`, decides what is encrypted in a project and
// in the state, and which file or setting of a pod is hidden. Other text, such as a log, loses only the credential itself.

import { maskAdvice } from "./advice";
import type { Finding } from "./finding";
import { isEqualJson, isJsonList, isJsonObject, type JsonValue, mapStrings, mapValues, textAt } from "./json";
import { withoutKeys, withoutLabelledKeys } from "./key-text";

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
const harmless = /^((\/[\w.@%+-]+){2,}|true|false|\d{1,6}|(\d{1,6}(ms|[smhd])){1,3})$/i;
/** In a sudoers rule, a command follows this tag. */
const sudoersTag = "NOPASSWD: ";

const inUrl = [/\/\/([^/\s:@]*):[^/\s]+@/g, `//$1:${masked}@`] as const;

/** Logins that are not part of a valid URL: a proxy's, which needs no scheme and may contain a slash, and any before a host and port. */
const logins: readonly (readonly [RegExp, string])[] = [
  [
    /(proxy\w{0,20}["']?[ \t]*[=: ][ \t]*["']?(?:\w+:\/\/|(?!\w+:\/\/))[^\s:"'=,]{0,200}):[^\s"]{1,200}@(?!sha\d{3}:)/gi,
    `$1:${masked}@`,
  ],
  [/((?<![^\s"'=,])[\w.%+\\-]{1,100}):[^\s"/]{1,200}@(?!sha\d{3}:)(?=[\w.-]{1,253}:\d|tcp\()/g, `$1:${masked}@`],
];

const others: readonly (readonly [RegExp, string])[] = [
  [/\b(Bearer|Basic) +[\w.~+/=-]{8,}/gi, `$1 ${masked}`],
  [/(\bETCDCTL_USER=["']?[^\s:]{0,100}):(?!"?\$PASSWORD\b).+/g, `$1:${masked}`],
  // A registry login in the configuration of containerd or Docker.
  [/((?<![\w-])auth\\?"?\s*[=:]\s*\\?["'])[\w+/=-]{8,}/g, `$1${masked}`],
  // A kubeadm bootstrap token. Source: kubernetes cluster-bootstrap/token/api (BootstrapTokenPattern).
  [/\b[a-z0-9]{6}\.(?=[a-z]*\d)[a-z0-9]{16}\b/g, masked],
  inUrl,
  ...logins,
];

/** Masks the passwords in any text, such as a log or an argument. */
function withoutPasswordsInText(text: string): string {
  const rest = others.reduce(
    (result, [pattern, replacement]) => result.replace(pattern, replacement),
    withoutLabelledKeys(text),
  );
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
  return [inUrl, ...logins]
    .reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), withoutKeys(line))
    .replace(/(?<=' is missing in ')(?!null').*/s, "...'")
    .replace(assignment, (match, name: string, value: string) =>
      /:\s+$/.test(name) && /^(\[|.{1,7}$|[A-Z]?[a-z]+:?\\*$)/.test(value) ? match : withoutPasswordsInText(match),
    );
}

/** Names that only sound like credentials. etcd's cluster token is a label, and its auth token setting selects a mechanism. */
const publicName =
  /initial.cluster.token|auth.token(?=["']?[=:] ?["']?(simple|jwt)\b)|proxy_pass|SecretChangeDetection|credentials?[-_]?(provider|verification)s?/gi;

/** kube-vip's peers are address:AS:password:multihop. These have no password. */
const openPeers = /^(?:(?:[\w.-]+|\[[\da-f:]+\]):\d+(?:::\w*)?(?:,|\s*$))+$/;

/** A random string: hexadecimal but no digest, or letters of both cases with digits between them. */
export const randomWord =
  /(?<![A-Za-z\d+])(?:(?<!sha\d{3}:)[\da-f]{32,}|(?=[A-Z\d+]*[a-z])(?=[a-z\d+]*[A-Z])(?=(?:[A-Za-z+]*\d+(?!\d)){3})[A-Za-z\d+]{20,})/g;

/** A token in the path or the query of a URL: a long word with digits among its letters, or with many changes of case. */
const tokenInUrl =
  /:\/\/[^\s/?"']{1,300}[/?][^\s"']{0,500}?(?<![A-Za-z\d]|sha\d{3}:)(?=[A-Za-z\d]{12})(?:[A-Za-z]{0,50}\d{1,50}[A-Za-z]{1,50}\d|[A-Za-z]{0,50}[a-z][A-Z]{2,50}[a-z]|(?<=-[\da-f]{4}-)[\da-f]{12})/;

/** Forms that are not masked in a log, because that would hide too much of it. */
const credentialForms: readonly RegExp[] = [
  // A password that looks like a number or a path.
  /pass(word|wd|phrase)?["']?[ \t]*[=:][ \t]*["']?[\d/]|(token|secret)["']?[ \t]*[=:][ \t]*["']?\d/i,
  /[-_](key|pin|pw|psk)["']?[ \t]*[=:][ \t]*["']?(?!true\b|false\b)[^\s"'/$%.]/i,
  /(?<![a-z])(auth|authorization|cookie)["']?[ \t]*[=:][ \t[]*["']?(?!true\b|false\b|null\b)[\w+]/i,
  // The value is a separate word, as in a command line, keepalived.conf or haproxy.cfg.
  /^[^#\n]{0,2000}(pass(word|wd)|_pass|-token|-secret|stats[ \t]+auth)["']?[ \t]+[^\s=:#/-]|(auth_pass|stats[ \t]+auth)[ \t]+\S/im,
  /\s(-u|-U|--(proxy-)?user)[ =]["']?[A-Za-z][\w.-]{0,100}:\S/,
  // A variable in a list of names and values.
  /\bname["']?:[ \t]*["']?\w{0,100}(pass|secret|token|_key)/i,
  /:\/\/[^\s/@:]{8,200}@|https?:\/\/[^\s/@]{1,200}@|[?&][\w-]{0,30}(sig|signature|key|code|jwt)=/i,
];

function hasNamedCredential(text: string): boolean {
  const rest = text.replace(publicName, "");
  return withoutPasswordsInText(rest) !== rest || credentialForms.some((form) => form.test(rest));
}

/** Checks whether a text may contain a credential. When in doubt, the answer is yes: that only costs readability. */
export function containsCredential(text: string): boolean {
  return hasNamedCredential(text) || text.search(randomWord) >= 0 || tokenInUrl.test(text);
}

/** Returns the credentials in a secret text. A program's log may quote one of them by itself. */
export function credentialsIn(text: string): readonly string[] {
  const settings = text.replace(publicName, "").replace(/^[ \t]*#.*/gm, "");
  const wordsOf = (source: string) => source.match(/[^\s"',;=:@]{8,}/g) ?? [];
  const shown = new Set(
    wordsOf(withoutPasswordsInText(settings).replace(randomWord, "")).filter((word) => !tokenInUrl.test(`:${word}`)),
  );
  return wordsOf(settings).filter((word) => !shown.has(word));
}

/** A text that a pod passes to a program: an argument, a variable, an annotation, or a probe's path or header. */
export interface PodSetting {
  readonly path: readonly string[];
  /** The flag, variable or key. Empty for a positional argument. */
  readonly name: string;
  /** The part of the text before the value, such as `--token=`. */
  readonly prefix: string;
  readonly value: string;
}

function settingAt(text: string, path: readonly string[], parent: JsonValue | undefined): PodSetting | undefined {
  const [key = "", field, outer] = path.slice(-3).reverse();
  const whole = (name: string): PodSetting => ({ path, name, prefix: "", value: text });
  if (field === "annotations") return whole(key);
  if (field === "httpGet" && key === "path") return whole("");
  if (key === "value" && (outer === "env" || outer === "httpHeaders")) return whole(textAt(parent, "name") ?? "");
  if ((field !== "command" && field !== "args") || !/^\d+$/.test(key)) return undefined;
  const [prefix, name] = /^(--?[A-Za-z][\w.-]*)=/.exec(text) ?? [];
  if (prefix !== undefined && name !== undefined) return { path, name, prefix, value: text.slice(prefix.length) };
  const before = isJsonList(parent) ? parent[Number(key) - 1] : undefined;
  return whole(
    typeof before === "string" && /^--?[A-Za-z][\w.-]*$/.test(before) && !text.startsWith("--") ? before : "",
  );
}

/** The ends of names whose value is public, even if it looks random. */
const identifier = /(file|path|dir|hash|checksum|digest|issuer(.url)?|audiences?|(?<!(secret|token).?)id)$/i;
/** The ends of names that describe a credential, such as `--authentication-token-webhook-version`. */
const description = /(name|namespace|version|ttl|mode|type|url|endpoint)$/i;

export function isCredential({ name, value }: Pick<PodSetting, "name" | "value">): boolean {
  // The kubelet replaces $(NAME) with a variable, which is judged by itself.
  if (/^(\s*|\$\(\w+\))$/.test(value) || (/bgp_?peers$/i.test(name) && openPeers.test(value))) return false;
  if (identifier.test(name)) return hasNamedCredential(value);
  if (description.test(name)) return containsCredential(value);
  const text = `${name}=${value}`;
  const isByName = isNamed.test(name) && text.replace(publicName, "").startsWith(name) && !harmless.test(value);
  return isByName || containsCredential(` ${text}`);
}

type Visit = (text: string, path: readonly string[], parent: JsonValue | undefined) => JsonValue;

function mapTexts(value: JsonValue, visit: Visit, path: readonly string[], parent?: JsonValue): JsonValue {
  if (typeof value === "string") return visit(value, path, parent);
  if (isJsonList(value)) return value.map((item, index) => mapTexts(item, visit, [...path, String(index)], value));
  return isJsonObject(value) ? mapValues(value, (inner, key) => mapTexts(inner, visit, [...path, key], value)) : value;
}

/** Replaces the whole text of each setting for which `change` returns a value. */
export function mapPodSettings(pod: JsonValue, change: (setting: PodSetting) => JsonValue | undefined): JsonValue {
  const visit: Visit = (text, path, parent) => {
    const setting = settingAt(text, path, parent);
    return (setting && change(setting)) ?? text;
  };
  return mapTexts(pod, visit, []);
}

export function podSettingsOf(pod: JsonValue): readonly PodSetting[] {
  const settings: PodSetting[] = [];
  mapPodSettings(pod, (setting) => void settings.push(setting));
  return settings;
}

/**
 * Replaces each string that is or contains a password with the result of `mark`, which receives the string and its masked form.
 * Examples: `--db-password=x`, the argument after `--db-password`, and the value of a container's DB_PASSWORD variable.
 * `at` is the path of the value, if it is a part of a pod.
 */
export function markPasswords(
  value: JsonValue,
  mark: (text: string, shown: string) => JsonValue,
  at: readonly string[] = [],
): JsonValue {
  const visit: Visit = (text, path, parent) => {
    const setting = settingAt(text, path, parent);
    if (setting !== undefined) return isCredential(setting) ? mark(text, `${setting.prefix}${masked}`) : text;
    if (text !== "" && !harmless.test(text) && isPasswordField(parent, path.at(-1) ?? "")) return mark(text, masked);
    const shown = withoutPasswordsInText(text);
    return shown === text ? text : mark(text, shown);
  };
  return mapTexts(value, visit, at);
}

/** Checks whether `parent[key]` is a password, judging only by the sibling `name` field or the preceding flag. */
function isPasswordField(parent: JsonValue | undefined, key: string): boolean {
  if (isJsonObject(parent)) return key === "value" && typeof parent.name === "string" && isNamed.test(parent.name);
  const before = isJsonList(parent) ? parent[Number(key) - 1] : undefined;
  return typeof before === "string" && bareFlag.test(before);
}

/** Returns the value with all passwords masked. */
export function withoutPasswords(value: JsonValue, at?: readonly string[]): JsonValue {
  return markPasswords(value, (_text, shown) => shown, at);
}

export function hasPassword(value: JsonValue): boolean {
  return !isEqualJson(value, withoutPasswords(value));
}

/** Undoes `withoutPasswords`, with the passwords that `source` has in the same settings. The caller must check the result. */
export function withPasswordsOf(value: JsonValue, source: JsonValue): JsonValue {
  const passwords = new Map<string, string[]>();
  markPasswords(source, (text, shown) => {
    passwords.set(shown, [...(passwords.get(shown) ?? []), text]);
    return text;
  });
  return mapTexts(value, (text) => passwords.get(text)?.shift() ?? text, []);
}

/** Returns the finding with all passwords masked. Its advice stays a value unless it contains one. */
export function findingWithoutPasswords({ nextStep, ...facts }: Finding): Finding {
  const finding = mapStrings(withoutPasswords(facts as JsonValue), withoutKeys) as Finding;
  return nextStep === undefined ? finding : { ...finding, nextStep: maskAdvice(nextStep, withoutPasswordsInText) };
}
