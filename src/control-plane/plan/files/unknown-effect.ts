// Finds an edit of an etcd member's file whose effect on the member's data, identity or quota cannot be worked out.

import type { JsonObject } from "../../../core/json";
import { identityFlags } from "../../../etcd/disagreements";
import type { FileSettings } from "../../../etcd/file-settings";
import { computed, variableOf } from "../../../etcd/launch";
import { podSettings, startsEtcdDirectly } from "../../../etcd/pod-launch";

const vitalFlags: readonly string[] = [...identityFlags, "quota-backend-bytes"];

export interface Edit {
  readonly path: string;
  readonly oldText: string;
  readonly newText: string;
}

export interface Launches {
  /** Both are undefined under monit, and for a Pod that is not declared or has no configuration file. */
  readonly before: FileSettings | undefined;
  readonly after: FileSettings | undefined;
  readonly pod: JsonObject | undefined;
}

/** Returns the flags that the edit may set to an unknown value. */
export function flagsInDoubt(edit: Edit, { before, after, pod }: Launches): readonly string[] {
  // Such a Pod has its settings in its manifest, which the etcd plan judges.
  if (after === undefined && pod !== undefined && startsEtcdDirectly(pod)) return [];
  const settings = after ?? (pod && podSettings(pod));
  const unknown = vitalFlags.filter((flag) => settings === undefined || settings.effective.unresolved?.includes(flag));
  const isParsed = [before, after].some((own) => own?.effective.files.includes(edit.path));
  const unchecked = isParsed ? unknown : vitalFlags;
  const lines = changedLines(edit).filter((line) => !isUnrelated(line, unchecked));
  if (lines.length === 0) return [];
  const changesCommand =
    [edit.oldText, edit.newText].some((text) => text.startsWith("#!")) ||
    lines.some((line) => /^(ExecStart|EnvironmentFile)\s*=/.test(line));
  if (!isParsed || changesCommand || before === undefined || after === undefined) return unknown;
  // A flag that no known file sets, before or after, is left to a package's unit. The edit does not touch it.
  const isComputed = (flag: string) => after.given.has(computed) || after.given.get(flag)?.includes(computed);
  const wasDefault = (flag: string) => !before.given.has(flag) && !before.effective.unresolved?.includes(flag);
  return unknown.filter((flag) => isComputed(flag) || wasDefault(flag));
}

/** Returns the lines from the first difference to the last, because their order matters too. */
function changedLines({ oldText, newText }: Edit): readonly string[] {
  const linesOf = (text: string) =>
    text
      .split("\n")
      .map((line) => line.trim())
      .filter((line) => !/^($|#(?!!))/.test(line));
  const [left, right] = [linesOf(oldText), linesOf(newText)];
  const commonLength = (): number => {
    const index = left.findIndex((line, at) => line !== right[at]);
    return index < 0 ? left.length : index;
  };
  for (const _end of ["first", "last"]) {
    const length = commonLength();
    for (const lines of [left, right]) {
      lines.splice(0, length);
      lines.reverse();
    }
  }
  return [...left, ...right];
}

const processDirective =
  /^(\[\w+\]$|(Description|After|Before|Wants|WantedBy|Nice|(Restart|Limit|Timeout|StartLimit|OOM|IO|CPU|Memory)[A-Za-z]*)=[\w .@%:/-]*$)/;

/** etcd's own settings. A script may build flags from any other variable, such as ETCD_OPTS. Source: `etcd --help`. */
const etcdVariable =
  /^ETCD_((SNAPSHOT|MAX|HEARTBEAT|ELECTION|AUTO|GRPC|TLS|CIPHER|BACKEND|ENABLE|EXPERIMENTAL|INITIAL_CLUSTER)_\w+|LOG_(LEVEL|OUTPUTS|FORMAT)|(PEER_)?(CERT_FILE|KEY_FILE|TRUSTED_CA_FILE|CLIENT_CERT_AUTH)|INITIAL_CLUSTER|METRICS|LISTEN_METRICS_URLS)$/;

/** Checks whether the line only gives a literal value to another variable of etcd, or tunes how systemd runs the process. */
function isUnrelated(line: string, flags: readonly string[]): boolean {
  const [, name] = /^(?:export |Environment=)?"?(ETCD_\w+)=["']?[\w.,:/=@+-]*["']?$/.exec(line) ?? [];
  if (name === undefined) return processDirective.test(line);
  const isEtcds = vitalFlags.map(variableOf).includes(name) || etcdVariable.test(name);
  return isEtcds && !flags.map(variableOf).includes(name);
}
