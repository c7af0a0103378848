// Checks a member's certificate files, using the node's clock.

import { defaultRenewBeforeDays } from "../../../certificates/declaration";
import type { CertificateFault } from "../../../certificates/fault";
import { describeMemberFault } from "../../../certificates/fault-text";
import { altNameOf, checkExpiry, checkNames, checkValidity, type Validity } from "../../../certificates/rules";
import { type Advice, advice, quorate } from "../../../core/advice";
import { hostOfUrl } from "../../../core/url";
import type { EtcdCertificate, EtcdObservation } from "../../observation";
import { etcdOf, type Planning, runnerOf, settingsOf } from "../../planning";
import type { EtcdMemberSettings } from "../../settings";

/** Returns one message for each problem with the certificate files. */
export function certificateFaults(
  etcd: EtcdObservation,
  timeSeconds: number,
  member: EtcdMemberSettings,
): readonly string[] {
  return etcd.certificates.flatMap((file) =>
    faultsOf(file, timeSeconds, member).map((fault) => describeMemberFault(file.path, fault)),
  );
}

/** Returns the next step if a certificate lacks a name of the member. A renewal would keep the same names. */
export function missingNameAdvice(planning: Planning, node: string): Advice | undefined {
  const needed = (etcdOf(planning, node)?.certificates ?? []).flatMap((file) =>
    faultsOf(file, 0, settingsOf(planning, node))
      .filter((fault) => fault.kind === "name-missing")
      .map(({ hosts }) => `${file.path} for ${hosts.join(", ")}`),
  );
  if (needed.length === 0) return undefined;
  return advice`issue ${needed.join(" and ")} with the cluster's CA (${runnerOf(planning).issuing}), or correct the member's declared URLs; then run ${quorate("preview")}`;
}

/** Returns a message for each certificate that is expired or not yet valid. Open connections keep working; new ones are rejected. */
export function expiredCertificates(etcd: EtcdObservation, timeSeconds: number): readonly string[] {
  return shownToPeers(etcd).flatMap((certificate) => timeFaults(certificate, timeSeconds));
}

/**
 * Returns a message for each expired certificate on the node. The node's member keeps voting over its open connections, but saving a
 * snapshot needs a new connection, which fails.
 */
export function expiredOn({ input }: Planning, node: string): readonly string[] {
  const view = input.views.find((candidate) => candidate.node === node);
  return view?.kind === "observed" ? expiredCertificates(view.etcd, view.timeSeconds) : [];
}

/** Returns a message for each certificate that is due for renewal. */
export function expiringCertificates(
  etcd: EtcdObservation,
  timeSeconds: number,
  renewBeforeDays: number = defaultRenewBeforeDays,
): readonly string[] {
  return shownToPeers(etcd).flatMap((file) => {
    const warning = checkExpiry(file, timeSeconds, renewBeforeDays);
    return warning === undefined ? [] : [describeMemberFault(file.path, warning)];
  });
}

/** Returns the readable certificates that the member depends on. Client certificates do not affect the member. */
function shownToPeers({ certificates }: EtcdObservation): readonly EtcdCertificate[] {
  return certificates.filter(({ role, state }) => role !== "client" && state === "readable");
}

/** Returns one message if the certificate is expired or not yet valid, and none otherwise. */
export function timeFaults(file: Validity & { readonly path: string }, timeSeconds: number): readonly string[] {
  const fault = checkValidity(file, timeSeconds);
  return fault === undefined ? [] : [describeMemberFault(file.path, fault)];
}

function faultsOf(file: EtcdCertificate, timeSeconds: number, member: EtcdMemberSettings): readonly CertificateFault[] {
  if (file.state !== "readable") return [{ kind: file.state }];
  const urls = { server: [member.clientUrl], peer: [member.peerUrl], ca: [], "peer-ca": [], client: [] }[file.role];
  const hosts = urls.map((url) => hostOfUrl(url) ?? url);
  const faults: readonly (CertificateFault | undefined)[] = [
    checkValidity(file, timeSeconds),
    file.isSignedByCa === false ? { kind: "wrong-issuer" } : undefined,
    // Older observations and simulated members have no `altNames`. They have only `names`, without types (DNS name or IP address).
    checkNames(file.altNames ?? file.names.map(altNameOf), hosts),
  ];
  return faults.filter((fault) => fault !== undefined);
}
