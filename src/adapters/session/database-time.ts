// Gives a probe section the time that it asks for before it reads a large database (templates/etcd/parts/database-time.hbs).
// Only the node knows whether the section has to read one, so no other run of the section gets a longer timeout.

import { finishedSection } from "../../core/probe-output";
import { secondsToRead } from "../../etcd/database-size";
import type { NodeShell, SectionsRequest } from "../node-shell";

/** Runs the sections. Repeats each section that asks for more time. */
export async function withDatabaseTime(
  request: SectionsRequest,
  run: NodeShell["runSections"],
): ReturnType<NodeShell["runSections"]> {
  const first = await run(request);
  if ("kind" in first) return first;
  const { timeoutSeconds, withhold } = request;
  const sections = request.sections.flatMap((script) => {
    const output = finishedSection(first.sections, script.name);
    if (output.kind !== "lost" || output.databaseBytes === undefined) return [];
    const seconds = secondsToRead(output.databaseBytes, timeoutSeconds);
    const environment = { ...script.environment, QUORATE_DATABASE_SECONDS: String(seconds) };
    return [{ ...script, deadlineSeconds: script.deadlineSeconds + seconds, environment }];
  });
  if (sections.length === 0) return first;
  const second = await run({ sections, timeoutSeconds, withhold, isFollowUp: true });
  if ("kind" in second) return second;
  // The node may have rebooted in between. The sections then stay timed out.
  if (second.connection !== first.connection) return first;
  return { ...first, sections: new Map([...first.sections, ...second.sections]) };
}
