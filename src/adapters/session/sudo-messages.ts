// Explains what sudo refused, with the fix.
// Source: sudo plugins/sudoers/{logging,sudoers}.c, and sudo-rs src/common/error.rs and src/pam/error.rs.

import { sudoPasswordVariable } from "../operator";
import { outputTail } from "../script-run";

const sudoersFile = "`visudo -f /etc/sudoers.d/quorate`";
const storeCommand = "`quorate config set --secret quorate:sudoPassword`";

/** The login for which sudo was called. */
interface Login {
  readonly node: string;
  readonly user: string;
}

export function needsPassword(stderr: string): boolean {
  return /a password is required|interactive authentication is required|interaction is required/i.test(stderr);
}

/** Checks whether sudoers has no rule for the command. sudo reports that only after it has accepted the password. */
export function isNotAllowed(stderr: string): boolean {
  return /not in (the )?sudoers|is not allowed to (run sudo|execute)|may not run sudo|I'm afraid I can't do that/i.test(
    stderr,
  );
}

/** Explains why sudo did not start a script. */
export function sudoRefusal({ node, user }: Login, stderr: string): string {
  const addRule = `add \`${user} ALL=(root) NOPASSWD: /usr/bin/timeout\` with ${sudoersFile}`;
  if (needsPassword(stderr))
    return `sudo on ${node} needs a password for ${user}; run quorate on a terminal, set ${sudoPasswordVariable}, run ${storeCommand} if you have a stack, or ${addRule}`;
  if (/must have a tty/.test(stderr))
    return `sudo on ${node} requires a terminal (requiretty); add \`Defaults:${user} !requiretty\` with ${sudoersFile}`;
  if (isNotAllowed(stderr)) return `sudo on ${node} does not allow ${user} to run timeout as root; ${addRule}`;
  // This message comes from the shell.
  if (/sudo: (command )?not found/.test(stderr))
    return `sudo is not installed on ${node}; install it, or log in as root`;
  return `sudo failed on ${node}: ${outputTail(stderr) || "no message"}; check that \`sudo timeout 5 id\` works there for ${user}`;
}

export function passwordRejection({ node, user }: Login, isDeclared: boolean): string {
  const fix = isDeclared
    ? `correct the declared sudoPassword (${storeCommand})`
    : `enter the right password, or correct ${sudoPasswordVariable}`;
  return `sudo on ${node} rejected the password of ${user}, and this run will not try it again; ${fix}; if it is right, check whether the account is locked, has expired or needs a second factor`;
}
