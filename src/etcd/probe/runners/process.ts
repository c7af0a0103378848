// Parses what templates/etcd/parts/report-process.hbs prints about a running etcd.

import { posix } from "node:path";
import { decodeText, type ProbeRecord, valuesOf } from "../../../core/probe-output";
import { mountOf } from "../../container-launch";
import type { EtcdLaunch } from "../../launch";

export type EtcdProcess = Readonly<ReturnType<typeof readProcesses>[number]>;

/** Leaves out a process that exited while it was read. */
export function readProcesses(records: readonly ProbeRecord[]) {
  const textOf = (key: string, pid: string) => {
    const found = valuesOf(records, key).find(([id]) => id === pid);
    return found && decodeText(found[1]);
  };
  const processes = valuesOf(records, "process").map(([pid = "", marks = "", command, variables, links]) => {
    const [program, ...args] = decodeText(command).split("\0").slice(0, -1);
    const [workingDirectory, binary] = decodeText(links).replaceAll(" (deleted)", "").split("\n");
    const assignments = decodeText(variables)
      .split("\n")
      .map((line) => line.split("="));
    return {
      pid,
      isAlive: program !== undefined && binary !== undefined,
      isContained: marks.includes("contained"),
      isOnHostNetwork: marks.includes("host-network"),
      args,
      environment: new Map(assignments.map(([name = "", ...value]) => [name, { value: value.join("=") }])),
      workingDirectory,
      binary,
      user: textOf("user", pid),
      cgroup: textOf("cgroup", pid) ?? "",
      configuration: textOf("configuration", pid),
      /** Set if the process writes to a database that is not the declared one. */
      otherDatabase: textOf("other-database", pid),
      onHost: (path: string) => byMountTables(textOf("mounts", pid), textOf("mounts", "self"), path),
    };
  });
  return processes.filter(({ isAlive }) => isAlive);
}

/** `configured` maps paths first, because the mount table has them with their symlinks resolved. */
export function processLaunch(process: EtcdProcess, configured: EtcdLaunch | undefined): EtcdLaunch {
  const { args, environment, workingDirectory, isContained } = process;
  return {
    args,
    environment,
    workingDirectory,
    program: isContained ? undefined : process.binary,
    files: configured?.files ?? [],
    onHost: (path) => configured?.onHost(path) ?? (isContained ? process.onHost(path) : path),
    textOf: (path) => process.configuration ?? configured?.textOf(path),
  };
}

/** Finds the host's mount of the same directory of the same device. Source: proc_pid_mountinfo(5). */
function byMountTables(own: string | undefined, host: string | undefined, path: string): string | undefined {
  const mount = mountOf(parseMounts(own), path);
  if (mount === undefined || mount.target === "/") return undefined;
  const onDevice = posix.join(mount.root, posix.relative(mount.target, path));
  const roots = parseMounts(host)
    .filter(({ device }) => device === mount.device)
    .map(({ root, target }) => ({ target: root, source: target }))
    .reverse();
  const found = mountOf(roots, onDevice);
  return found && posix.resolve(found.source, posix.relative(found.target, onDevice));
}

function parseMounts(table = "") {
  const pathOf = (field: string) =>
    field.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)));
  return [...table.matchAll(/^(\d+:\d+) (\/\S*) (\/\S*)$/gm)].map(([, device, root = "", target = ""]) => ({
    device,
    root: pathOf(root),
    target: pathOf(target),
  }));
}
