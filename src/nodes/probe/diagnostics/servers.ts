// Parses the flags of servers that run as monit jobs instead of static pods.

import { decodeText, recordsOf, valuesOf } from "../../../core/probe-output";
import type { NodeDiagnostics } from "../../diagnostics";

export function parseServers(stdout: string): NonNullable<NodeDiagnostics["servers"]> {
  return valuesOf(recordsOf(stdout), "server").map(([name = "", path = "", settings]) => ({
    name,
    path,
    flags: decodeText(settings).split("\n").map(unquote),
  }));
}

function unquote(flag: string): string {
  return flag.replace(/^([^=]*=)(["'])(.*)\2$/, "$1$3");
}
