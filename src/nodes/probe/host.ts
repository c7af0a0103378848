// Parses the host section of the probe script's output: the node's names, clock and boot ID, and the holder of its lock.

import { commonNameOf, pemOfBlocks, readCertificates } from "../../certificates/pem";
import { knownFields } from "../../core/known-fields";
import { decodeText, type ProbeRecord, recordsOf, valuesOf } from "../../core/probe-output";
import { parseVersion } from "../../core/version";
import { containerRuntimes, type HostObservation, unsupportedDistributions } from "../observation";
import { rejectsApiReferences } from "../pod-references";
import { parseKubeletVersion } from "./machine";

/** Parses the host section. @throws Error if the host name or the time is missing. */
export function parseHost(stdout: string): HostObservation {
  const records = recordsOf(stdout);
  const textOf = (key: string) => {
    const [value = ""] = valuesOf(records, key).find(([first = ""]) => first !== "") ?? [];
    return decodeText(value).trim();
  };
  const hostName = textOf("hostname");
  if (hostName === "") throw new Error("the probe did not report the host name");
  const [[time] = []] = valuesOf(records, "time");
  const timeSeconds = Number(time);
  if (!Number.isSafeInteger(timeSeconds) || timeSeconds <= 0) throw new Error("the probe did not report the time");
  const [[bootId] = []] = valuesOf(records, "boot");
  const [[blocks = ""] = []] = valuesOf(records, "certificate");
  const [[detected] = []] = valuesOf(records, "distribution");
  const distribution = unsupportedDistributions.find((name) => name === detected);
  const kubeletVersion = parseKubeletVersion(records);
  const [move] = valuesOf(records, "move").map(([own]) => ({ hasAddress: own === "yes" }));
  const missingPrograms = valuesOf(records, "missing-program").map(([name = ""]) => name);
  return {
    hostName,
    kubeletNodeName:
      nameInCertificate(pemOfBlocks(blocks)) ||
      (/^system:node:(.+)$/.exec(textOf("user"))?.[1] ?? "") ||
      textOf("override") ||
      hostName.toLowerCase(),
    timeSeconds,
    ...knownFields({
      move,
      runtime: containerRuntimes.find((name) => name === valuesOf(records, "runtime")[0]?.[0]),
      isStandalone: valuesOf(records, "standalone").length > 0 ? (true as const) : undefined,
      isReset: valuesOf(records, "reset").length > 0 ? (true as const) : undefined,
      distribution,
      kubeletVersion,
      rejectsApiReferences: parseReferenceRule(records),
      bootId: bootId || undefined,
      missingPrograms: missingPrograms.length === 0 ? undefined : missingPrograms,
      unsafeLockDirectory: textOf("unsafe-locks") || undefined,
      lock: parseLock(textOf("lock")) ?? parseOtherTool(records, hostName),
    }),
  };
}

/** kubeadm and the package managers do not know Quorate's lock, so they count as its holder while they change the node. */
function parseOtherTool(records: readonly ProbeRecord[], host: string): HostObservation["lock"] {
  const [[pid, program, startedAt, action] = []] = valuesOf(records, "tool");
  const since = new Date(Number(startedAt) * 1000).toJSON();
  return action === undefined
    ? undefined
    : { holder: `process ${pid}`, host, since: since ?? "", step: `${program} ${action}` };
}

function parseReferenceRule(records: readonly ProbeRecord[]): boolean | undefined {
  const [[gate, text = ""] = []] = valuesOf(records, "reference-rule");
  const version = parseVersion(text);
  return version && rejectsApiReferences(version, gate === "off");
}

/** Parses the lock holder from a node's lock file. Returns undefined if the file is empty. */
export function parseLock(text: string): HostObservation["lock"] {
  const [holder, host, since, step] = text.split("\n");
  if (holder === undefined || holder === "") return undefined;
  return { holder, host: host ?? "", since: since ?? "", step: step ?? "" };
}

// The kubelet's name is the common name of its client certificate. Source: kubernetes
// plugin/pkg/auth/authorizer/node (user name system:node:<nodeName>).
function nameInCertificate(pem: string): string {
  const [certificate] = readCertificates(pem);
  // Without a readable certificate, the caller tries the next source of the name.
  if (certificate === undefined) return "";
  return /^system:node:(.+)$/.exec(commonNameOf(certificate) ?? "")?.[1] ?? "";
}
