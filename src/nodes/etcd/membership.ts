// Recognizes etcd's membership settings, and the values that break the next start of a member that has data.

import type { JsonValue } from "../../core/json";

/** Checks for a membership setting: as a variable, a flag or a key of etcd's configuration file. */
export function isMembershipKey(key: string): boolean {
  return /^(ETCD_|--)?(initial.cluster(.state|.token)?|force.new.cluster)$/i.test(key);
}

/**
 * Checks whether etcd would exit with this value, or drop its peers. With data, etcd reads neither the initial cluster nor the token. A
 * value that refers to a variable is not judged. Source: etcd server/etcdmain/config.go, server/embed/etcd.go.
 */
export function isHarmfulMembership(key: string, value: JsonValue): boolean {
  if (!isMembershipKey(key) || !/(state|new.cluster)$/i.test(key) || value === null) return false;
  if (Array.isArray(value)) return value.some((each) => isHarmfulMembership(key, each));
  const isFlag = key.startsWith("--");
  const text = String(value)
    .trim()
    .replace(/^(["'])(.*)\1$/, "$2");
  if (/[$`%\0]/.test(text) || (text === "" && !isFlag)) return false;
  if (/state$/i.test(key)) return text !== "new" && text !== "existing";
  // `--force-new-cluster false` turns the flag on.
  if (isFlag && String(value).startsWith(" ")) return true;
  const isYaml = !isFlag && !key.startsWith("ETCD_");
  return !/^(0|f|F|false|False|FALSE)$/.test(text) && !(isYaml && /^(n|no|off)$/i.test(text));
}
