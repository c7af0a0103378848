// Classifies OpenSSH connection errors by the stage that failed. Source: openssh sshconnect.c, sshconnect2.c, ssh.c, kex.c.

import type { UnreachableLevel } from "../../core/errors";

// The first match wins, so specific patterns come before general ones. With a jump host, two ssh processes write to stderr: the
// inner process prints the cause, and then the outer process prints "Connection closed".
const patterns: readonly (readonly [UnreachableLevel, RegExp])[] = [
  [
    "host-key",
    /host key verification failed|remote host identification has changed|no .* host key is known for|no matching host key type/i,
  ],
  [
    "dns",
    /could not resolve hostname|name or service not known|temporary failure in name resolution|no address associated/i,
  ],
  [
    "auth",
    /permission denied|too many authentication failures|no supported authentication methods|bad configuration option|can't open user config file|no such identity|load key .* (bad permissions|invalid format)|unprotected private key file/i,
  ],
  ["timeout", /timed out|timeout, server .* not responding/i],
  ["connect", /./],
];

/** Returns the stage at which ssh failed and the matching line of its standard error. */
export function classifySshError(stderr: string): { readonly level: UnreachableLevel; readonly words: string } {
  const lines = stderr
    .split(/\r?\n/)
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("@"))
    // ssh logs in by itself if it cannot use the shared connection, so these lines never have the cause.
    .filter((line) => !/^(mux_client_request_session: session request failed|Control socket connect)/.test(line));
  // ssh exits before it connects, so this says nothing about the node.
  const noAccount = lines.find((line) => /^No user exists for uid \d+/.test(line));
  if (noAccount !== undefined)
    return { level: "auth", words: `${noAccount} (ssh needs a line for your user ID in this machine's /etc/passwd)` };
  for (const [level, pattern] of patterns) {
    const words = lines.find((line) => pattern.test(line));
    if (words !== undefined) return { level, words: words.slice(0, 300) };
  }
  return { level: "connect", words: "ssh exited without an error message" };
}
