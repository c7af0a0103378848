// Checks whether a member was fully observed. A section of the probe's output that timed out or was truncated may hide a problem. A
// partly observed voter is therefore not counted toward the quorum for destructive steps.

import type { AssessedMember } from "../../assessment";
import type { EtcdObservation, OptionalAnswer } from "../../observation";
import type { EtcdProbeSection } from "../../probe-sections";

/**
 * Probe sections whose fields have no "unknown" value. To find out whether the probe failed to read one of these sections, check the
 * observation's `unseen` list.
 */
const statelessSections = {
  tool: "its tools",
  certificates: "its certificates",
  snapshots: "its snapshots",
  log: "its log",
} as const;

/** Checks whether a probe section timed out or was truncated. If so, its content is unknown, which is not the same as empty. */
export function isUnseen({ unseen = [] }: EtcdObservation, section: EtcdProbeSection): boolean {
  return unseen.includes(section);
}

/** Returns a message for each part of a voter's health check that could not be observed, with the reason. */
export function unobservedParts(etcd: EtcdObservation): readonly string[] {
  const { data, service, definition, alarms, read, keyCount, hash } = etcd;
  const states = [
    ["data", "its data directory", data.state, data.detail],
    ["service", "its service", service.state, service.detail],
    ["definition", "its service definition", definition.state, ""],
  ] as const;
  const calls: readonly (readonly [string, OptionalAnswer<unknown>])[] = [
    ["its alarms", alarms],
    ["a linearizable read", read],
    ["its key count", keyCount],
    ["its hash", hash],
  ];
  return [
    ...states
      .filter(([section, , state]) => state === "unknown" || isUnseen(etcd, section))
      .map(([, part, , why]) => describe(part, why)),
    // A request rejected because of corruption still counts as a response.
    ...calls.flatMap(([part, answer]) =>
      answer.kind !== "failed" || answer.failure === "corrupt" ? [] : [describe(part, answer.message)],
    ),
    ...(Object.keys(statelessSections) as (keyof typeof statelessSections)[])
      .filter((section) => isUnseen(etcd, section))
      .map((section) => describe(statelessSections[section], "")),
  ];
}

function describe(part: string, why: string): string {
  return `could not check ${part}${why === "" ? "" : ` (${why})`}`;
}

/**
 * Checks whether a member is known to be down. Returns false for a partly observed voter, and for a running member whose address reaches
 * another member. These members count neither toward the quorum nor as failed members.
 */
export function isDown(member: AssessedMember, etcd: EtcdObservation | undefined): boolean {
  if (member.state === "misrouted") return etcd?.service.hasProcess !== true;
  return member.state !== "voting" && member.state !== "half-seen";
}
