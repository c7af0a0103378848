// Queries about a node's etcd member, shared by the etcd causes.

import { jsonLogMessage } from "../../core/shorten-message";
import { parseUrl } from "../../core/url";
import { effectiveSettingsOf } from "../../etcd/effective-settings";
import { membersOf } from "../../etcd/membership";
import { answered, clusterHeldBy, type EtcdObservation } from "../../etcd/observation";
import type { EtcdLogEvent } from "../../nodes/etcd/metrics";
import { isEtcdPod } from "../../nodes/etcd/pod";
import { valueIn } from "../../nodes/observation";
import type { NodeFacts, ServerFacts } from "../node-facts";

/** A process that has run for this long is not in a crash loop, and has had time to connect to its peers. */
export const settledSeconds = 20;

export function memberOf({ seen }: NodeFacts): EtcdObservation | undefined {
  return valueIn(seen.etcd);
}

/** Returns the static pod, unit or job that runs etcd. */
export function etcdServerOf(node: NodeFacts): ServerFacts | undefined {
  return node.pods.find(({ pod }) => isEtcdPod(pod)) ?? node.server("etcd");
}

export function isBoshJob(node: NodeFacts): boolean {
  return etcdServerOf(node)?.fileName.startsWith("/var/vcap/") === true;
}

/** Returns the file that has etcd's settings, for a message. */
export function settingsFileOf(node: NodeFacts): string {
  const pod = node.pods.find((candidate) => isEtcdPod(candidate.pod));
  if (pod !== undefined) return `${node.manifestDirectory}/${pod.fileName}`;
  return memberOf(node)?.definition.configurationFile ?? node.server("etcd")?.fileName ?? "etcd's settings";
}

export function dataDirectoryOf(node: NodeFacts): string {
  return memberOf(node)?.data.directory || valueIn(node.seen.etcdData)?.directory || "etcd's data directory";
}

export function memberIdOf(node: NodeFacts): string | undefined {
  const member = memberOf(node);
  return answered(member?.status)?.memberId ?? node.clues.metrics?.values?.memberId ?? member?.data.identity?.memberId;
}

export function clusterIdOf(node: NodeFacts): string | undefined {
  const member = memberOf(node);
  return member && clusterHeldBy(member);
}

/** Returns the cluster's members as this member lists them, or else as its write-ahead log does. */
export function listedMembers(
  node: NodeFacts,
): readonly { readonly id: string; readonly peerUrls: readonly string[] }[] | undefined {
  const member = memberOf(node);
  return answered(member?.members) ?? member?.loggedMembers;
}

const urlFlags = {
  peerUrls: "initial-advertise-peer-urls",
  listenPeerUrls: "listen-peer-urls",
  listenClientUrls: "listen-client-urls",
} as const;

/** Returns one of etcd's URL settings, or undefined if it is unknown. */
export function etcdUrlsOf(node: NodeFacts, setting: keyof typeof urlFlags): readonly string[] | undefined {
  const member = memberOf(node);
  const urls = (member && effectiveSettingsOf(member)?.[setting]) ?? [];
  return urls.length > 0 ? urls : etcdServerOf(node)?.flag(urlFlags[setting])?.split(",");
}

/** Returns the ports on which etcd listens. Without a setting, these are etcd's own defaults. */
export function etcdPortsOf(node: NodeFacts): { readonly client: readonly number[]; readonly peer: readonly number[] } {
  const portsOf = (urls: readonly string[] | undefined) => urls?.flatMap((url) => parseUrl(url)?.port ?? []);
  return {
    client: portsOf(etcdUrlsOf(node, "listenClientUrls")) ?? [2379],
    peer: portsOf(etcdUrlsOf(node, "listenPeerUrls")) ?? [2380],
  };
}

/** Returns the events of one kind from etcd's recent log, newest first. */
export function eventsOf<Kind extends EtcdLogEvent["kind"]>(
  node: NodeFacts,
  kind: Kind,
): readonly Extract<EtcdLogEvent, { kind: Kind }>[] {
  const events = node.clues.metrics?.events ?? [];
  return events.filter((event): event is Extract<EtcdLogEvent, { kind: Kind }> => event.kind === kind);
}

/** Checks for a cluster of one. The first kubeadm member's settings name only itself even after others have joined, so they come last. */
export function isOnlyMember(node: NodeFacts, peers: readonly NodeFacts[]): boolean {
  const listed = listedMembers(node) ?? membersOf(memberOf(node)?.definition.initialCluster ?? []);
  return listed.length === 1 && peers.every((peer) => memberOf(peer) === undefined);
}

/** A log line that ends the process. A panic that Go indents happened while it handled an earlier one. */
const fatalLine = /"level":"(fatal|panic)"|(^| )[CF] \||(^| )panic: |(^| )fatal error: /;
const warningLine = /"level":"(info|warn)"|(^| )[INW] \|/;

interface ExitError {
  readonly match: RegExpExecArray;
  /** The line without its logger's fields. */
  readonly line: string;
}

/** Returns the newest error that matches, if etcd is not serving. Lines before the last fatal one belong to earlier starts. */
export function matchExitError(node: NodeFacts, pattern: RegExp): ExitError | undefined {
  const member = memberOf(node);
  if (member?.read.kind === "seen") return undefined;
  const isExiting = member !== undefined && keepsExiting(member);
  const log = isExiting ? [...member.logTail].reverse() : [];
  const exitError = isExiting ? node.clues.metrics?.exitError : undefined;
  const lastFatal = log.findIndex((line) => fatalLine.test(line));
  const lastRun = lastFatal < 0 ? [] : log.slice(0, lastFatal + 1);
  const own = exitError === undefined ? lastRun : [exitError, ...lastRun];
  for (const text of [...own, ...(etcdServerOf(node)?.errors ?? []), ...node.unitErrors("etcd")]) {
    const match = warningLine.test(text) ? null : pattern.exec(text);
    if (match === null) continue;
    const line = jsonLogMessage(text) ?? text.replace(/^\S+ (?:stdout|stderr) [FP] /, "");
    return { match, line: line.slice(0, 600) };
  }
  return undefined;
}

/** The log of a member that was stopped on purpose, or that has run for a while, may still have the error of a fault that was fixed. */
function keepsExiting({ status, service }: EtcdObservation): boolean {
  const isStopped = service.state === "stopped" || service.state === "not-monitored";
  return status.kind !== "seen" && !isStopped && (service.processAgeSeconds ?? 0) < settledSeconds;
}
