// Detects a CA that was replaced without consent, and records the cluster's CAs for later runs. A comparison with the other nodes cannot
// find this on a single node, or after the new CA was copied to most nodes.

import {
  type CertificatesObservation,
  type ObservedCa,
  type RecordedCas,
  sharesFingerprint,
} from "../../../certificates/observation";
import { issuingCaOf } from "../../../certificates/plan/ca-comparison";
import { isCaCertificatePath, predatesCa } from "../../../certificates/rules";
import { stepWithSettings } from "../../../core/blocker";
import { isEtcdStep } from "../../../etcd/steps";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import type { Blocker, Drift, Plan } from "../../control-plane-plan";
import { type ControlPlaneDeclaration, observesCertificates } from "../../declaration";
import type { Step } from "../../step";
import type { ScopeFacts } from "../holds/facts";
import { type Hold, noHold } from "../holds/hold";
import { knownCas } from "./declared-credentials";

export interface ReplacedCa {
  readonly path: string;
  readonly keyIds: readonly string[];
  readonly evidence: string;
}

/** Returns the keys that may replace the cluster's: those that the operator accepted, and the CAs of a backup that is being restored. */
export function acceptedKeyIds({ certificates, etcd }: ControlPlaneDeclaration): readonly string[] {
  const source = etcd?.restore?.source;
  const restored = source?.kind === "snapshot" ? source.authorities : undefined;
  return [...(certificates?.acceptAuthorities ?? []), ...(restored ?? [])];
}

/** Returns which of a node's signing CAs were replaced. */
export function findReplacedCas(
  authorities: readonly ObservedCa[],
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  recorded: RecordedCas | undefined,
): readonly ReplacedCa[] {
  const accepted = acceptedKeyIds(controlPlane);
  const cas = knownCas(controlPlane, recorded);
  return authorities.flatMap((ca) => {
    const { path } = ca;
    const keyIds = keyIdsOf(ca);
    const known = cas[path];
    if (!isCaCertificatePath(path) || sharesFingerprint(keyIds, [...accepted, ...(known ?? [])])) return [];
    const since = recorded?.[path] === undefined ? "the capture" : "the last `up`";
    if (known !== undefined) return [{ path, keyIds, evidence: `has another key than at ${since}` }];
    const [older] = certificatesOf(controlPlane, observations).flatMap((seen) => olderCertificates(seen, keyIds));
    if (older !== undefined) return [{ path, keyIds, evidence: `is newer than ${older} and did not sign it` }];
    // A cluster can run with a front proxy CA for each node. That must not hold its repairs unless Quorate manages the certificates.
    if (controlPlane.certificates === undefined && path.includes("/front-proxy-")) return [];
    const holder = Object.keys(controlPlane.nodes).find((name) =>
      valueIn(observedNode(observations, name)?.certificates)?.authorities.some((other) => isEarlierCa(other, ca)),
    );
    return holder === undefined ? [] : [{ path, keyIds, evidence: `is newer than the CA on ${holder}` }];
  });
}

/** Returns the CAs to record after a run. An entry changes only if all nodes were observed and agree on a CA that is not refused. */
export function recordCas(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  previous: RecordedCas | undefined,
): RecordedCas | undefined {
  const seen = certificatesOf(controlPlane, observations);
  const expected = Object.keys(controlPlane.nodes).filter((name) => observesCertificates(controlPlane, name));
  if (seen.length < expected.length) return previous;
  const all = seen.flatMap(({ authorities }) => authorities).filter(({ path }) => isCaCertificatePath(path));
  // The CAs are usually regenerated together, although only one of them may show it.
  if (all.length === 0 || findReplacedCas(all, controlPlane, observations, previous).length > 0) return previous;
  const record = { ...previous };
  for (const ca of all) {
    const copies = all.filter(({ path }) => path === ca.path);
    const shared = keyIdsOf(ca).filter((id) => copies.every((copy) => keyIdsOf(copy).includes(id)));
    if (shared.length > 0) record[ca.path] = shared;
  }
  return record;
}

