// Plans the repair of a node's key material. A lost file comes back from a copy that matches. A valid file is overwritten only with consent.

import { idsOf } from "../../../certificates/key-material";
import { type CertificatesObservation, type ObservedCa, sharesFingerprint } from "../../../certificates/observation";
import { acceptRisks, advice, commandFor, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import type { Risk } from "../../../core/consent/risk";
import type { NextAction } from "../../../core/next-action";
import type { NodeDrift } from "../../../nodes/drift";
import { observedNode } from "../../../nodes/observation";
import { aboutNode, type Blocker } from "../../control-plane-plan";
import { flaggedPath } from "../certificates/declared-credentials";
import { acceptedKeyIds, type ReplacedCa } from "../certificates/replaced-cas";
import { consentsOf } from "../consents";
import type { FileWrite } from "../files/changes";
import { findKeySource, type KeyFacts } from "./sources";
import {
  isVerified,
  type KeyState,
  keyStatesOf,
  mayOverwrite,
  overwriteRisk,
  partnersOf,
  unverifiedFingerprint,
} from "./states";

type ConsentedKeyFacts = KeyFacts & { readonly consents: Consents };

export interface KeyPlan {
  readonly drifts: readonly NodeDrift[];
  readonly writes: readonly FileWrite[];
  readonly blockers: readonly Blocker[];
  /** The service account key, if it was replaced without consent. Like the CAs, it is part of the cluster's identity. */
  readonly replaced: readonly ReplacedCa[];
  readonly states: readonly KeyState[];
}

/** `copied` lists the files that another step of the plan provides. */
export function planKeyFiles(
  given: KeyFacts & Partial<ConsentedKeyFacts>,
  node: string,
  copied: readonly string[] = [],
): KeyPlan {
  const facts = { ...given, consents: given.consents ?? consentsOf(given) };
  const states = keyStatesOf(facts.controlPlane, node, facts.observations);
  const plans = states.filter(({ path }) => !copied.includes(path)).map((file) => planFile(file, facts));
  return {
    drifts: plans.flatMap(({ drifts = [] }) => drifts),
    writes: plans.flatMap(({ writes = [] }) => writes),
    blockers: plans.flatMap(({ blockers = [] }) => blockers),
    replaced: plans.flatMap(({ replaced = [] }) => replaced),
    states,
  };
}

function planFile(file: KeyState, facts: ConsentedKeyFacts): Partial<KeyPlan> {
  const { node, path } = file;
  const { controlPlane, observations, history } = facts;
  if (file.state === "unknown") return { blockers: unknownBlockers(file, facts) };
  if (file.state === "lost") return restore(file, file.fault, facts);
  if (file.state === "intact") return {};
  const { ids } = file.live;
  const fault = "is valid, but is not the declared version";
  const isAllowed = mayOverwrite(file, facts);
  const cas = [file, ...partnersOf(file, keyStatesOf(controlPlane, node, observations))];
  const accepted = [...acceptedKeyIds(controlPlane), ...cas.flatMap((ca) => history.lastAuthorities?.[ca.path] ?? [])];
  // A restored snapshot needs the keys of its backup.
  const source = controlPlane.etcd?.restore?.source;
  const isRestored = source?.kind === "snapshot" && source.authorities !== undefined;
  if (!isAllowed && (isRestored || sharesFingerprint(ids, accepted))) return {};
  if (file.entry.fingerprint === unverifiedFingerprint) return unverifiedPlan(file);
  const apiServer = controlPlane.nodes[node]?.staticPods["kube-apiserver"];
  const rejectsTokens =
    path === flaggedPath(apiServer, "--service-account-signing-key-file") && !isVerified(file, observations);
  // guard: overwrite-valid-key
  if (!isAllowed) {
    const risk = facts.consents.name(overwriteRisk(file, facts));
    const blocker: Blocker = {
      reason: "key-file-changed",
      where: node,
      ...aboutNode(node, `${path} ${fault}`),
      nextStep: advice`if the key was rotated on purpose, run ${commandFor({ kind: "update-declaration" })}; to ${risk.summary}, ${acceptRisks([risk.id])}`,
      risks: [risk],
    };
    const replaced = rejectsTokens ? [{ path, keyIds: ids, evidence: "is not the declared service account key" }] : [];
    return { drifts: [driftOf(file, fault)], blockers: [blocker], replaced };
  }
  return restore(file, fault, facts);
}

function unverifiedPlan(file: KeyState): Partial<KeyPlan> {
  const fault = "was not proven to work when it was captured";
  const blocker: Blocker = {
    reason: "key-file-changed",
    where: file.node,
    ...aboutNode(file.node, `${file.path} ${fault}`),
    nextStep: advice`run ${commandFor({ kind: "update-declaration" })}, which adopts the file or says what is missing`,
  };
  return { drifts: [driftOf(file, fault)], blockers: [blocker] };
}

function restore(file: KeyState, fault: string, facts: KeyFacts): Partial<KeyPlan> {
  const { node, path } = file;
  const drifts = [driftOf(file, fault)];
  const source = findKeySource(file, facts);
  // No program works with a certificate or key that it could not read. But an API server may have loaded another encryption key.
  const sparesWorkingReaders = !("live" in file) && (file.entry.contains ?? "encryption") !== "encryption";
  if ("kind" in source) return { drifts, writes: [{ path, source, reason: `${path} ${fault}`, sparesWorkingReaders }] };
  const texts = aboutNode(node, `${path} ${fault}, and cannot be restored: ${source.why}`);
  const nextActions: readonly NextAction[] = [
    { kind: "fix-node", node, problem: "certificates" },
    ...("live" in file ? [{ kind: "update-declaration" } as const] : []),
    ...(source.isInBackup === true ? [{ kind: "restore-pki", node, paths: [path] } as const] : []),
  ];
  return {
    drifts,
    blockers: [{ reason: "key-file-lost", where: node, ...texts, nextStep: source.nextStep, nextActions }],
  };
}

function driftOf({ node, path }: KeyState, fault: string): NodeDrift {
  return { kind: "certificate", node, path, fault, isRefused: true };
}

/** A section that could not be read has its own blocker. */
function unknownBlockers({ node, path }: KeyState, { observations }: KeyFacts): readonly Blocker[] {
  const { files, certificates } = observedNode(observations, node) ?? {};
  if (files?.kind !== "seen" || certificates?.kind !== "seen") return [];
  return [
    {
      reason: "observation-unknown",
      where: node,
      section: "certificates",
      ...aboutNode(node, `could not check ${path}`),
      nextStep: advice`make sure that openssl is installed on ${node} and can read the file, then run ${quorate("preview")} again`,
    },
  ];
}

/** Returns the risks that `up` still needs accepted to put back a node's changed CAs and service account keys. */
export function keyRollbackRisks(facts: ConsentedKeyFacts, { states }: KeyPlan): readonly Risk[] {
  return states
    .filter((file) => (file.entry.contains ?? "encryption") !== "encryption" && !mayOverwrite(file, facts))
    .flatMap((file) => (file.state === "changed" ? overwriteRisk(file, facts) : []));
}

/** Returns the node's certificates with the CAs as they will be after the writes. The next plan reads the details of a restored CA. */
export function withRestoredCas(seen: CertificatesObservation, { states, writes }: KeyPlan): CertificatesObservation {
  const isWritten = (file: KeyState) => writes.some(({ path }) => path === file.path);
  const restored = states.flatMap((file): readonly ObservedCa[] => {
    const { path, entry } = file;
    const key = partnersOf(file, states).find(
      (partner) => partner.entry.contains === "private-key" && (partner.state === "intact" || isWritten(partner)),
    );
    if (entry.contains !== "certificate" || !(isWritten(file) || (key && isWritten(key)))) return [];
    const ca = isWritten(file)
      ? { path, subject: "", fingerprints: [], keyIds: idsOf(entry), notAfterSeconds: Number.MAX_SAFE_INTEGER }
      : seen.authorities.find((present) => present.path === path);
    return ca === undefined ? [] : [{ ...ca, ...(key && { keyPath: key.path }) }];
  });
  const isLost = (path: string) => states.some((file) => file.path === path && file.state === "lost");
  const kept = seen.authorities.filter(({ path }) => !isLost(path) && !restored.some((ca) => ca.path === path));
  return { ...seen, authorities: [...kept, ...restored] };
}
