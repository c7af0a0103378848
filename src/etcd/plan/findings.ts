// Reports how etcd differs from the declaration. Also creates notes, which tell the operator about issues that no step handles.

import { advice, quorate } from "../../core/advice";
import { type Finding, note } from "../../core/finding";
import { quoteWord } from "../../core/quote";
import { areSameUrls } from "../../core/url";
import { observedViews } from "../assessment";
import { type EtcdDrift, unrecordedRevisionKind } from "../etcd-plan";
import { etcdOf, keptMembers, type Planning, runnerOf, settingsOf } from "../planning";
import { canBumpRevision, fileToolFor } from "../version";
import { accessBlockers } from "./access";
import { expiredCertificates, expiringCertificates } from "./assess/certificates";
import { retirementDrifts, retirementNotes } from "./assess/retired-state";
import { isTimedOut } from "./assess/timeouts";
import { forcesNewClusterKind } from "./assess/unsafe-start";
import { startedEmptyNotes } from "./assess/unused-data";
import { wantedPeerUrls } from "./members/peer-urls";
import { firstNode } from "./plan-part";
import { etcdctlNotes } from "./tools";

/** Returns the differences from the declaration, by node. */
export function driftsOf(planning: Planning): readonly EtcdDrift[] {
  const { strays, quorum, clusterState } = planning.assessment;
  // If no revision is recorded for the cluster, this run either records the revision or reports a blocker. Neither case is drift.
  const isUnrecorded = clusterState.kind === "unknown" && clusterState.reason === "no-recorded-revision";
  const isQuorumHidden = quorum === undefined && clusterState.kind === "timed-out";
  const first = firstNode(planning);
  const denying = accessBlockers(planning).map(({ where }) => where);
  return [
    ...retirementDrifts(planning),
    ...keptMembers(planning).flatMap((member): readonly EtcdDrift[] => {
      const drifts: EtcdDrift[] = [];
      const { node, name, state, entry } = member;
      const detail = member.evidence.join("; ");
      // A timeout is reported as a blocker, not as drift. If the timeout leaves the quorum unknown, the members that do respond cannot
      // be assessed, so they are not drift either.
      const isOpen = isTimedOut(member) || (isQuorumHidden && ["unknown", "isolated", "starting"].includes(state));
      const isDenied = denying.includes(node) && ["unknown", "half-seen", "tool-failure"].includes(state);
      if (state !== "voting" && !isUnrecorded && !isOpen && !isDenied)
        drifts.push({ kind: "etcd-member", node, member: name, observed: state, detail });
      const desired = wantedPeerUrls(settingsOf(planning, node), entry?.peerUrls ?? []);
      if (entry !== undefined && !areSameUrls(entry.peerUrls, desired))
        drifts.push({ kind: "etcd-peer-url", node, observed: entry.peerUrls.join(","), desired: desired.join(",") });
      const service = etcdOf(planning, node)?.service;
      if (service?.isPaused === true) drifts.push({ kind: "etcd-paused", node, detail: service.detail });
      return drifts;
    }),
    ...strays.map((entry): EtcdDrift => {
      const detail = entry.name === "" ? "added but never started" : "started";
      return { kind: "etcd-stray-member", node: first, member: entry.name || entry.id, detail };
    }),
    ...[...new Set((quorum?.alarms ?? []).map((alarm) => alarm.alarm))].map(
      (alarm): EtcdDrift => ({ kind: "etcd-alarm", node: first, alarm }),
    ),
  ];
}

/** Returns the notes for the operator. */
export function notesOf(planning: Planning): readonly Finding[] {
  return [
    ...startedEmptyNotes(planning.input),
    ...adoptionNotes(planning),
    ...definitionNotes(planning),
    ...certificateNotes(planning),
    ...hashNotes(planning),
    ...etcdctlNotes(planning),
    ...restoreNotes(planning),
    ...unreachableWriterNotes(planning),
    ...retirementNotes(planning),
  ];
}

/** A lost node without a member holds no data, so it does not block a restore. */
function unreachableWriterNotes({ input: { etcd, separateWriters = [] } }: Planning): readonly Finding[] {
  if (etcd.restore === undefined) return [];
  return separateWriters
    .filter(({ isReachable }) => !isReachable)
    .map(({ node }) =>
      note(
        "etcd-writer-unreachable",
        node,
        "the restore cannot stop this API server, which may keep serving old data",
        {
          nextStep: `if ${node} is running, restart its API server after the restore`,
        },
      ),
    );
}

export function adoptionNotes(planning: Planning): readonly Finding[] {
  const { clusterState } = planning.assessment;
  if (clusterState.kind !== "unknown" || clusterState.reason !== "no-recorded-revision") return [];
  const text = `${clusterState.summary}; check the cluster's data before its revision is recorded`;
  const nextStep = servesKubernetes(planning)
    ? "kubectl get namespaces"
    : "etcdctl get '' --prefix --keys-only --limit 20";
  return [note(unrecordedRevisionKind, firstNode(planning), text, { nextStep })];
}

