// Parses the network diagnostics: listening ports, the node's addresses, firewall rules and name resolution.

import { decodeText, recordsOf, valuesOf } from "../../../core/probe-output";
import type { NodeDiagnostics } from "../../diagnostics";

type Network = NonNullable<NodeDiagnostics["network"]>;

export function parseNetwork(stdout: string): Network {
  const records = recordsOf(stdout);
  const linesOf = (key: string) =>
    decodeText(valuesOf(records, key)[0]?.[0] ?? "")
      .split("\n")
      .map((line) => line.trim())
      .filter((line) => line !== "");
  return {
    ...(valuesOf(records, "listeners").length === 0 ? {} : { listeners: linesOf("listeners").flatMap(parseListener) }),
    addresses: [...new Set(linesOf("addresses"))],
    ...(valuesOf(records, "loopback-down").length > 0 && { isLoopbackDown: true }),
    rules: linesOf("rules"),
    defaultRules: linesOf("defaults"),
    names: valuesOf(records, "name").map(([name = "", addresses]) => ({
      name,
      addresses: decodeText(addresses)
        .split(",")
        .filter((address) => address !== ""),
    })),
  };
}

/** Parses a line from iproute2's ss: `LISTEN 0 4096 127.0.0.1:10259 0.0.0.0:* users:(("kube-scheduler",pid=612,fd=3))`. */
function parseListener(line: string): NonNullable<Network["listeners"]> {
  const [, port = ""] = /^\S+ +\d+ +\d+ +\S+:(\d+) /.exec(line) ?? [];
  const [, process = "", pid = "0"] = /users:\(\("([^"]*)",pid=(\d+)/.exec(line) ?? [];
  if (port === "") return [];
  return [{ port: Number(port), process, pid: Number(pid) }];
}
