// Reads the member list from a member's raft snapshot and write-ahead log, for an endpoint that returns no list. Searching the log is
// expensive, so the result is reused while the files are unchanged.

import { successfulSection } from "../../core/probe-output";
import { scaleLimit } from "../../core/probe-timeout";
import { renderTemplate } from "../../core/template";
import { etcdSectionName, etcdSectionTimeouts } from "../../etcd/probe-sections";
import type { UnreachableNode } from "../../nodes/observation";
import type { NodeShell, SectionsAnswer } from "../node-shell";

const name = etcdSectionName("members");

/** Returns a function that runs this search in place of the probe's member list section. */
export function loggedMembersReader(shell: Pick<NodeShell, "runSections">, dataDirectory: string) {
  let known: SectionsAnswer | undefined;
  return async (timeoutSeconds: number): Promise<Pick<SectionsAnswer, "sections"> | UnreachableNode> => {
    const script = (template: string) => ({
      text: renderTemplate(`etcd/probe/${template}`, { dataDirectory, section: name }),
      deadlineSeconds: scaleLimit(etcdSectionTimeouts.members, timeoutSeconds),
    });
    const earlier = known;
    const answer = await shell.runSections({
      sections: [{ name, ...script("logged-members"), knownFingerprint: earlier?.fingerprints.get(name) }],
      fingerprints: script("logged-fingerprint"),
      knownConnection: earlier?.connection,
      timeoutSeconds,
    });
    if ("kind" in answer) return answer;
    if (earlier !== undefined && answer.unchanged.has(name)) return earlier;
    known = successfulSection(answer.sections, name).kind === "ended" ? answer : undefined;
    return answer;
  };
}