/** Checks whether the store has Kubernetes' data, or a node has an API server. */
function servesKubernetes({ input: { views, separateWriters = [] }, assessment }: Planning): boolean {
  const hasWriter = observedViews(views).some(({ etcd }) => etcd.writers.length > 0);
  return assessment.quorum?.kubeSystem !== undefined || hasWriter || separateWriters.length > 0;
}

/**
 * Warns about expired and expiring certificates. A running member keeps serving with them, so nothing else shows the problem until it
 * restarts. A member whose certificate is already being rejected is reported as drift instead.
 */
function certificateNotes(planning: Planning): readonly Finding[] {
  const isOut = (node: string) =>
    planning.assessment.members.some((member) => member.node === node && member.state === "certificates");
  return observedViews(planning.input.views).flatMap(({ node, etcd, timeSeconds }) => {
    if (isOut(node)) return [];
    const expired = expiredCertificates(etcd, timeSeconds);
    const found = [...expired, ...expiringCertificates(etcd, timeSeconds, planning.input.renewBeforeDays)];
    if (found.length === 0 || !etcd.service.hasProcess) return [];
    const problem =
      expired.length > 0
        ? "has a certificate that is expired or not yet valid (open connections work, but new ones will be rejected)"
        : "has a certificate that expires soon (new connections will then be rejected)";
    const path = etcd.certificates.find(({ role }) => role === "peer" || role === "server")?.path ?? "";
    const command = runnerOf(planning).renewalCommand ?? `openssl x509 -noout -dates -in ${quoteWord(path)}`;
    const kind = expired.length > 0 ? "etcd-certificate-expired" : "etcd-certificate-expiring";
    return [note(kind, node, `etcd ${problem}: ${found.join("; ")}`, { nextStep: command })];
  });
}

function definitionNotes(planning: Planning): readonly Finding[] {
  const forcing = planning.settings.filter(({ node }) => etcdOf(planning, node)?.definition.isForcingNewCluster);
  return forcing.map(({ node }) => {
    const text = "etcd is configured with --force-new-cluster: its next start would remove all other members";
    const nextStep = advice`remove that setting before etcd restarts; ${quorate("up")} removes it from a declared file or manifest`;
    return note(forcesNewClusterKind, node, text, { nextStep });
  });
}

function hashNotes(planning: Planning): readonly Finding[] {
  const { quorum, clusterState } = planning.assessment;
  if (quorum === undefined || clusterState.kind !== "healthy" || quorum.nodes.length < 2) return [];
  if (planning.assessment.hashes?.isCompared === true) return [];
  if (planning.settings.some(({ node }) => etcdOf(planning, node)?.hash.kind === "not-requested")) return [];
  const text =
    "could not compare the voters' data hashes: they were read at different revisions because the cluster is receiving writes";
  return [
    note("etcd-hashes-not-compared", firstNode(planning), text, {
      nextStep: "etcdctl endpoint hashkv --cluster -w table",
    }),
  ];
}

// A restored cluster contains stale objects. Source: kops etcd-manager (masterleases), kubernetes 107457 (watch caches).
const afterRestore = [
  ["nodes", "Node objects of deleted machines may have reappeared", "kubectl get nodes"],
  [
    "master-leases",
    "leases of removed API servers keep stale addresses in the kubernetes service",
    "kubectl get endpointslice kubernetes -n default",
  ],
  [
    "leases",
    "Lease objects and leader elections are stale and expire automatically within a minute",
    "kubectl get leases -A",
  ],
  [
    "volumes",
    "Pods and volume attachments created or deleted since the snapshot may not match what is running",
    "kubectl get volumeattachments",
  ],
] as const;

function restoreNotes(planning: Planning): readonly Finding[] {
  const { quorum } = planning.assessment;
  if (quorum?.isRestored !== true) return [];
  const node = firstNode(planning);
  const tools = etcdOf(planning, node)?.tools;
  const tool = tools && fileToolFor(quorum.version, tools);
  const isBumped = tools !== undefined && tool !== undefined && canBumpRevision(tool, tools);
  const isKubernetes = servesKubernetes(planning);
  const order = isKubernetes ? " (API servers first, then kubelets, controllers and network agents)" : "";
  const hanging = `this etcd version cannot bump the revision: existing watches hang silently until their clients are restarted${order}`;
  const restart = isKubernetes ? "systemctl restart kubelet" : "restart etcd's clients";
  return [
    ...(isBumped ? [] : [note("etcd-revision-not-bumped", node, hanging, { nextStep: restart })]),
    ...(isKubernetes ? afterRestore : []).map(([variant, text, nextStep]) =>
      note("after-restore", node, `after a restore: ${text}`, { variant, nextStep }),
    ),
  ];
}
