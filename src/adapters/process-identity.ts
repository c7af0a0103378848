// Identifies a process uniquely. The PID alone is not enough: PIDs are reused, and each container has its own PID namespace.

import { readFileSync, readlinkSync } from "node:fs";

/** The identity of a process, recorded for later runs. A field is empty if the system does not provide it. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The machine ID, from /etc/machine-id. */
  readonly machine: string;
  /** The boot ID, which changes on every boot. */
  readonly boot: string;
  /** The PID namespace. */
  readonly namespace: string;
  /** The start time of the process, by the kernel's clock. */
  readonly started: string;
}

/** The initial PID namespace, outside any container. Source: linux include/linux/proc_ns.h, PROC_PID_INIT_INO. */
const initialNamespace = "pid:[4026531836]";

function readOrEmpty(read: () => string): string {
  try {
    return read().trim();
  } catch {
    return "";
  }
}

/** Returns the state and start time of a process, or undefined if they cannot be read. Source: proc_pid_stat(5), fields 3 and 22. */
function statusOf(pid: number): { readonly state: string; readonly started: string } | undefined {
  const text = readOrEmpty(() => readFileSync(`/proc/${pid}/stat`, "utf8"));
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const [state = ""] = fields;
  return text === "" ? undefined : { state, started: fields[19] ?? "" };
}

export function thisProcess(): ProcessIdentity {
  return {
    pid: process.pid,
    machine: readOrEmpty(() => readFileSync("/etc/machine-id", "utf8")),
    boot: readOrEmpty(() => readFileSync("/proc/sys/kernel/random/boot_id", "utf8")),
    namespace: readOrEmpty(() => readlinkSync("/proc/self/ns/pid")),
    started: statusOf(process.pid)?.started ?? "",
  };
}

/** Checks whether a process is still running. Returns "unknown" if it is not visible from here, or if only its PID is known. */
export function processLiveness(
  mark: ProcessIdentity,
  own: ProcessIdentity = thisProcess(),
): "runs" | "ended" | "unknown" {
  if (process.platform === "linux" && [mark.boot, mark.namespace, own.boot, own.namespace].includes(""))
    return "unknown";
  if (mark.boot !== own.boot) {
    const isOutside = mark.namespace === initialNamespace && own.namespace === initialNamespace;
    return isOutside && mark.machine !== "" && mark.machine === own.machine ? "ended" : "unknown";
  }
  if (mark.namespace !== own.namespace) return "unknown";
  if (!isPresent(mark.pid)) return "ended";
  const status = statusOf(mark.pid);
  if (status === undefined) return "runs";
  // A killed process stays a zombie until its parent reaps it, which may never happen in a container.
  if (/^[ZX]/.test(status.state)) return "ended";
  // Without both start times, the process cannot be told apart from a later one with the same PID.
  if (mark.started === "" || status.started === "") return "unknown";
  return status.started === mark.started ? "runs" : "ended";
}

function isPresent(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // EPERM means that the process is running as another user.
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
