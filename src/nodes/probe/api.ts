// Parses the output of the API checks (templates/nodes/probe/api.hbs).

import { isJsonObject, parsedJson, textAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { decodeText, recordsOf, valuesOf } from "../../core/probe-output";
import { type ApiChecks, type ApiResponse, type ApiResults, recentErrorSeconds, retrySecondsMax } from "../api-checks";

const skipReasons: Readonly<Record<string, string>> = {
  curl: "the node has no curl 7.49 or later with OpenSSL or GnuTLS",
  credentials: "no kubeconfig in /etc/kubernetes has a single cluster and a client certificate",
};

/** By curl's exit code. Source: curl's libcurl-errors(3). */
const outcomes: Readonly<Record<string, ApiResponse["outcome"]>> = {
  0: "answered",
  3: "not-sent",
  6: "not-resolved",
  7: "not-connected",
  28: "timed-out",
  51: "tls-failed",
  58: "not-sent",
  60: "tls-failed",
  77: "not-sent",
};

/** Returns undefined if the node has none of kubeadm's kubeconfigs. @throws Error for a corrupt value. */
export function parseApiChecks(stdout: string): ApiChecks | undefined {
  const records = recordsOf(stdout);
  if (records.length === 0) return undefined;
  const [skipped] = valuesOf(records, "skipped")[0] ?? [];
  if (skipped !== undefined) return { skipped: skipReasons[skipped] ?? skipped };
  const timeSeconds = Number(valuesOf(records, "time")[0]?.[0]);
  return {
    timeSeconds,
    responses: valuesOf(records, "response").map(parseResponse),
    errors: valuesOf(records, "log")
      .flatMap(([pod = "", log]) => parseErrors(pod, decodeText(log)))
      .filter(
        ({ pod, atSeconds }) =>
          timeSeconds - atSeconds <= (pod === "kube-controller-manager" ? retrySecondsMax : recentErrorSeconds),
      ),
  };
}

function parseResponse(values: readonly string[]): ApiResponse {
  const [check, exitCode = "", status, connectSeconds, changedAt, sentAt, kubeconfig, server, body] = values;
  const text = decodeText(body);
  // A connection that times out is a network fault. A response that times out only shows that the server is slow.
  const isUnconnected = exitCode === "28" && Number(connectSeconds) === 0 && !/SSL|Resolving/.test(text);
  const outcome = isUnconnected ? "not-connected" : (outcomes[exitCode] ?? "cut-off");
  const request = {
    check: check as ApiResponse["check"],
    kubeconfig: decodeText(kubeconfig),
    kubeconfigChangedAtSeconds: Number(changedAt),
    sentAtSeconds: Number(sentAt),
    server: decodeText(server),
    outcome,
  };
  if (outcome !== "answered") return { ...request, message: text.replace(/^curl: \(\d+\) /, "") };
  const answered = { ...request, status: Number(status) };
  if (answered.status >= 300) return { ...answered, message: errorMessage(text) };
  return { ...answered, ...knownFields({ lease: parseLease(text), ready: parseReady(text), ...parseLists(text) }) };
}

function parseLists(text: string): Pick<ApiResponse, "pressures" | "taints" | "unavailable"> {
  const matches = (pattern: RegExp) => {
    const all = [...text.matchAll(pattern)];
    return all.length === 0 ? undefined : all;
  };
  return knownFields({
    pressures: matches(/^"type":"(\w+Pressure)"/gm)?.map(([, type = ""]) => type),
    taints: matches(/^"key":"([^"]+)"/gm)?.map(([, key = ""]) => key),
    unavailable: matches(/^"cells":\["([^"]*)","([^"]*)","False ?\(?(\w*)/gm)?.map(
      ([, name = "", service = "", reason = ""]) => ({ name, service, reason }),
    ),
  });
}

/** Returns the message of a Status object, which may be truncated, or else the text on one line. */
function errorMessage(text: string): string {
  const quoted = /"message": ?"((?:[^"\\]|\\.)*)/.exec(text)?.[1];
  const message = quoted === undefined ? text : String(parsedJson(`"${quoted}"`) ?? quoted);
  return message.trim().replace(/\s*\n\s*/g, "; ");
}

function parseLease(text: string): ApiResponse["lease"] {
  const renewedAtMs = Date.parse(/"renewTime":"([^"]*)"/.exec(text)?.[1] ?? "");
  const holder = /"holderIdentity":"([^"]*)"/.exec(text)?.[1] ?? "";
  const durationSeconds = Number(/"leaseDurationSeconds":(\d+)/.exec(text)?.[1] ?? 0);
  return Number.isNaN(renewedAtMs)
    ? undefined
    : { holder, renewedAtSeconds: Math.floor(renewedAtMs / 1000), durationSeconds };
}

function parseReady(text: string): ApiResponse["ready"] {
  const condition = parsedJson(/^\{"type":"Ready".*/m.exec(text)?.[0] ?? "");
  if (!isJsonObject(condition)) return undefined;
  return { status: textAt(condition, "status") ?? "Unknown", message: textAt(condition, "message") ?? "" };
}

/** Parses lines in the CRI log format: time, stream, F or P, text. */
function parseErrors(pod: string, log: string): ApiResults["errors"] {
  return log.split("\n").flatMap((line) => {
    const [, time = "", text = ""] = /^(\S+) \S+ [FP] (.*)$/.exec(line) ?? [];
    const atMs = Date.parse(time);
    return Number.isNaN(atMs) ? [] : [{ pod, atSeconds: Math.floor(atMs / 1000), text }];
  });
}
