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
import { acceptRisks, advice, commandFor, configKey, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import type { Risk } from "../../../core/consent/risk";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import { aboutNode, type Blocker, type Drift, type Plan } from "../../control-plane-plan";
import { type ControlPlaneDeclaration, observesCertificates } from "../../declaration";
import { allKeyStates } from "../keys/states";
import { knownCas } from "./declared-credentials";

export interface ReplacedCa {
  readonly path: string;
  readonly keyIds: readonly string[];
  readonly evidence: string;
}

/** Returns the CAs of a backup that is being restored. They may replace the cluster's. */
export function acceptedKeyIds({ etcd }: ControlPlaneDeclaration): readonly string[] {
  const source = etcd?.restore?.source;
  return source?.kind === "snapshot" ? (source.authorities ?? []) : [];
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
  // An adopted service account key is recorded until the declaration has it.
  const isUndeclared = (path: string): boolean =>
    allKeyStates(controlPlane, observations).some((file) => file.path === path && file.state !== "intact");
  const record = Object.fromEntries(
    Object.entries(previous ?? {}).filter(([path]) => isCaCertificatePath(path) || isUndeclared(path)),
  );
  for (const ca of all) {
    const copies = all.filter(({ path }) => path === ca.path);
    const shared = keyIdsOf(ca).filter((id) => copies.every((copy) => keyIdsOf(copy).includes(id)));
    if (shared.length > 0) record[ca.path] = shared;
  }
  return record;
}

/** The ID is the same on all nodes that have the same new keys. */
export function replacementRisk(replaced: readonly ReplacedCa[], recorded: RecordedCas | undefined): Risk {
  const paths = replaced.map(({ path }) => path).sort();
  return {
    kind: "adopt-keys",
    where: "",
    facts: {
      keyIds: replaced.flatMap(({ keyIds }) => keyIds).sort(),
      recorded: paths.flatMap((path) => recorded?.[path] ?? []),
    },
    summary: `adopt the new ${paths.join(", ")}, which locks out the clients that depend on the old keys`,
  };
}

/** Adds the adopted keys to the record. The CAs that other nodes still have stay valid until `recordCas` finds that all nodes agree. */
export function withAdoptedKeys(
  adopted: readonly ReplacedCa[],
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  recorded: RecordedCas | undefined,
): RecordedCas {
  const trusted = certificatesOf(controlPlane, observations)
    .flatMap(({ authorities }) => authorities)
    .filter((ca) => findReplacedCas([ca], controlPlane, observations, recorded).length === 0)
    .map((ca) => ({ path: ca.path, keyIds: keyIdsOf(ca) }));
  const record = { ...recorded };
  for (const { path } of adopted) {
    const valid = [...adopted, ...trusted].filter((key) => key.path === path);
    record[path] = [...new Set(valid.flatMap(({ keyIds }) => keyIds))];
  }
  return record;
}

export function replacedCaBlocker(
  { backups, backupPolicy, certificates, nodes }: ControlPlaneDeclaration,
  node: string,
  replaced: readonly ReplacedCa[],
  recorded: RecordedCas | undefined,
  rollbackRisks: readonly Risk[],
  consents: Consents,
): Blocker {
  const isEncrypted = (backupPolicy?.recipients?.length ?? 0) > 0;
  const restorePki = { kind: "restore-pki", node, replaceAuthorities: true } as const;
  const fromBackup =
    (backupPolicy ?? backups) !== undefined
      ? advice`run ${commandFor(restorePki)}${isEncrypted ? " (the backups' key must be in QUORATE_AGE_IDENTITY_FILE, or given with --identity)" : ""}`
      : advice`run ${quorate("restore", "--files-only", "--replace-authorities", "--store", "DIR")}`;
  const rollback = rollbackRisks.map((risk) => consents.name(risk));
  const rollbackIds = rollback.map(({ id }) => id);
  const adoption = consents.name(replacementRisk(replaced, recorded));
  const what = replaced.some(({ path }) => isCaCertificatePath(path)) ? "CA" : "service account key";
  const isReissued = certificates !== undefined || nodes[node]?.files !== undefined;
  const fromPeers =
    !isReissued && Object.keys(nodes).length > 2
      ? advice`if two other nodes still have it, set ${configKey("certificates", "{}")}, or else `
      : "";
  const renewal = isReissued ? "" : advice`set ${configKey("certificates", "{}")} and `;
  const how =
    rollback.length > 0 ? acceptRisks(rollbackIds) : advice`${fromBackup}; then ${renewal}run ${quorate("up")}`;
  return {
    reason: "certificates-ca-replaced",
    where: node,
    ...aboutNode(
      node,
      `the cluster's ${what} was replaced: ${replaced.map(({ path, evidence }) => `${path} ${evidence}`).join("; ")}`,
    ),
    nextStep: advice`put the old ${what} back, which keeps etcd's data: ${fromPeers}${how}; only if the ${what} was replaced on purpose, ${renewal}${acceptRisks([adoption.id])}`,
    risks: rollback.length > 0 ? rollback : [adoption],
    nextActions: [
      { kind: "fix-node", node, problem: "certificates" },
      rollback.length === 0 ? restorePki : { kind: "accept", ids: rollbackIds },
      { kind: "accept", ids: [adoption.id] },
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
