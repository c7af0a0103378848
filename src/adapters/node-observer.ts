// Assembles the observations of one node. An observer lives as long as the access to its node.

import { setImmediate as nextTurn } from "node:timers/promises";
import { peerUrlsToCheck } from "../control-plane/checked-addresses";
import { type ControlPlaneDeclaration, probeTimeoutOf } from "../control-plane/declaration";
import type { ObserveOptions } from "../control-plane/node-access";
import { apiSection, parseApiSection } from "../control-plane/probe/api-checks";
import { parseSections } from "../control-plane/probe/probe";
import { probeSections } from "../control-plane/probe/script";
import {
  type CheckedApi,
  type ExtraSections,
  requestFor,
  type SectionName,
  skipsLog,
  withReadings,
} from "../control-plane/sections";
import { ParseCache } from "../core/parse-cache";
import type { ProbeSections } from "../core/probe-output";
import { answered } from "../etcd/observation";
import { loggedMembersScripts } from "../etcd/probe/script";
import { etcdSectionName, loggedMembersSection } from "../etcd/probe-sections";
import type { ApiCheckRequest } from "../nodes/api/checks";
import { type NodeObservation, type ObservedNode, unknown, valueIn } from "../nodes/observation";
import { openMemberQueries, withAnswers } from "./etcd-client";
import type { EtcdVotes } from "./etcd-client/queries";
import type { StoppedMembers } from "./etcd-client/stopped-members";
import { searchFiles } from "./file-search";
import type { NodeShell } from "./node-shell";
import { PresenceCheck } from "./presence";
import { SectionReader } from "./section-reader";

export interface NodeObserver {
  /** Node failures are returned, not thrown. */
  observe(options?: ObserveOptions): Promise<NodeObservation>;
  /** Returns the status and member list of the node's etcd cheaply. Undefined if the node has no member, or must be queried with etcdctl. */
  votes(): Promise<EtcdVotes | undefined>;
  /** Returns an observation in which only the named sections are known. Undefined if the node is unreachable. */
  sections(names: readonly SectionName[]): Promise<ObservedNode | undefined>;
  checkApi(request: ApiCheckRequest, timeoutSeconds?: number): Promise<CheckedApi | undefined>;
  /** Called after every step, on any node. */
  afterStep(step: { readonly kind: string; readonly node: string }): void;
  /** Called before the connection to the node is closed. */
  close(): Promise<void>;
}

