// Plans the certificate repairs of one node.
//
// etcd's certificates are renewed first on every node, before any member is started or stopped. etcd reloads them for each connection,
// so they need no restart. All other certificates are read at startup, so their components are restarted, one node at a time.

import { isRejected } from "../../certificates/fault";
import { describeFault } from "../../certificates/fault-text";
import type { RecordedCas } from "../../certificates/observation";
import { findDisputedCas, findForeignCas, withCopiedCas } from "../../certificates/plan/ca-comparison";
import { findMissingCertificates } from "../../certificates/plan/missing";
import { type FaultyCertificate, findExpiringCas, findFaultyCertificates } from "../../certificates/plan/renewals";
import { isSignable } from "../../certificates/renewal";
import { checkValidity, exceedsClockSkew } from "../../certificates/rules";
import type { JsonObject } from "../../core/json";
import { isKubelet } from "../../nodes/declaration";
import type { NodeDrift } from "../../nodes/drift";
import { containersOf, type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../nodes/observation";
import { containerFlag, controlPlaneComponents, hostPathOf } from "../../nodes/pod";
import type { NodeStep } from "../../nodes/steps";
import type { RenewCertificatesStep } from "../../nodes/steps/renew-certificates";
import type { Blocker, Drift } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import type { Step } from "../step";
import { certificateBlockers, disputedCaBlockers, lostCaBlocker } from "./certificate-blockers";
import { identityOf, isApiServerStopped, moveOf, peersOf, serviceNamesOf } from "./certificate-names";
import { describeForeign, planCaCopy } from "./copy-cas";
import { checkNewMachine } from "./new-machine";
import { findReplacedCas, replacedCaBlocker } from "./replaced-cas";

export interface CertificatePlan {
  readonly drifts: readonly NodeDrift[];
  readonly steps: readonly NodeStep[];
  readonly blockers: readonly Blocker[];
  /** True if the node's etcd member has certificates that are currently rejected, and a step of this plan renews them. */
  readonly isMemberRefused: boolean;
}

/** Plans a node's certificate repairs. If certificates are not declared, it only refuses a replaced CA. */
export function planCertificates(
  controlPlane: ControlPlaneDeclaration,
  name: string,
  observations: readonly NodeObservation[],
  recorded?: RecordedCas,
): CertificatePlan | undefined {
  const { certificates: declared } = controlPlane;
  const node = observedNode(observations, name);
  const seen = valueIn(node?.certificates);
  const nowSeconds = valueIn(node?.host)?.timeSeconds;
  if (node === undefined || seen === undefined || nowSeconds === undefined) return undefined;
  const peers = peersOf(controlPlane, name, observations);
  // An operator renews an expired CA one node at a time, so do not overwrite a renewed CA with the peers' expired copy.
  const foreign = findForeignCas(seen, peers).filter(
    ({ isMissing, right }) => declared !== undefined && (isMissing || checkValidity(right, nowSeconds) === undefined),
  );
  const judged = withCopiedCas(seen, foreign);
  const disputed = declared === undefined ? [] : disputedCaBlockers(name, findDisputedCas(judged, peers));
  const replaced = findReplacedCas(judged.authorities, controlPlane, observations, recorded);
  // guard: trust-replaced-ca
  if (replaced.length > 0) {
    // If only the peers have the new CA, they are reported, and this node keeps the old CA.
    const own = replaced.filter(({ path }) => !foreign.some((ca) => ca.path === path));
    return {
      drifts: own.map(({ path }) => ({
        kind: "certificate",
        node: name,
        path,
        fault: "was replaced",
        isRefused: true,
      })),
      steps: [],
      blockers: own.length === 0 ? [] : [replacedCaBlocker(controlPlane, name, own), ...disputed],
      isMemberRefused: false,
    };
  }
  if (declared === undefined) return undefined;
  const self = identityOf(controlPlane, name, observations);
  const moves = Object.keys(controlPlane.etcd?.members ?? {}).flatMap((node) => moveOf(controlPlane, node) ?? []);
  const serviceNames = serviceNamesOf(controlPlane, name);
  const ownNames = declared.nodeNames[name] ?? [];
  const isNew = (other: string) => checkNewMachine(controlPlane, other, observations) !== undefined;
  // Another new machine may not have all its certificates yet.
  const established = peers.filter((peer) => !isNew(peer.node));
  const models = established.length > 0 ? established : peers;
  const faultyAt = (seconds: number) => [
    ...findFaultyCertificates(
      { ...declared, address: self?.address, ownNames, serviceNames, moves },
      judged,
      seconds,
      (path) => readAt(node, path),
    ),
    ...(self === undefined ? [] : findMissingCertificates(judged, self, models, isNew(name))),
    ...findExpiringCas(declared, judged, seconds),
  ];
  const faulty = faultyAt(nowSeconds);
  const aheadSeconds = secondsAhead(name, nowSeconds, observations);
  if (aheadSeconds !== undefined && exceedsClockSkew(aheadSeconds)) {
    // The clock skew does not matter if all certificates are valid by both clocks.
    const areValid = foreign.length + faulty.length + faultyAt(nowSeconds - aheadSeconds).length === 0;
    const blockers = areValid ? [] : [clockBlocker(name, aheadSeconds)];
    return { drifts: [], steps: [], blockers, isMemberRefused: false };
  }
  // On a node without a member, a certificate in etcd's directory is the API server's.
  const mayHaveMember = controlPlane.etcd === undefined || Object.hasOwn(controlPlane.etcd.members, name);
  const ofEtcd = mayHaveMember ? faulty.filter(isOfEtcd) : [];
  const others = faulty.filter((certificate) => !ofEtcd.includes(certificate));
  return {
    drifts: [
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
      ...planCaCopy(controlPlane, name, foreign, observations),
      ...renewal(controlPlane, name, ofEtcd, true),
      ...renewal(controlPlane, name, renewableWithRestart(controlPlane, name, others), false),
    ],
    blockers: [
      ...certificateBlockers(name, faulty),
      ...disputed,
      ...(judged.authorities.length === 0 && isApiServerStopped(controlPlane, node) ? [lostCaBlocker(name)] : []),
    ],
    isMemberRefused: ofEtcd.some(({ fault, remedy }) => isRejected(fault) && isSignable(remedy)),
  };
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
    message: `node ${name}: cannot check certificates: the clock is ${skew} the other nodes`,
    nextStep: "compare `date -u` on all nodes and fix time synchronization, then run `quorate preview` again",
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

/**
 * Returns nothing while etcd would reject the restarted API server, which may still have an open connection. The key of an external
 * etcd's CA is usually on another host.
 */
function renewableWithRestart({ nodes }: ControlPlaneDeclaration, name: string, faulty: readonly FaultyCertificate[]) {
  const pod = nodes[name]?.staticPods["kube-apiserver"] ?? {};
  const flag = containerFlag(pod, "--etcd-certfile");
  const client = faulty.find(({ path }) => flag !== undefined && path === (hostPathOf(pod, flag) ?? flag));
  // guard: restart-api-server-without-etcd-client
  if (client !== undefined && isRejected(client.fault) && !isSignable(client.remedy)) return [];
  return faulty;
}

function renewal(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  faulty: readonly FaultyCertificate[],
  ofEtcd: boolean,
): readonly RenewCertificatesStep[] {
  const signable = faulty.filter(({ remedy }) => isSignable(remedy));
  const [first] = signable;
  if (first === undefined) return [];
  const more = signable.length - 1;
  const reason = `${first.path} ${describeFault(first.fault)}${more > 0 ? `, and ${more} more` : ""}`;
  const certificates = signable.flatMap(({ remedy }) => (isSignable(remedy) ? [remedy] : []));
  const moved = ofEtcd ? undefined : moveOf(controlPlane, node);
  const restarted = ofEtcd ? restartedMember(controlPlane, node, signable) : restartedComponents(controlPlane, node);
  const { archiveDirectory } = controlPlane;
  return [
    {
      kind: "renewCertificates",
      node,
      reason,
      certificates,
      archiveDirectory,
      isOfEtcd: ofEtcd,
      ...(restarted === undefined ? {} : { restarted }),
      ...(moved === undefined ? {} : { moved }),
    },
  ];
}

function restartedComponents({ nodes }: ControlPlaneDeclaration, name: string): RenewCertificatesStep["restarted"] {
  const { services = {}, staticPods = {} } = nodes[name] ?? {};
  const service = Object.keys(services).find(isKubelet);
  if (service === undefined) return undefined;
  return { service, programs: Object.keys(staticPods).filter((pod) => controlPlaneComponents.includes(pod)) };
}

/** A member needs a restart only if its CA changes, because etcd reads the trusted CA at startup. */
function restartedMember(
  { nodes, etcd }: ControlPlaneDeclaration,
  name: string,
  faulty: readonly FaultyCertificate[],
): RenewCertificatesStep["restarted"] {
  if (!faulty.some(({ isOfAnother }) => isOfAnother)) return undefined;
  if (etcd?.runner.kind === "systemd") return { service: etcd.runner.unit, programs: [] };
  const service = Object.keys(nodes[name]?.services ?? {}).find(isKubelet);
  return service === undefined ? undefined : { service, programs: ["etcd"] };
}
