// Runs one operation with the Pulumi CLI, and reads its event log. The arguments are those of Pulumi's Automation API. The API itself is
// not used, because it selects the stack: the operator's next `up` without --stack would then go to another cluster.

import { execFileSync } from "node:child_process";
import { constants, openSync } from "node:fs";
import { Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { EngineEvent } from "@pulumi/pulumi/automation";
import { privateDirectory } from "../../adapters/private-directory";
import type { RunOptions } from "../stack-engine";
import type { CliEnd, CliOptions, PulumiCli } from "./pulumi-cli";

export interface Operation extends CliOptions, Pick<RunOptions, "kind" | "previewOf"> {
  readonly flags: readonly string[];
}

const updates = {
  up: ["up", "--yes", "--skip-preview"],
  refresh: ["refresh", "--skip-preview", "--yes"],
  destroy: ["destroy", "--yes", "--skip-preview"],
} as const;

const previews = {
  up: ["preview"],
  refresh: ["refresh", "--preview-only"],
  destroy: ["destroy", "--preview-only"],
} as const;

/** The line that this process writes to the event log after the CLI has exited. */
const endOfLog = "end";

/** Returns how the CLI exited. The CLI masks the secrets in its events. */
export async function automate(
  cli: PulumiCli,
  operation: Operation,
  onEvent: (event: EngineEvent) => void,
): Promise<CliEnd> {
  const { kind, previewOf = "up", flags } = operation;
  const command = kind === "preview" ? previews[previewOf] : updates[kind];
  // The CLI has --event-log only with this variable.
  const env = { ...(await cli.secretsEnvironment()), ...operation.env, PULUMI_DEBUG_COMMANDS: "true" };
  const directory = privateDirectory();
  try {
    const logPath = join(directory.path, "events");
    const log = openPipe(logPath);
    const reading = readEvents(log, onEvent);
    const args = [...command, "--exec-kind", "auto.local", "--event-log", logPath, "--stack", cli.name, ...flags];
    const end = await cli.start(args, { ...operation, env }).finally(() => {
      log.write(`\n${endOfLog}\n`);
      return reading.finally(() => log.destroy());
    });
    // A killed CLI may leave half a line.
    const failure = await reading;
    if (failure !== undefined && end.code === 0) throw failure;
    return end;
  } finally {
    directory.remove();
  }
}

/** Creates a named pipe. A file would put debug messages, and credentials that no provider has marked as secret, on the disk. */
function openPipe(path: string): Socket {
  execFileSync("/bin/sh", ["-c", 'command -p mkfifo -m 600 "$1"', "sh", path]);
  // With both ends open, the call does not wait for the CLI, and the pipe stays open if the CLI never writes.
  return new Socket({ fd: openSync(path, constants.O_RDWR | constants.O_NONBLOCK) });
}

/** Returns the first error, if any. Reading continues after it, because a full pipe would block the CLI in the middle of an update. */
async function readEvents(log: Socket, onEvent: (event: EngineEvent) => void): Promise<unknown> {
  let failure: unknown;
  for await (const line of createInterface({ input: log })) {
    if (line === endOfLog) break;
    try {
      if (line !== "") onEvent(JSON.parse(line));
    } catch (error) {
      // The parser's message quotes the line, which may contain a credential.
      failure ??= error instanceof SyntaxError ? new Error("the Pulumi CLI's event log has an invalid line") : error;
    }
  }
  return failure;
}