export function openObserver(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  shell: NodeShell,
  stopped?: StoppedMembers,
): NodeObserver {
  const member = openMemberQueries(controlPlane.etcd, node, shell, stopped);
  const reader = new SectionReader(controlPlane, node, shell);
  const presence = new PresenceCheck(controlPlane, node, shell);
  const parsed = new ParseCache();
  const rendered = new Map<string, ReturnType<typeof probeSections>>();
  // The kubelet gets a short timeout while etcd has no leader, unless nothing else can list the containers.
  let isKubeletHurried = false;
  const scriptsFor = (extra: ExtraSections, timeoutSeconds: number) => {
    const key = JSON.stringify([extra, timeoutSeconds, isKubeletHurried]);
    const scripts = rendered.get(key) ?? probeSections(controlPlane, node, extra, timeoutSeconds, isKubeletHurried);
    rendered.set(key, scripts);
    return scripts;
  };
  const observe = async (options: ObserveOptions = {}): Promise<NodeObservation> => {
    const { timeoutSeconds = probeTimeoutOf(controlPlane), sections, peerUrls = [], ...extra } = options;
    // Let each node start its login before the next node's scripts are rendered.
    if (rendered.size === 0) await nextTurn();
    const startedAtMs = Date.now();
    const wasKubeletHurried = isKubeletHurried;
    const scripts = scriptsFor(extra, timeoutSeconds).filter(
      ({ name }) => requestFor(sections, name) !== "not-requested",
    );
    const read = reader.start(sections, timeoutSeconds);
    const lazyLog = scripts.filter(({ name }) => requestFor(sections, name) === "if-failing");
    const first = await member.observe(
      scripts.filter((script) => !lazyLog.includes(script)),
      timeoutSeconds,
      read,
    );
    if ("kind" in first) return first;
    const parse = (printed: ProbeSections) =>
      withAnswers(parseSections(controlPlane, node, printed, parsed, extra.withFileSearch), first.answers);
    let observed = parse(first.sections);
    let { reusedAtMs, sections: printed } = first;
    // These sections are needed only if the member does not work.
    const further = [
      ...(skipsLog(sections, observed) ? [] : lazyLog),
      ...(first.answers?.members.kind === "failed" ? loggedMembersScripts(controlPlane, node, timeoutSeconds) : []),
    ];
    if (further.length > 0) {
      const second = await read(further);
      if ("kind" in second) return second;
      printed = withLoggedMembers(new Map([...printed, ...second.sections]));
      observed = parse(printed);
      reusedAtMs = { ...reusedAtMs, ...second.reusedAtMs };
    }
    // etcd's settings lead to its files, and those to the certificate with which its metrics are read.
    let known = scriptsFor(extra, timeoutSeconds);
    for (
      let found = valueIn(observed.etcdInstallation);
      found !== undefined;
      found = valueIn(observed.etcdInstallation)
    ) {
      const all = probeSections(controlPlane, node, extra, timeoutSeconds, isKubeletHurried, found);
      const dependent = all.filter(({ text }) => !known.some((script) => script.text === text));
      if (dependent.length === 0) break;
      const answer = await read(dependent);
      if ("kind" in answer) return answer;
      known = [...known, ...dependent];
      printed = new Map([...printed, ...answer.sections]);
      observed = parse(printed);
    }
    if (extra.withFileSearch === true)
      observed = { ...observed, files: await searchFiles(controlPlane, observed, shell, timeoutSeconds) };
    const status = answered(valueIn(observed.etcd)?.status);
    const source = valueIn(observed.containers)?.source;
    isKubeletHurried = status !== undefined && status.leaderId === undefined && source !== undefined;
    // Only the kubelet knows which containers are ready. If it missed a short timeout that no longer applies, ask it again.
    const isKubeletMissing = source === undefined || source === "containerd";
    if (wasKubeletHurried && !isKubeletHurried && isKubeletMissing) return observe(options);
    const missing = [...peerUrls, ...peerUrlsToCheck(controlPlane, observed)];
    if (missing.length > 0) observed = { ...observed, presence: await presence.check(missing, timeoutSeconds) };
    return withReadings(observed, sections, startedAtMs, reusedAtMs);
  };
  return {
    observe,
    votes: () => member.votes(probeTimeoutOf(controlPlane)),
    sections: async (names: readonly string[]) => {
      const timeoutSeconds = probeTimeoutOf(controlPlane);
      const scripts = scriptsFor({}, timeoutSeconds).filter(({ name }) => names.includes(name));
      // Of the sections that a wait polls, only the containers cost more than a fingerprint.
      const requests = names.includes("containers") ? ({ containers: "if-changed" } as const) : undefined;
      const answer = await reader.start(requests, timeoutSeconds)(scripts);
      return "kind" in answer ? undefined : parseSections(controlPlane, node, answer.sections, parsed);
    },
    checkApi: async (request, timeoutSeconds = probeTimeoutOf(controlPlane)) => {
      const answer = await shell.runSections({ sections: [apiSection(request, timeoutSeconds)], timeoutSeconds });
      if ("kind" in answer) return { api: unknown(answer.message), isTimedOut: answer.isSlow === true };
      return parseApiSection(answer.sections);
    },
    afterStep: member.afterStep,
    close: member.close,
  };
}

function withLoggedMembers(sections: ProbeSections): ProbeSections {
  const logged = sections.get(loggedMembersSection);
  return logged === undefined ? sections : new Map([...sections, [etcdSectionName("members"), logged]]);
}
