// Runs the real `bosh` CLI from PATH, in terminal mode.

import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Context } from "mocha";
import { skip } from "../../skip";

/** A director and its credentials. */
export interface CliTarget {
  readonly environment: string;
  readonly caCertificate: string;
  readonly client: string;
  readonly secret: string;
}

/** A command's exit code, and its stdout and stderr interleaved. */
export interface CliEnd {
  readonly code: number | null;
  readonly printed: string;
}

/** The CLI with a temporary home directory. */
export interface BoshCli {
  /** Runs a shell script with the CLI's environment variables set. */
  readonly shell: (text: string) => Promise<CliEnd>;
  /** Removes the home directory. */
  readonly remove: () => void;
}

/** Skips the hook's tests and prints the reason if the CLI is not installed. */
export function boshCliOrSkip(context: Context): void {
  if (spawnSync("bosh", ["--version"]).status === 0) return;
  skip(context, "no bosh CLI in PATH");
}

/** Points the CLI at a director. */
export function boshCli(target: CliTarget): BoshCli {
  const home = mkdtempSync(join(tmpdir(), "quorate-bosh-"));
  const caFile = join(home, "ca.pem");
  writeFileSync(caFile, target.caCertificate);
  const shell = (text: string): Promise<CliEnd> => {
    const child = spawn("bash", ["-c", text], {
      env: {
        PATH: process.env.PATH,
        HOME: home,
        BOSH_ENVIRONMENT: target.environment,
        BOSH_CLIENT: target.client,
        BOSH_CLIENT_SECRET: target.secret,
        BOSH_CA_CERT: caFile,
        BOSH_TTY: "true",
      },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let printed = "";
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (part) => (printed += part));
    return new Promise((resolve) => child.once("close", (code) => resolve({ code, printed })));
  };
  return { shell, remove: () => rmSync(home, { recursive: true, force: true }) };
}
