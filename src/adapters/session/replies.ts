// Interprets the replies of a session.

import { hasTimedOut, type ProbeSections, splitSections } from "../../core/probe-output";
import type { UnreachableNode } from "../../nodes/observation";
import type { SectionsAnswer, SectionsRequest } from "../node-shell";
import { textOf } from "../run-process";
import { isSudoRefused, outputTail, type ScriptRun, sudoMessage, unreachableNode } from "../script-run";
import type { Reply } from "./shell-session";

/** The name under which the fingerprint script runs. */
export const fingerprintsName = "fingerprints";

/** Returns the answer to a request for sections. A section counts as unchanged only if the reply itself shows its known fingerprint. */
export function sectionsOf(reply: Reply, requested: SectionsRequest["sections"]): Omit<SectionsAnswer, "connection"> {
  const sections = new Map(splitSections(Buffer.from(reply.stdout).toString("latin1"), reply.boundary));
  const fingerprints = fingerprintsOf(sections);
  sections.delete(fingerprintsName);
  const unchanged = requested
    .filter(({ name }) => !sections.has(name) && fingerprints.has(name))
    .filter(({ name, knownFingerprint }) => fingerprints.get(name) === knownFingerprint);
  return { sections, fingerprints, unchanged: new Set(unchanged.map(({ name }) => name)) };
}

function fingerprintsOf(sections: ProbeSections): ReadonlyMap<string, string> {
  const section = sections.get(fingerprintsName);
  if (section?.kind !== "ended" || section.exitCode !== 0 || section.stderr !== "" || hasTimedOut(section))
    return new Map();
  const lines = section.stdout.matchAll(/^(\S+) ([ -~]*)$/gm);
  return new Map([...lines].map(([, name = "", value = ""]) => [name, value]));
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
