// Interprets the replies of a session.

import { type ProbeSections, splitSections } from "../../core/probe-output";
import type { UnreachableNode } from "../../nodes/observation";
import { textOf } from "../run-process";
import { isSudoRefused, outputTail, type ScriptRun, sudoMessage, unreachableNode } from "../script-run";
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

/** Explains why the shell exited although the connection was intact. */
export function failedShell(node: string, reply: Reply): UnreachableNode {
  if (isSudoRefused(reply)) return unreachableNode(node, "sudo", sudoMessage(node, reply));
  // The output of a section may hold secrets.
  const printed = textOf(reply).split(`@${reply.boundary} `)[0] ?? "";
  const why = outputTail(reply.stderr || printed) || `exit code ${reply.exitCode ?? "unknown"}`;
  return unreachableNode(node, "connect", `connected to ${node}, but could not run the probe: ${why}`);
}
