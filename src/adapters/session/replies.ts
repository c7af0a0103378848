// Interprets the replies of a session.

import { type ProbeSections, splitSections } from "../../core/probe-output";
import type { UnreachableNode } from "../../nodes/observation";
import { textOf } from "../run-process";
import { outputTail, type ScriptRun, unreachableNode } from "../script-run";
import type { Reply } from "./shell-session";

export function sectionsOf(reply: Reply): ProbeSections {
  return splitSections(Buffer.from(reply.stdout).toString("latin1"), reply.boundary);
}

/** Returns the result of a step's script. */
export function stepRunOf(reply: Reply): ScriptRun {
  const text = Buffer.from(reply.stdout).toString("latin1");
  const exit = new RegExp(`\\n@${reply.boundary} exit (\\d+)\\r?\\n`).exec(text);
  const bytes = Buffer.from(reply.stdout);
  const end = text.lastIndexOf(`@${reply.boundary} done`);
  return {
    stdout: bytes.subarray(0, exit?.index ?? end),
    stderr: exit === null ? "" : bytes.toString("utf8", exit.index + exit[0].length, end),
    exitCode: exit === null ? undefined : Number(exit[1]),
    isTimedOut: false,
  };
}

/** Returns the result of a script that sudo did not start. */
export function refusedRun(message: string): ScriptRun {
  return { stdout: new Uint8Array(), stderr: message, exitCode: 1, isTimedOut: false, isSudoRefused: true };
}

/** Explains why the shell exited although the connection was intact. */
export function failedShell(node: string, reply: Reply): UnreachableNode {
  if (reply.isSudoRefused === true) return unreachableNode(node, "sudo", reply.stderr);
  // The output of a section may hold secrets.
  const printed = textOf(reply).split(`@${reply.boundary} `)[0] ?? "";
  const why = outputTail(reply.stderr || printed) || `exit code ${reply.exitCode ?? "unknown"}`;
  return unreachableNode(node, "connect", `connected to ${node}, but could not run the probe: ${why}`);
}
