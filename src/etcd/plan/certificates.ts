// What is wrong with a member's certificate files, by the node's own clock.

import type { EtcdCertificate, EtcdObservation } from "../observation";
import type { Planning } from "../planning";
import type { EtcdMemberSettings } from "../settings";

/** Every fault of the files, one sentence each; empty when none was found. */
export function certificateFaults(etcd: EtcdObservation, timeSeconds: number, member: EtcdMemberSettings) {
  return etcd.certificates.flatMap((certificate) => faultsOf(certificate, timeSeconds, member));
}

/** A certificate that ends within this time is told of, so that it can be renewed in peace. */
const noticeSeconds = 30 * 86_400;

/**
 * The certificates whose time is not now, without which nobody lets a member in that connects anew; one sentence each. It may
 * serve on all the same, over links that were made before.
 */
export function lapsedCertificates(etcd: EtcdObservation, timeSeconds: number): readonly string[] {
  return shownToPeers(etcd).flatMap((certificate) => timeFaults(certificate, timeSeconds));
}

/** A member with an expired certificate keeps voting over its open connections, and rejects a new one for a snapshot. */
export function expiredOn({ input }: Planning, node: string): readonly string[] {
  const view = input.views.find((candidate) => candidate.node === node);
  return view?.kind === "observed" ? lapsedCertificates(view.etcd, view.timeSeconds) : [];
}

/** The certificates that will end soon, one sentence each. */
export function endingCertificates(etcd: EtcdObservation, timeSeconds: number): readonly string[] {
  return shownToPeers(etcd).flatMap(({ path, notAfterSeconds: end }) =>
    end !== undefined && timeSeconds <= end && end < timeSeconds + noticeSeconds ? [`${path} ends on ${day(end)}`] : [],
  );
}

/** Those that a member is judged by; the one of its clients is another's affair. */
function shownToPeers({ certificates }: EtcdObservation): readonly EtcdCertificate[] {
  return certificates.filter(({ role, state }) => role !== "client" && state === "readable");
}

/** Why it is not the certificate's time, one sentence at most. */
export function timeFaults(
  { path, notBeforeSeconds, notAfterSeconds }: Pick<EtcdCertificate, "path" | "notBeforeSeconds" | "notAfterSeconds">,
  timeSeconds: number,
): readonly string[] {
  if (notAfterSeconds !== undefined && timeSeconds > notAfterSeconds)
    return [`${path} expired on ${day(notAfterSeconds)}`];
  if (notBeforeSeconds !== undefined && timeSeconds < notBeforeSeconds)
    return [`${path} is not valid before ${day(notBeforeSeconds)}; the node's clock says ${day(timeSeconds)}`];
  return [];
}

function faultsOf(certificate: EtcdCertificate, timeSeconds: number, member: EtcdMemberSettings): readonly string[] {
  const { path, role, state, isSignedByCa, names } = certificate;
  if (state === "missing") return [`${path} is missing`];
  if (state === "unreadable") return [`${path} is no readable certificate`];
  const faults = [...timeFaults(certificate, timeSeconds)];
  if (isSignedByCa === false) faults.push(`${path} is not signed by the cluster's CA`);
  const url = role === "server" ? member.clientUrl : role === "peer" ? member.peerUrl : undefined;
  const host = url === undefined ? undefined : hostOf(url);
  if (host !== undefined && !names.some((name) => matchesHost(name, host)))
    faults.push(`${path} does not name ${host}: it names ${names.join(", ") || "nobody"}`);
  return faults;
}

function matchesHost(name: string, host: string): boolean {
  if (name.toLowerCase() === host.toLowerCase()) return true;
  // A wildcard stands for one label. Source: RFC 6125, section 6.4.3.
  return (
    name.startsWith("*.") &&
    host.toLowerCase().endsWith(name.slice(1).toLowerCase()) &&
    !host.slice(0, -name.length + 1).includes(".")
  );
}

function hostOf(url: string): string {
  return new URL(url).hostname.replace(/^\[|\]$/g, "");
}

function day(seconds: number): string {
  return new Date(seconds * 1000).toISOString().slice(0, 16).replace("T", " ").concat(" UTC");
}
