// The codes for a node that is neither healthy nor broken.

import type { Finding } from "./finding";

/** Checks whether a blocker or finding code reports a timeout. */
export function isTimeoutCode(code: string | undefined): boolean {
  return code === "observation-timeout" || code === "etcd-timeout";
}

/** The code for a node whose components have only just started, and have not shown yet that they work. */
export const pendingCode = "observation-pending";

/** The code for a BOSH director whose resurrection settings could not all be read. */
export const resurrectionUnknownCode = "resurrection-unknown";

/** Checks whether a code reports something that timed out, or is not verified. */
export function isInconclusiveCode(code: string | undefined): boolean {
  return isTimeoutCode(code) || code === pendingCode || code === resurrectionUnknownCode;
}

/** Checks whether a finding counts as a fault. A timeout counts only if it explains why something is not running. */
export function isFault({ severity, code, explains = [] }: Pick<Finding, "severity" | "code" | "explains">): boolean {
  return severity === "fault" && (!isInconclusiveCode(code) || explains.length > 0);
}
