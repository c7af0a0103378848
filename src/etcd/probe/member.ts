// Builds a declared member's observation from its node's probe output. Each section of the output is parsed once. The runner (monit,
// systemd or static pod) determines how to read the service state and the definition (the job, unit or manifest that starts etcd).

import { withoutKeys } from "../../core/key-text";
import { knownFields } from "../../core/known-fields";
import { ParseCache } from "../../core/parse-cache";
import { finishedSection, type ProbeSections, recordsOf, valuesOf } from "../../core/probe-output";
import type { EtcdDeclaration } from "../declaration";
import type { EtcdDefinition, EtcdObservation, EtcdService } from "../observation";
import { type EtcdProbeSection, etcdProbeSections, etcdSectionName } from "../probe-sections";
import { resolveMember } from "../settings";
import * as answers from "./answers";
import { parseCertificates } from "./certificates";
import { parseMemberData } from "./data";
import { parseLoggedMembers } from "./logged-members";
import { withReplacedFiles } from "./lost-files";
import { runnerReaderOf } from "./runners";
import type { MemberProbe, NodeWithoutEtcd } from "./runners/runner-reader";
import { readMemberSettings } from "./runners/settings";
import { parseSnapshots } from "./snapshots";
import { type ToolOutput, whyUnknown } from "./tool-output";
import { readWriters } from "./writers";

/** The output of each section. An entry is missing if the section's output did not arrive. */
export type MemberSections = Readonly<Partial<Record<EtcdProbeSection, ToolOutput | undefined>>>;

/** Parses the observation of a node's member. Returns undefined if the node has no declared member. */
export function parseEtcdMember(
  { etcd }: { readonly etcd?: EtcdDeclaration | undefined },
  node: NodeWithoutEtcd,
  printed: ProbeSections,
  cache = new ParseCache(),
): EtcdObservation | undefined {
  const settings = etcd === undefined ? undefined : resolveMember(etcd, node.node);
  if (etcd === undefined || settings === undefined) return undefined;
  const sections: MemberSections = Object.fromEntries(
    etcdProbeSections.map((section) => [section, toolOutput(printed, section)]),
  );
  // A timeout of the log section is ignored, because a slow log does not make a member unhealthy. If the log section is missing
  // entirely, the probe's output was cut off, so the section is listed in `unseen`.
  const unseen = etcdProbeSections.filter((section) => {
    const output = sections[section];
    if (output === undefined) return true;
    if (output.timedOut) return section !== "log";
    // A failed scan yields an empty list of certificates, which must not read as "no faults".
    return section === "certificates" && output.exitCode !== 0;
  });
  const timedOut = unseen.filter((section) => sections[section]?.timedOut);
  const stdoutOnSuccess = (output: ToolOutput | undefined) => (output?.exitCode === 0 ? output.stdout : undefined);
  const service = stdoutOnSuccess(sections.service) ?? "";
  const definitionOutput = stdoutOnSuccess(sections.definition);
  const records = definitionOutput === undefined ? undefined : recordsOf(definitionOutput);
  const probe: MemberProbe = { settings, node, service, hasProcess: hasProcess(service), definition: records };
  const reader = runnerReaderOf(settings.runner);
  const definition = reader.readDefinition(probe);
  const effective = readMemberSettings(probe, reader);
  const parsed = parseMemberSections(sections, cache);
  return {
    ...parsed,
    data: withReplacedFiles(parsed.data, effective.running, probe, reader),
    service: {
      ...readService(probe, definition, sections.service),
      ...knownFields({ quotaBytes: effective.running?.quotaBytes }),
    },
    definition,
    settings: effective,
    writers: readWriters(etcd, node, service),
    ...(unseen.length === 0 ? {} : { unseen }),
    ...(timedOut.length === 0 ? {} : { timedOut }),
  };
}

/** Parses the sections that are the same for every runner. Never throws: missing or invalid output becomes a failure or unknown. */
export function parseMemberSections(
  sections: MemberSections,
  cache = new ParseCache(),
): Omit<EtcdObservation, "service" | "definition" | "writers" | "unseen" | "timedOut"> {
  const { status, members, alarms, read, keys, hash } = sections;
  const shared = answers.findSharedAddress([status, members, alarms, read, keys, hash]);
  return {
    tools: answers.parseToolVersions(sections.tool),
    status: shared ?? answers.parseEndpointStatus(status),
    members: shared ?? answers.parseMemberList(members),
    ...parseLoggedMembers(members),
    alarms: shared ?? answers.parseAlarmList(alarms),
    read: shared ?? answers.parseLinearizableRead(read),
    keyCount: shared ?? answers.parseKeyCount(keys),
    ...knownFields({ kubeSystem: answers.parseKubeSystem(keys) }),
    hash: shared ?? answers.parseHash(hash),
    data: parseMemberData(sections.data),
    certificates: cache.get(parseCertificates, JSON.stringify(sections.certificates ?? null), () =>
      parseCertificates(sections.certificates),
    ),
    snapshots: parseSnapshots(sections.snapshots),
    logTail: parseLogTail(sections.log).map(withoutKeys),
  };
}

/** Returns the last warnings and errors from etcd's log, limited in number and length. */
function parseLogTail(output: ToolOutput | undefined): string[] {
  const lines = (output?.stdout ?? "").split("\n").filter((line) => line.trim() !== "");
  return lines.slice(-40).map((line) => line.slice(0, 400));
}

function toolOutput(printed: ProbeSections, section: EtcdProbeSection): ToolOutput | undefined {
  const cut = finishedSection(printed, etcdSectionName(section));
  if (cut.kind === "lost") {
    return cut.isTimedOut === true ? { stdout: "", stderr: "", exitCode: undefined, timedOut: true } : undefined;
  }
  const text = (bytes: string) => Buffer.from(bytes, "latin1").toString("utf8");
  return { stdout: text(cut.stdout), stderr: text(cut.stderr), exitCode: cut.exitCode, timedOut: false };
}

/** Checks whether an etcd process is running. Returns undefined if the node has no tool that can find the process. */
function hasProcess(service: string): boolean | undefined {
  const [[pid] = []] = valuesOf(recordsOf(service), "pid");
  return pid === undefined ? false : /^[0-9]+$/.test(pid) || undefined;
}

function readService(probe: MemberProbe, definition: EtcdDefinition, output: ToolOutput | undefined): EtcdService {
  if (output?.exitCode !== 0)
    return { state: "unknown", isPaused: false, hasProcess: false, detail: whyUnknown(output) };
  const reader = runnerReaderOf(probe.settings.runner);
  const { state, isPaused, isDisabled, atBoot, detail, restarts, isRestarting } = reader.readService(probe, definition);
  const [[age = ""] = []] = valuesOf(recordsOf(probe.service), "age");
  return {
    state,
    isPaused,
    ...(isDisabled === true ? { isDisabled } : {}),
    ...knownFields({ atBoot }),
    // If the process could not be checked, assume that it is running.
    hasProcess: probe.hasProcess !== false,
    detail: detail.replace(/[\r\n]+/g, " ").trim(),
    ...knownFields({
      restarts,
      isRestarting,
      processAgeSeconds: /^[0-9]{1,12}$/.test(age) ? Number(age) : undefined,
    }),
  };
}
