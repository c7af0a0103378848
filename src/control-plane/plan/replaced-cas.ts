// Detects a CA that was replaced without consent, and records the cluster's CAs for later runs. A comparison with the other nodes cannot
// find this on a single node, or after the new CA was copied to most nodes.

import {
  type CertificatesObservation,
  type ObservedCa,
  type RecordedCas,
  sharesFingerprint,
} from "../../certificates/observation";
import { issuingCaOf } from "../../certificates/plan/ca-comparison";
import { isCaCertificatePath, predatesCa } from "../../certificates/rules";
import { stepWithSnippet } from "../../core/blocker";
import { isEtcdStep } from "../../etcd/steps";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { type Hold, noHold } from "./holds/hold";

export interface ReplacedCa {
  readonly path: string;
  readonly keyIds: readonly string[];
  readonly evidence: string;
}

/** Returns the replaced CAs among those that one node would sign with. */
export function findReplacedCas(
  authorities: readonly ObservedCa[],
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  recorded: RecordedCas | undefined,
): readonly ReplacedCa[] {
  const source = controlPlane.etcd?.restore?.source;
  const restored = source?.kind === "snapshot" ? source.authorities : undefined;
  const accepted = [...(controlPlane.certificates?.acceptAuthorities ?? []), ...(restored ?? [])];
  return authorities.flatMap((ca) => {
    const { path } = ca;
    const keyIds = keyIdsOf(ca);
    const known = recorded?.[path];
    if (!isCaCertificatePath(path) || sharesFingerprint(keyIds, [...accepted, ...(known ?? [])])) return [];
    if (known !== undefined) return [{ path, keyIds, evidence: "has another key than at the last `up`" }];
    const [older] = certificatesOf(controlPlane, observations).flatMap((seen) => olderCertificates(seen, keyIds));
    return older === undefined ? [] : [{ path, keyIds, evidence: `is newer than ${older} and did not sign it` }];
  });
}

/** Returns the CAs to record after a run. An entry changes only if all nodes were observed and agree on a CA that is not refused. */
export function recordCas(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  previous: RecordedCas | undefined,
): RecordedCas | undefined {
  const seen = certificatesOf(controlPlane, observations);
  if (seen.length < Object.keys(controlPlane.nodes).length) return previous;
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
  { backups, backupPolicy, certificates }: ControlPlaneDeclaration,
  node: string,
  replaced: readonly ReplacedCa[],
): Blocker {
  const ids = [...new Set([...(certificates?.acceptAuthorities ?? []), ...replaced.flatMap(({ keyIds }) => keyIds)])];
  const how =
    backupPolicy !== undefined && backups === undefined
      ? "extract the node's certificates from a backup, as `quorate explain certificates-ca-replaced` shows"
      : `run \`quorate restore-pki --replace-authorities -n ${node}=HOST --backup DIR\``;
  return {
    reason: "certificates-ca-replaced",
    where: node,
    message: `node ${node}: the cluster's CA was replaced: ${replaced.map(({ path, evidence }) => `${path} ${evidence}`).join("; ")}`,
    ...stepWithSnippet({
      instruction: `put the old CA back, which keeps etcd's data: ${how}; then run \`quorate up\`; only if the CA was replaced on purpose, add this to quorate:certificates`,
      language: "yaml",
      lines: ["acceptAuthorities:", ...ids.map((id) => `  - ${JSON.stringify(id)}`)].join("\n"),
    }),
    nextActions: [
      { kind: "fix-node", node, problem: "certificates" },
      { kind: "edit-declaration", edits: [{ path: ["certificates", "acceptAuthorities"], value: ids }] },
    ],
  };
}

/** Holds the etcd steps and every step on a node with a replaced CA. A process that restarts would load that CA and reject its clients. */
export function holdForReplacedCa({ steps, blockers }: Plan): Hold {
  const nodes = blockers.filter(({ reason }) => reason === "certificates-ca-replaced").map(({ where }) => where);
  return nodes.length === 0 ? noHold : { steps: steps.filter((step) => isEtcdStep(step) || nodes.includes(step.node)) };
}

/** Simulated CAs and older observations have only fingerprints. */
function keyIdsOf({ keyIds, fingerprints }: ObservedCa): readonly string[] {
  return keyIds ?? fingerprints;
}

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
