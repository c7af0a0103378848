// Parses kubeadm's ClusterConfiguration from any of its sources: the API server, etcd or a file.

import { parsedJson, textAt } from "../../../core/json";
import { decodeBytes, recordsOf } from "../../../core/probe-output";
import { varintEnd, varintNumber } from "../../../core/protobuf";
import type { NodeDiagnostics } from "../../diagnostics";

const key = "ClusterConfiguration";

export function parseCluster(stdout: string): NonNullable<NodeDiagnostics["cluster"]> {
  const [record] = recordsOf(stdout);
  if (record === undefined) return { configuration: "" };
  const [source, value] = record;
  const bytes = decodeBytes(value);
  return { configuration: source === "etcd" ? storedValue(bytes) : readValue(source, bytes.toString("utf8")) };
}

function readValue(source: string, text: string): string {
  if (source === "api") return textAt(parsedJson(text) as never, "data", key) ?? "";
  // The file has one YAML document per kind.
  return text.split(/^---\s*$/m).find((document) => new RegExp(`^kind: *${key}\\s*$`, "m").test(document)) ?? "";
}

/**
 * Extracts the ClusterConfiguration from a ConfigMap in etcd's protobuf encoding. The value is field 2 of the map entry, and follows the
 * entry's key. Source: k8s.io/api core/v1/generated.proto, and protobuf's length encoding.
 */
function storedValue(bytes: Buffer): string {
  const mark = Buffer.from(`${key}\x12`, "latin1");
  const at = bytes.indexOf(mark);
  if (at < 0) return "";
  const lengthStart = at + mark.length;
  const start = varintEnd(bytes, lengthStart);
  return start === undefined
    ? ""
    : bytes.subarray(start, start + varintNumber(bytes, lengthStart, start)).toString("utf8");
}