export function replacedCaBlocker(
  { backups, backupPolicy, certificates, nodes }: ControlPlaneDeclaration,
  node: string,
  replaced: readonly ReplacedCa[],
  rollbackCommand?: string,
): Blocker {
  const ids = [...new Set([...(certificates?.acceptAuthorities ?? []), ...replaced.flatMap(({ keyIds }) => keyIds)])];
  const isEncrypted = (backupPolicy?.recipients?.length ?? 0) > 0;
  const fromBackup =
    (backupPolicy ?? backups) !== undefined
      ? `run \`quorate restore-pki --replace-authorities -n ${node}\`${isEncrypted ? " (the backups' key must be in QUORATE_AGE_IDENTITY_FILE, or given with --identity)" : ""}`
      : `run \`quorate restore-pki --replace-authorities -n ${node}=HOST --backup DIR\``;
  const how = rollbackCommand === undefined ? fromBackup : `run \`${rollbackCommand}\``;
  const what = replaced.some(({ path }) => isCaCertificatePath(path)) ? "CA" : "service account key";
  const isReissued = certificates !== undefined || nodes[node]?.files !== undefined;
  const fromPeers =
    !isReissued && Object.keys(nodes).length > 2
      ? "if two other nodes still have it, set `quorate:certificates: {}`, or else "
      : "";
  return {
    reason: "certificates-ca-replaced",
    where: node,
    message: `node ${node}: the cluster's ${what} was replaced: ${replaced.map(({ path, evidence }) => `${path} ${evidence}`).join("; ")}`,
    ...stepWithSettings(
      `put the old ${what} back, which keeps etcd's data: ${fromPeers}${how}; then ${isReissued ? "" : "set `quorate:certificates: {}` and "}run \`quorate up\`; only if the ${what} was replaced on purpose, add this to quorate:certificates`,
      [{ settings: { acceptAuthorities: ids } }],
    ),
    nextActions: [
      { kind: "fix-node", node, problem: "certificates" },
      ...(rollbackCommand === undefined ? [{ kind: "restore-pki", node, replaceAuthorities: true } as const] : []),
      { kind: "edit-declaration", edits: [{ path: ["certificates", "acceptAuthorities"], value: ids }] },
    ],
  };
}

/** Checks whether the blocker for a replaced CA already reports the drift. */
export function isAboutReplacedCa({ kind, node }: Drift, { blockers }: Plan): boolean {
  return (
    kind === "certificate" &&
    blockers.some(({ reason, where }) => reason === "certificates-ca-replaced" && where === node)
  );
}

/**
 * Holds the etcd steps and every step on a node with a replaced CA. A process that restarts would load that CA and reject its clients.
 * A node whose CAs could not be checked is not changed either. It already has a blocker for the section that was not read.
 */
// guard: hold-for-replaced-ca
export function holdForReplacedCa({ steps, blockers }: Plan, { observations }: ScopeFacts): Hold {
  const nodes = blockers.filter(({ reason }) => reason === "certificates-ca-replaced").map(({ where }) => where);
  const unchecked = steps.filter(({ kind, node }) => !snapshotKinds.includes(kind) && isUnchecked(observations, node));
  if (nodes.length + unchecked.length === 0) return noHold;
  // The etcd steps depend on each other, so they are held together.
  const holdsEtcd = nodes.length > 0 || unchecked.some(isEtcdStep);
  return {
    steps: steps.filter(
      (step) => (holdsEtcd && isEtcdStep(step)) || nodes.includes(step.node) || unchecked.includes(step),
    ),
  };
}

/** These steps start no process, and may save the last copy of the data. */
const snapshotKinds: readonly Step["kind"][] = ["etcdSaveSnapshot", "etcdCollectSnapshot"];

/** Checks whether certificates are observed, but a section that `planCertificates` needs could not be read. */
function isUnchecked(observations: readonly NodeObservation[], name: string): boolean {
  const node = observedNode(observations, name);
  return node?.certificates !== undefined && (node.certificates.kind === "unknown" || node.host.kind === "unknown");
}

/** Checks whether `other` is an older CA for the same path. A copy without its key, such as a worker's, does not count. */
function isEarlierCa(other: ObservedCa, ca: ObservedCa): boolean {
  const { path, keyPath, subject: issuer, notBeforeSeconds } = other;
  if (path !== ca.path || keyPath === undefined || notBeforeSeconds === undefined) return false;
  return !sharesFingerprint(keyIdsOf(other), keyIdsOf(ca)) && predatesCa({ issuer, notBeforeSeconds }, ca);
}

/** Simulated CAs and older observations have only fingerprints. */
function keyIdsOf({ keyIds, fingerprints }: ObservedCa): readonly string[] {
  return keyIds ?? fingerprints;
}

/** Leaves out the nodes that were not read. Each of them has a blocker, and keeps the CAs from being recorded. */
function certificatesOf({ nodes }: ControlPlaneDeclaration, observations: readonly NodeObservation[]) {
  return Object.keys(nodes).flatMap((name) => valueIn(observedNode(observations, name)?.certificates) ?? []);
}

/** Returns the paths of the certificates that this CA should have signed, but that an earlier CA signed. */
function olderCertificates({ authorities, certificates }: CertificatesObservation, keyIds: readonly string[]) {
  return certificates
    .filter(({ authority }) => authority === undefined)
    .filter((certificate) => {
      const ca = issuingCaOf(certificate, authorities);
      return ca !== undefined && sharesFingerprint(keyIdsOf(ca), keyIds) && predatesCa(certificate, ca);
    })
    .map(({ path }) => path);
}
