// Says what the revert of one setting puts at stake. A setting is ordinary only if it is known to be: anything else is "unseen".

import type { PropertyChange } from "../../../core/property-diff";
import { parsePath } from "../../../core/property-path";
import { observedFile } from "../../../nodes/files/readers";
import { declaredAt } from "../files/changes";
import { runsPods } from "../files/components";
import { isHarmlessChange, isPodLimit } from "../files/harmless-settings";
import type { Difference } from "./difference";

/**
 * - "none": ordinary drift, such as a log level, a tuning flag or a loosened setting.
 * - "unseen": the checks of `up` cannot see or undo the effect, as of a path, an address, a capacity or an image.
 * - "access": authentication, authorization, auditing or a file's mode may become weaker.
 * - "pods": the kubelet ends the pods above a lower limit.
 */
export type Stake = "none" | "unseen" | "access" | "pods";

/** In lower case, with dashes between the words. */
const accessSetting =
  /auth|token|audit|admission|tls|cipher|anonymous|oidc|profiling|(^|-)ca(-|file|$)|cert|service-account|privileged|encrypt|read-only|protect|seccomp|apparmor|se-?linux|rotate|streaming|security|debugging|host-(pid|ipc)|insecure/;
export const accessFile = /^kind: *"?(Policy|(Auth\w+|Admission|PodSecurity)Configuration)\b/m;
const capacity = /quota|bytes|size|(^|-)(port|range|cidr|resources|limit|memory)(-|$)/;
const logSetting = /^(v|vmodule|(etcd-)?log(ging)?-(level|format|flush-frequency)|leader-elect)$/;
const quantity = /^(\d+(\.\d+)?(ms|[smh])?)+$/;

/** The declared value is the stricter one, if the setting's name and both values match. A missing value is empty. */
const stricter: readonly (readonly [name: RegExp, live: RegExp, declared: RegExp])[] = [
  [/(anonymous-(auth|enabled)|profiling|privileged|insecure-[\w-]+)$/, /^(true)?$/, /^false$/],
  [/(anonymous-(auth|enabled)|profiling|insecure-[\w-]+)$/, /^true$/, /^$/],
  [/(client-cert-auth|webhook-enabled|service-account-(lookup|credentials)|protect-[\w-]+)$/, /^(false)?$/, /^true$/],
  [/authorization-mode$/, /AlwaysAllow|^$/, /^(?!.*AlwaysAllow)./],
  [/read-only-port$/, /^/, /^0$/],
  [/(^|-)(audit-[\w-]+|cipher-suites|tls-min-version|enable-admission-plugins|encryption-provider-config)$/, /^$/, /./],
  [/^(authentication|authorization)-kubeconfig$|^kubelet-certificate-authority$/, /^$/, /./],
  [/disable-admission-plugins$/, /./, /^$/],
  [/^rules-\d+-level$/, /^None$/, /./],
  [/^rules-\d+-level$/, /^Metadata$/, /^Request/],
];

export function stakeOf(change: PropertyChange, difference: Difference): Stake {
  const { part, readers } = difference;
  if (part === "attributes") return isTighter(change) ? "access" : "none";
  const name = settingName(change);
  const [live, declared] = valuesOf(change);
  if (stricter.some((row) => row[0].test(name) && row[1].test(live) && row[2].test(declared))) return "none";
  if (/^metadata-(labels|annotations)|-probe(-|$)/.test(name) && part === "manifest") return "none";
  if (isWholeMount(change))
    return change.desired === undefined && difference.changes.every(isWholeMount) ? "unseen" : "none";
  const isLocalOnly = name.endsWith("bind-address") && live === "127.0.0.1";
  if (isAccessFile(difference) || accessSetting.test(name) || isLocalOnly) return "access";
  if (part === "content" && (readers.length === 0 || readers.some(runsPods))) {
    if (isHarmlessChange(change)) return "none";
    return isPodLimit(change) ? "pods" : "unseen";
  }
  const isTuning = [live, declared].every((value) => value === "" || quantity.test(value)) && !capacity.test(name);
  return logSetting.test(name) || (isTuning && live !== declared) ? "none" : "unseen";
}

/** Returns the flag, or the path of the key, in lower case and with dashes between its words. */
export function settingName({ flag, path }: PropertyChange): string {
  const parts = flag === undefined ? parsePath(path).map(String) : [flag];
  const last = parts.at(-1) ?? "";
  return (last.startsWith("--") ? last : parts.join("-"))
    .replace(/(?<=[a-z])(?=[A-Z])|[_.]/g, "-")
    .replace(/^-+/, "")
    .toLowerCase();
}

/** Returns the live and the declared value as text, without the flag. */
export function valuesOf({ flag, observed, desired }: PropertyChange): readonly [live: string, declared: string] {
  const text = (value: PropertyChange["observed"]): string => {
    if (value === undefined) return "";
    if (typeof value === "object") return JSON.stringify(value);
    return flag === undefined ? String(value) : String(value).replace(/^--?[A-Za-z][^=]*(=|$)/, "") || "true";
  };
  return [text(observed), text(desired)];
}

/** A mount that only one side has serves the settings that came with it. */
function isWholeMount({ path, observed, desired }: PropertyChange): boolean {
  const isOneSided = observed === undefined || desired === undefined;
  return /\.volume(s|Mounts)(\[\d+\])?$/.test(path) && isOneSided && typeof (observed ?? desired) === "object";
}

function isAccessFile({ at, part, subject }: Difference): boolean {
  const file = declaredAt(at, subject);
  const texts = [observedFile(at.node, subject)?.text, file?.kind === "configuration" ? file.content : undefined];
  return part === "content" && texts.some((text = "") => accessFile.test(text));
}

/** A mode that takes a right away from the owner, such as the right to execute a program, is damage. */
function isTighter({ path, observed, desired }: PropertyChange): boolean {
  const isRoot = (owner: unknown): boolean => /^(root|0):/.test(String(owner));
  if (path === "owner") return isRoot(observed) && !isRoot(desired);
  if (path !== "mode") return false;
  const [live, declared] = [Number.parseInt(String(observed), 8), Number.parseInt(String(desired), 8)];
  return (live & ~declared) === 0 && (declared & ~live & 0o500) === 0;
}
