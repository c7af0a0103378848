// Plans the certificate repairs of one node.
//
// etcd's certificates are renewed first on every node, before any member is started or stopped. etcd reloads them for each connection,
// so they need no restart. All other certificates are read at startup, so their components are restarted, one node at a time.

import { certificatesDeclarationSchema } from "../../../certificates/declaration";
import { isRejected } from "../../../certificates/fault";
import { describeFault } from "../../../certificates/fault-text";
import { findDisputedCas, findForeignCas, withCopiedCas } from "../../../certificates/plan/ca-comparison";
import { findDamagedIssued } from "../../../certificates/plan/issued";
import { findMissingCertificates } from "../../../certificates/plan/missing";
import { type FaultyCertificate, findExpiringCas, findFaultyCertificates } from "../../../certificates/plan/renewals";
import { isSignable } from "../../../certificates/renewal";
import { checkValidity, exceedsClockSkew } from "../../../certificates/rules";
import { advice, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import type { JsonObject } from "../../../core/json";
import type { NodeDrift } from "../../../nodes/drift";
import {
  containersOf,
  type NodeObservation,
  type ObservedNode,
  observedNode,
  valueIn,
} from "../../../nodes/observation";
import type { NodeStep } from "../../../nodes/steps";
import { filesToCopy } from "../../../nodes/steps/copy-authorities";
import { aboutNode, type Blocker, type Drift } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { Step } from "../../step";
import { consentsOf } from "../consents";
import type { History } from "../history";
import { type KeyPlan, keyRollbackRisks, planKeyFiles, withRestoredCas } from "../keys/files";
import { checkNewMachine, modelInBackup } from "../machines/new-machine";
import { certificateBlockers, disputedCaBlockers, lostCaBlocker } from "./blockers";
import { describeForeign, planCaCopy } from "./copy-cas";
import { issuedFactsOf } from "./declared-credentials";
import { identityOf, isApiServerStopped, moveOf, peersOf, serviceNamesOf } from "./names";
import { renewableWithRestart, renewal } from "./renewal-steps";
import { replacedFault } from "./replaced-ca-findings";
import { findReplacedCas, type ReplacedCa, replacedCaBlocker } from "./replaced-cas";

export interface CertificatePlan {
  readonly drifts: readonly NodeDrift[];
  /** The key files to restore before the steps. */
  readonly writes?: KeyPlan["writes"];
  readonly steps: readonly NodeStep[];
  readonly blockers: readonly Blocker[];
  /** The node's CAs and service account key, if they were replaced without consent. */
  readonly replaced?: readonly ReplacedCa[];
  /** True if the node's etcd member has certificates that are currently rejected, and a step of this plan renews them. */
  readonly isMemberRefused: boolean;
}

const defaults = certificatesDeclarationSchema.parse({});

/** Plans a node's certificate repairs. Without `certificates`, it only repairs declared files, and refuses a replaced CA. */
export function planCertificates(
  controlPlane: ControlPlaneDeclaration,
  name: string,
  observations: readonly NodeObservation[],
  history: Partial<History> = {},
  consents: Consents = consentsOf({ controlPlane, observations, history }),
): CertificatePlan | undefined {
  const { certificates: declared } = controlPlane;
  const node = observedNode(observations, name);
  const seen = valueIn(node?.certificates);
  const nowSeconds = valueIn(node?.host)?.timeSeconds;
  if (node === undefined || seen === undefined || nowSeconds === undefined) return undefined;
  const peers = peersOf(controlPlane, name, observations);
  const isNew = (other: string) => checkNewMachine(controlPlane, other, observations) !== undefined;
  const { files = {} } = controlPlane.nodes[name] ?? {};
  const foreign = findForeignCas(seen, peers)
    // An operator renews an expired CA one node at a time, so do not overwrite a renewed CA with the peers' expired copy.
    .filter(
      ({ isMissing, right }) => declared !== undefined && (isMissing || checkValidity(right, nowSeconds) === undefined),
    )
    // A declared CA comes back alone, without replacing the keys beside it.
    .filter(({ isMissing, path }) => !isMissing || files[path]?.kind !== "key" || isNew(name));
  const copies = planCaCopy(controlPlane, name, foreign, observations);
  const keys = planKeyFiles({ controlPlane, observations, history, consents }, name, copies.flatMap(filesToCopy));
  const projected = withRestoredCas(withCopiedCas(seen, foreign), keys);
  // The next plan checks a CA that this plan restores.
  const isRestored = (path?: string) => keys.writes.some((write) => write.path === path);
  const judged = { ...projected, authorities: projected.authorities.filter(({ path }) => !isRestored(path)) };
  // A declared fingerprint shows which node has the right CA, unless consent or a second fingerprint admits both.
  const isSettled = (path: string) =>
    files[path]?.kind === "key" &&
    [seen, ...peers.map((peer) => peer.certificates)]
      .flatMap(({ authorities }) => findReplacedCas(authorities, controlPlane, observations, history.lastAuthorities))
      .some((ca) => ca.path === path);
  const contested = findDisputedCas(judged, peers).filter((path) => !isSettled(path));
  const disputed = declared === undefined ? [] : disputedCaBlockers(name, contested);
  const replaced = [
    ...findReplacedCas(judged.authorities, controlPlane, observations, history.lastAuthorities),
    ...keys.replaced,
  ];
  // guard: trust-replaced-ca
  if (replaced.length > 0) {
    // If only the peers have the new CA, they are reported, and this node keeps the old CA.
    const own = replaced.filter(({ path }) => !foreign.some((ca) => ca.path === path));
    // A restore of files restarts nothing by itself. It relies on the renewal of the certificates that the new CA has signed.
    const hasSigned = seen.certificates.some(({ authority }) => own.some(({ path }) => path === authority));
    const hasBackups = (controlPlane.backupPolicy ?? controlPlane.backups) !== undefined;
    const usesBackup = hasSigned && (hasBackups || peers.length === 0);
    const rollback = usesBackup ? [] : keyRollbackRisks({ controlPlane, observations, history, consents }, keys);
    const lost = keys.blockers.filter(({ reason }) => reason === "key-file-lost");
    return {
      replaced: own,
      drifts: own.map(({ path }) => ({
        kind: "certificate",
        node: name,
        path,
        fault: replacedFault,
        isRefused: true,
      })),
      steps: [],
      blockers:
        own.length === 0
          ? []
          : [
              replacedCaBlocker(controlPlane, name, own, history.lastAuthorities, rollback, consents),
              ...lost,
              ...disputed,
            ],
      isMemberRefused: false,
    };
  }
  const ofPeers = peers.flatMap((peer) => peer.certificates.certificates);
  const issued = { ...issuedFactsOf(controlPlane, name, projected), ofPeers };
  if (declared === undefined && keys.states.length + Object.keys(issued.entries).length === 0) return undefined;
  const self = identityOf(controlPlane, name, observations);
  const moves = Object.keys(controlPlane.etcd?.members ?? {}).flatMap((node) => moveOf(controlPlane, node) ?? []);
  const serviceNames = serviceNamesOf(controlPlane, name);
  const ownNames = declared?.nodeNames[name] ?? [];
  // Another new machine may not have all its certificates yet.
  const established = peers.filter((peer) => !isNew(peer.node));
  const archived = modelInBackup(controlPlane, name, observations, history);
  const models = archived ? [archived] : established.length > 0 ? established : peers;
  const isSetUp = isNew(name) || archived !== undefined;
  const wanted = declared ? { ...declared, address: self?.address, ownNames, serviceNames, moves } : defaults;
  // A node's own list of certificates is better evidence than its peers'.
  const isModeled = self !== undefined && (isSetUp || Object.keys(issued.entries).length === 0);
  const faultyAt = (seconds: number) => {
    const found = [
      ...findFaultyCertificates(wanted, judged, seconds, (path) => readAt(node, path)).filter(
        ({ path }) => !isRestored(issued.entries[path]?.authority),
      ),
      ...(isModeled ? findMissingCertificates(judged, self, models, isSetUp) : []),
      ...findExpiringCas(wanted, judged, seconds),
    ].filter(({ path, fault }) => declared !== undefined || (path in issued.entries && isRejected(fault)));
    return mergeFaults(found, findDamagedIssued(issued, wanted, seconds));
  };
  const faulty = faultyAt(nowSeconds);
  const aheadSeconds = secondsAhead(name, nowSeconds, observations);
  if (aheadSeconds !== undefined && exceedsClockSkew(aheadSeconds)) {
    // The clock skew does not matter if all certificates are valid by both clocks.
    const areValid = foreign.length + faulty.length + faultyAt(nowSeconds - aheadSeconds).length === 0;
    const blockers = areValid ? [] : [clockBlocker(name, aheadSeconds)];
    return {
      drifts: keys.drifts,
      writes: keys.writes,
      steps: [],
      blockers: [...keys.blockers, ...blockers],
      isMemberRefused: false,
    };
  }
  // On a node without a member, a certificate in etcd's directory is the API server's.
  const mayHaveMember = controlPlane.etcd === undefined || Object.hasOwn(controlPlane.etcd.members, name);
  const ofEtcd = mayHaveMember ? faulty.filter(isOfEtcd) : [];
  // If the whole directory was removed, etcd's container still has the removed one mounted.
  const hasStaleMount =
    containersOf(node, "etcd")?.[0]?.state === "running" &&
    !seen.certificates.some(isOfEtcd) &&
    ofEtcd.some(({ path, fault }) => fault.kind === "missing" && path in issued.entries);
  const others = faulty.filter((certificate) => !ofEtcd.includes(certificate));
  return {
    writes: keys.writes,
    drifts: [
      ...keys.drifts,
      ...foreign.map((ca) => {
        const fault = describeForeign(ca);
        return { kind: "certificate", node: name, path: ca.path, fault, isRefused: true } as const;
      }),
      ...faulty.map(({ path, fault }) => {
        return {
          kind: "certificate",
          node: name,
          path,
          fault: describeFault(fault),
          isRefused: isRejected(fault),
        } as const;
      }),
    ],
    steps: [
      ...copies,
      ...renewal(controlPlane, node, ofEtcd, true, hasStaleMount).map(after(keys.writes.filter(isOfEtcd))),
      ...renewal(controlPlane, node, renewableWithRestart(controlPlane, name, others), false).map(after(keys.writes)),
    ],
    blockers: [
      ...keys.blockers,
      ...certificateBlockers(name, faulty),
      ...disputed,
      ...(declared &&
      projected.authorities.length + keys.blockers.length === 0 &&
      isApiServerStopped(controlPlane, node)
        ? [lostCaBlocker(name)]
        : []),
    ],
    isMemberRefused: ofEtcd.some(({ fault, remedy }) => isRejected(fault) && isSignable(remedy)),
  };
}

/** A renewal needs the CA, and the programs that it restarts need their keys. */
function after(writes: KeyPlan["writes"]) {
  return (step: NodeStep): NodeStep => (writes.length === 0 ? step : { ...step, isForecast: true });
}

/** Keeps one fault for each file. Issuing a file again repairs all its faults, but a renewal is enough for a node's new address. */
function mergeFaults(found: readonly FaultyCertificate[], damaged: readonly FaultyCertificate[]) {
  const covers = ({ path, request }: FaultyCertificate, other: FaultyCertificate) =>
    [path, request.path].includes(other.path);
  const isPreferred = (file: FaultyCertificate, other: FaultyCertificate) =>
    other.fault.kind === "kubeconfig-server-moved" ||
    (other.fault.kind === file.fault.kind && !isSignable(other.remedy) && !isSignable(file.remedy));
  const reissued = damaged.filter((file) => !found.some((other) => covers(file, other) && isPreferred(file, other)));
  return [...reissued, ...found.filter((other) => !reissued.some((file) => covers(file, other)))];
}

/** Checks whether the step repairs etcd's certificates or copies CAs. No member may be started or stopped before such a step. */
export function isEtcdRenewal(step: Step): boolean {
  return step.kind === "copyAuthorities" || (step.kind === "renewCertificates" && step.isOfEtcd);
}

/** Returns the certificate settings from Pulumi's state, with `faulty` set to the certificates that are faulty now. */
export function liveCertificates(recorded: JsonObject, drifts: readonly Drift[]): JsonObject {
  const faulty = drifts.flatMap((drift) =>
    drift.kind === "certificate" ? [`${drift.node} ${drift.path}: ${drift.fault}`] : [],
  );
  return { ...recorded, faulty: faulty.sort() };
}

/** Returns how far a node's clock is ahead of the closest clock among the other nodes, or undefined if no other clock was observed. */
function secondsAhead(name: string, nowSeconds: number, observations: readonly NodeObservation[]): number | undefined {
  const others = observations.flatMap((other) => {
    const seconds = other.kind === "observed" && other.node !== name ? valueIn(other.host)?.timeSeconds : undefined;
    return seconds === undefined ? [] : [nowSeconds - seconds];
  });
  return others.sort((a, b) => Math.abs(a) - Math.abs(b))[0];
}

/**
 * Returns the blocker for a node whose clock is skewed. If the clock is ahead, valid certificates look expired on that node. Certificates
 * that the node signs also start in the future, so the other nodes reject them as not yet valid.
 */
function clockBlocker(name: string, aheadSeconds: number): Blocker {
  const skew = `${Math.abs(aheadSeconds)} s ${aheadSeconds > 0 ? "ahead of" : "behind"}`;
  return {
    reason: "certificates-clock",
    where: name,
    ...aboutNode(name, `cannot check certificates: the clock is ${skew} the other nodes`),
    nextStep: advice`compare \`date -u\` on all nodes and fix time synchronization, then run ${quorate("preview")} again`,
  };
}

/** Returns when the controller manager or scheduler last read its kubeconfig, which it does at startup. */
function readAt(node: ObservedNode, path: string): number | undefined {
  const name = /^\/etc\/kubernetes\/(controller-manager|scheduler)\.conf$/.exec(path)?.[1];
  const newest = name === undefined ? undefined : containersOf(node, `kube-${name}`)?.[0];
  return newest?.state === "running" ? newest.startedAtSeconds : undefined;
}

/** Checks whether a certificate belongs to an etcd member. The API server's etcd client certificate is outside the etcd directory. */
function isOfEtcd({ path }: Pick<FaultyCertificate, "path">): boolean {
  return path.includes("/etcd/");
}
