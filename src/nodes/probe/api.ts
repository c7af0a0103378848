// Parses the output of the API checks (templates/nodes/probe/api.hbs).

import { isJsonObject, type JsonObject, objectAt, objectsAt, parsedJson, stringsAt, textAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { decodeText, type ProbeRecord, recordsOf, valuesOf } from "../../core/probe-output";
import { type ApiChecks, type ApiResponse, type ApiResults, recentErrorSeconds, retrySecondsMax } from "../api/checks";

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
    responses: valuesOf(records, "response").map((values) => parseResponse(values, records)),
    errors: valuesOf(records, "log")
      .flatMap(([pod = "", log]) => parseErrors(pod, decodeText(log)))
      .filter(
        ({ pod, atSeconds }) =>
          timeSeconds - atSeconds <= (pod === "kube-controller-manager" ? retrySecondsMax : recentErrorSeconds),
      ),
  };
}

function parseResponse(values: readonly string[], records: readonly ProbeRecord[]): ApiResponse {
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
  const pieces = valuesOf(records, "body").filter(([name]) => name === check);
  const object = parsedJson(decodeText(pieces.map(([, piece]) => piece).join("")));
  if (!isJsonObject(object)) return answered;
  if (check === "workers") return object.kind === "Table" ? { ...answered, workers: parseWorkers(object) } : answered;
  if (check === "worker-leases")
    return { ...answered, leases: objectsAt(object, "items").flatMap((lease) => parseLease(lease) ?? []) };
  const createdAtSeconds = Date.parse(textAt(object, "metadata", "creationTimestamp") ?? "") / 1000 || undefined;
  return {
    ...answered,
    ...knownFields({
      createdAtSeconds,
      lease: parseLease(object),
      ...parseNode(object),
      unavailable: parseUnavailable(object),
    }),
  };
}

function parseNode(node: JsonObject) {
  const conditions = objectsAt(node, "status", "conditions").map((condition) => ({
    type: textAt(condition, "type") ?? "",
    status: textAt(condition, "status") ?? "Unknown",
    message: textAt(condition, "message") ?? "",
  }));
  const ready = conditions.find(({ type }) => type === "Ready");
  const pressures = conditions.filter(({ type, status }) => type.endsWith("Pressure") && status === "True");
  const taints = objectsAt(node, "spec", "taints").map((taint) => textAt(taint, "key") ?? "");
  return {
    ready: ready && { status: ready.status, message: ready.message },
    pressures: unlessEmpty(pressures.map(({ type }) => type)),
    taints: unlessEmpty(
      taints.filter((key) => /^node\.[a-z.]*kubernetes\.io\/(unschedulable|uninitialized)$/.test(key)),
    ),
  };
}

/** Reads a Table of Nodes. The status and the roles are lists, such as "Ready,SchedulingDisabled". */
function parseWorkers(table: JsonObject): NonNullable<ApiResponse["workers"]> {
  return objectsAt(table, "rows").flatMap((row) => {
    const [name = "", status = "", roles = ""] = stringsAt(row, "cells") ?? [];
    const isControlPlane = roles.split(",").some((role) => role === "control-plane" || role === "master");
    return isControlPlane ? [] : [{ name, isReady: status.split(",").includes("Ready") }];
  });
}

/** Returns the unavailable services in a Table of APIServices. */
function parseUnavailable(table: JsonObject): ApiResponse["unavailable"] {
  const services = objectsAt(table, "rows").flatMap((row) => {
    const [name = "", service = "", available = ""] = stringsAt(row, "cells") ?? [];
    const reason = /^False ?\(?(\w*)/.exec(available)?.[1];
    return reason === undefined ? [] : [{ name, service, reason }];
  });
  return unlessEmpty(services);
}

function unlessEmpty<T>(items: T[]): T[] | undefined {
  return items.length === 0 ? undefined : items;
}

/** Returns the message of a Status object, which may be truncated, or else the text on one line. */
function errorMessage(text: string): string {
  const quoted = /"message": ?"((?:[^"\\]|\\.)*)/.exec(text)?.[1];
  const message = quoted === undefined ? text : String(parsedJson(`"${quoted}"`) ?? quoted);
  return message.trim().replace(/\s*\n\s*/g, "; ");
}

function parseLease(lease: JsonObject): ApiResponse["lease"] {
  const spec = objectAt(lease, "spec");
  const renewedAtMs = Date.parse(textAt(spec, "renewTime") ?? "");
  const holder = textAt(spec, "holderIdentity") ?? "";
  const durationSeconds = typeof spec.leaseDurationSeconds === "number" ? spec.leaseDurationSeconds : 0;
  return Number.isNaN(renewedAtMs)
    ? undefined
    : { holder, renewedAtSeconds: Math.floor(renewedAtMs / 1000), durationSeconds };
}

/** Parses lines in the CRI log format: time, stream, F or P, text. */
function parseErrors(pod: string, log: string): ApiResults["errors"] {
  return log.split("\n").flatMap((line) => {
    const [, time = "", text = ""] = /^(\S+) \S+ [FP] (.*)$/.exec(line) ?? [];
    const atMs = Date.parse(time);
    return Number.isNaN(atMs) ? [] : [{ pod, atSeconds: Math.floor(atMs / 1000), text }];
  });
}
