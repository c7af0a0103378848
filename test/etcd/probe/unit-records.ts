// Builds the probe's records for a unit, in the format of systemd 252, and for a process.

import { sectionLine } from "../../readers/probe-text";

export function unitRecords({
  id = "etcd.service",
  command = "/usr/local/bin/etcd",
  properties = [],
  texts = {},
}): string {
  const shown = [
    `ExecStart={ path=${command.split(" ")[0]} ; argv[]=${command} ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }`,
    `Id=${id}`,
    "LoadState=loaded",
    `FragmentPath=/etc/systemd/system/${id}`,
    "UnitFileState=enabled",
    ...properties,
  ];
  const files = Object.entries(texts).map(([path, text]) => sectionLine("file", path, text));
  return sectionLine("unit 0", shown.join("\n")) + files.join("");
}

export const environmentFile = (path: string, isOptional = false) =>
  `EnvironmentFiles=${path} (ignore_errors=${isOptional ? "yes" : "no"})`;

/** The process has the ID 12. */
export function processRecord(command: string, marks = "-,host-network"): string {
  return sectionLine(`process 12 ${marks}`, `${command.replaceAll(" ", "\0")}\0`, "", "/\n/usr/local/bin/etcd");
}
