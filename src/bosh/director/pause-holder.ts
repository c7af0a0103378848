// Checks whether the run that paused the resurrector may still be running. A process on another machine cannot be checked, so it is
// always assumed to be running, and its pause is kept.

import { hostname } from "node:os";
import type { PauseHolder } from "../director-access";

// A pause older than this counts as abandoned, because another process may have reused the process id by then.
// The limit is well above the longest repair, which takes 13 hours (500 VMs rebooted one at a time).
const heldMsMax = 24 * 3_600_000;

export const thisHolder: Omit<PauseHolder, "sinceMs"> = {
  host: hostname().replace(/\s/g, "-") || "-",
  pid: process.pid,
};

export function isHolderAlive({ host, pid, sinceMs }: PauseHolder, nowMs = Date.now()): boolean {
  if (host !== thisHolder.host) return true;
  if (nowMs - sinceMs > heldMsMax) return false;
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // EPERM means that the process is running as another user.
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
