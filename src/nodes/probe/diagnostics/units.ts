// Parses the state and error logs of systemd units and monit jobs.

import { knownFields } from "../../../core/known-fields";
import { decodeText, recordsOf, valuesOf } from "../../../core/probe-output";
import type { NodeDiagnostics } from "../../diagnostics";
import { currentRestarts, parseTimestamp } from "../../managers/systemd";

type Line = NonNullable<NodeDiagnostics["units"]>[number]["lines"][number];

export function parseUnits(stdout: string): NonNullable<NodeDiagnostics["units"]> {
  const records = recordsOf(stdout);
  const units = valuesOf(records, "unit").map(([name = "", shown, log]) => {
    const properties = new Map(
      decodeText(shown)
        .split("\n")
        .map((line) => [line.slice(0, line.indexOf("=")), line.slice(line.indexOf("=") + 1).trim()]),
    );
    const read = (key: string) => properties.get(key) ?? "";
    const upSeconds = Number(read("Uptime")) - Number(read("ActiveEnterTimestampMonotonic")) / 1e6;
    const [required, ...files] = read("MissingRequirement").split(" ");
    return {
      name,
      ...(read("ActiveState") === "active" && Number.isFinite(upSeconds) ? { upSeconds: Math.round(upSeconds) } : {}),
      state: `${read("ActiveState")} (${read("SubState")})`,
      restarts: currentRestarts(read("ActiveState"), read("NRestarts")) ?? 0,
      isMasked: read("UnitFileState").startsWith("masked") || read("LoadState") === "masked",
      ...knownFields({
        isDisabled: read("UnitFileState") === "disabled" || undefined,
        missingRequirement: required ? { unit: required, files } : undefined,
        program: /path=(\/\S+)/.exec(read("ExecStart"))?.[1],
        programMode: read("ProgramMode") || undefined,
        startedAtSeconds: parseTimestamp(read("ExecMainStartTimestamp")),
        exitStatus: Number(read("ExecMainStatus")) || undefined,
      }),
      lines: journalLines(decodeText(log)),
    };
  });
  const jobs = valuesOf(records, "job").map(([name = "", at, log]) => ({
    name,
    state: "logged",
    restarts: 0,
    isMasked: false,
    lines: decodeText(log)
      .split("\n")
      .filter((text) => text !== "")
      .map((text) => ({ atSeconds: Number(at), text })),
  }));
  return [...units, ...jobs];
}

/** Parses the lines of `journalctl -o short-unix`: time, host, process, message. */
export function journalLines(text: string): Line[] {
  return text.split("\n").flatMap((line) => {
    const match = /^(\d+)\.\d+ \S+ ([^:]+): (.*)$/.exec(line);
    // The kubelet logs the output of pod probes. Remove it, because the pod's author controls that text.
    const message = match?.[3]?.replace(/\boutput="(?:[^"\\]|\\.)*"?/g, "output=...");
    if (message === undefined) return [];
    // Until it has executed the program, systemd's child process logs under the program's name in parentheses.
    const isFromSystemd = /^(systemd\[|\()/.test(match?.[2] ?? "");
    return [{ atSeconds: Number(match?.[1]), text: message, ...(isFromSystemd && { isFromSystemd }) }];
  });
}
