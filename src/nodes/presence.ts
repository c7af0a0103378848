// Whether a machine is there. Silence never proves that it is gone, but any answer proves that it is not, also a refused connection.

import { z } from "zod";

/** From the strongest sign of life to none. */
const presences = ["etcd", "up", "silent", "absent"] as const;

export const presenceSchema = z
  .enum(presences)
  .describe(
    "etcd: its peer or client port accepts connections. up: the machine answers otherwise. silent: it is off, cut off or behind a firewall. absent: its address is on this node's link, and no machine claims it.",
  );

export type Presence = z.infer<typeof presenceSchema>;

export function strongestPresence(found: readonly (Presence | undefined)[]): Presence | undefined {
  return presences.find((presence) => found.includes(presence));
}

/** Returns what a failed login shows, or undefined if it shows nothing, as when a proxy fails. The messages are OpenSSH's. */
export function presenceOverSsh(failure: {
  readonly level: string;
  readonly message: string;
  readonly isSlow?: boolean | undefined;
}): Presence | undefined {
  const { level, message, isSlow } = failure;
  if (isSlow === true || ["host-key", "auth", "sudo"].includes(level)) return "up";
  // guard: refused-connection-shows-life
  if (/Connection (refused|reset)|Connection closed by (?!UNKNOWN)\S+ port/.test(message)) return "up";
  const isSilent = level !== "connect" || /No route to host|Host is down|Network is unreachable/.test(message);
  return isSilent ? "silent" : undefined;
}
