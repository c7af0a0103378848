// The operator's account on this machine. In a container, the user ID often has no entry in the password file.

import { homedir, userInfo } from "node:os";

export function findAccount(): { readonly username: string; readonly homedir: string } | undefined {
  try {
    return userInfo();
  } catch {
    return undefined;
  }
}

export function userName(): string {
  return findAccount()?.username ?? `uid ${process.getuid?.() ?? "unknown"}`;
}

/** The directory that OpenSSH uses for `~`. It ignores HOME. */
export function sshHome(): string {
  return findAccount()?.homedir ?? homedir();
}
