// Builds the entries that a control plane adds to the run record (the log from which the CLI builds its output and reports).
// The entries contain every step, the runbook for the plan, and the observed nodes with their pods, services and etcd members.

import { daysUntil } from "../../certificates/renewal";
import type { Drift, Plan } from "../../control-plane/control-plane-plan";
import { lacksHashes } from "../../control-plane/converge/freshness";
import type { ConvergeEvent } from "../../control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { driftFinding } from "../../control-plane/plan/report/drift-finding";
import { plannedSteps } from "../../control-plane/plan/report/planned-steps";
import { guideStep, type Step, subjectOf, writtenFile } from "../../control-plane/step";
import { findingsOf } from "../../control-plane/text/findings";
import { hiddenCommands, renderRunbook } from "../../control-plane/text/runbook";
import { serviceOf } from "../../control-plane/text/service";
import { renderStep } from "../../control-plane/text/step-command";
import { acceptedField } from "../../core/consent/ids";
import { unreachable } from "../../core/errors";
import type { Finding } from "../../core/finding";
import { pendingCode } from "../../core/inconclusive-codes";
import { knownFields } from "../../core/known-fields";
import type { EtcdClusterState } from "../../etcd/assessment";
import { isTimedOut } from "../../etcd/plan/assess/timeouts";
import { describeManifestDrift, isManifestDrift } from "../../nodes/drift";
import type { DeclaredFiles } from "../../nodes/files/declaration";
import { describeFileDrift, isFileDrift } from "../../nodes/files/drift";
import {
  containersOf,
  isShellDenied,
  type NodeObservation,
  type ObservedNode,
  observedNode,
  valueIn,
} from "../../nodes/observation";
import { manifestPath } from "../../nodes/steps/step-kind";
import { outdatedField } from "../../reports/outdated";
import { memberHealth, type ReportHealth } from "../../reports/report";
import { connectionItem, type RunPlace } from "../../reports/run-record";
import { manifestEvidence, podStatus, reasonsOf, serviceStatus, unresolvedOf } from "../state/control-plane-outputs";
import { changedFilesIn } from "./changed-file";
import { hasSecretDigest, withoutFileDigests } from "./file-digests";
import { type PlanSecrets, shownSecrets } from "./plan-secrets";
import { endEntry, type NewEntry, type RunRequest, stepTitle } from "./recorder";

const clusterHealth: Readonly<Record<EtcdClusterState["kind"], ReportHealth>> = {
  healthy: "up",
  "minority-lost": "partial",
  "timed-out": "unknown",
  "tool-failure": "unknown",
  unknown: "unknown",
  full: "down",
  forked: "down",
  corrupt: "down",
  certificates: "down",
  "quorum-lost": "down",
};

export function seenEntry(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  plan: Plan,
): NewEntry {
  const places = observations.map((observation) => placeOf(observation, controlPlane, plan));
  const unobserved = observations.filter(isShellDenied).map(({ node }) => node);
  const whole = knownFields({
    whole: etcdHealth(plan, unobserved.length === observations.length),
    hashes: hashState(plan, observations),
    service: serviceOf(controlPlane, observations, plan),
  });
  const instances = Object.entries(controlPlane.nodes).flatMap(([name, { access }]) =>
    access.kind === "bosh" ? [[name, access.instance]] : [],
  );
  const certificateEnds = Object.fromEntries(observations.flatMap(earliestExpiryOf));
  const certificateDays = Object.fromEntries(
    Object.entries(certificateEnds).flatMap(([node, endSeconds]) => {
      // The remaining days are unknown if the node's clock was not observed.
      const nowSeconds = valueIn(observedNode(observations, node)?.host)?.timeSeconds;
      return nowSeconds === undefined ? [] : [[node, daysUntil(endSeconds, nowSeconds)] as const];
    }),
  );
  const named = { instances: Object.fromEntries(instances), certificateEnds, certificateDays };
  const isSimulated = Object.values(controlPlane.nodes).some(({ access }) => access.kind === "simulated");
  const optional = { ...(unobserved.length > 0 && { unobserved }), ...(isSimulated && { isSimulated }) };
  return { kind: "seen", of: "nodes", places, ...named, ...whole, ...optional, ...acceptedField(plan.accepted) };
}

function hashState({ etcd }: Plan, observations: readonly NodeObservation[]) {
  if (etcd === undefined) return undefined;
  if (lacksHashes(observations)) return "not-requested" as const;
  return etcd.assessment.hashes?.isCompared === true ? ("compared" as const) : ("not-compared" as const);
}

function etcdHealth({ etcd }: Plan, isUnobserved: boolean): Extract<NewEntry, { kind: "seen" }>["whole"] {
  if (etcd === undefined) return undefined;
  if (isUnobserved) return { name: "etcd", health: "unknown", why: "not observed" };
  const { clusterState, quorum } = etcd.assessment;
  // A certificate problem leaves the cluster serving if it affects only a minority of the members.
  const isServing = clusterState.kind === "certificates" && quorum !== undefined;
  const health = clusterHealth[isServing ? "minority-lost" : clusterState.kind];
  return { name: "etcd", health, why: clusterState.summary, ...knownFields({ headline: clusterState.headline }) };
}

/** Returns the earliest expiry time of a node's certificates and CAs, if they were observed. */
function earliestExpiryOf(observation: NodeObservation): readonly (readonly [node: string, seconds: number])[] {
  const seen = observation.kind === "observed" ? valueIn(observation.certificates) : undefined;
  const expiries = [...(seen?.authorities ?? []), ...(seen?.certificates ?? [])].map(
    ({ notAfterSeconds }) => notAfterSeconds,
  );
  return expiries.length === 0 ? [] : [[observation.node, Math.min(...expiries)]];
}

/** Returns the entry for an event of a running repair. A wait is recorded only when it starts, so its later events return undefined. */
export function eventEntry(
  event: ConvergeEvent,
  controlPlane: ControlPlaneDeclaration,
  secrets: PlanSecrets,
): NewEntry | undefined {
  switch (event.kind) {
    case "planned":
      return seenEntry(controlPlane, event.observations, event.plan);
    case "step-started": {
      const { step } = event;
      const command = secrets.isHidden(step) ? hiddenCommands : withoutFileDigests(renderStep(step), step);
      return { kind: "step-started", ...stepTitle(guideStep(step).title, step.reason), where: step.node, command };
    }
    case "step-ended": {
      const { outcome, step } = event;
      if (outcome.kind === "done") {
        const file = writtenFile(step);
        const replaced = file && outcome.replaced && { node: step.node, path: manifestPath(file), ...outcome.replaced };
        return {
          kind: "step-ended",
          outcome: "done",
          message: "",
          ...knownFields({ replaced }),
          ...changedFilesIn(event, controlPlane, secrets),
        };
      }
      const result = outcome.kind === "locked" ? "refused" : "failed";
      return { kind: "step-ended", outcome: result, message: outcome.message };
    }
    case "waiting": {
      const { step, waitedSeconds } = event;
      if (waitedSeconds > 0) return undefined;
      const target = `${subjectOf(step)} on ${step.node}`;
      return { kind: "said", text: `waiting for ${target}: ${step.reason}`, wait: { target, reason: step.reason } };
    }
    case "waiting-for-node":
      if (event.waitedSeconds > 0) return undefined;
      return { kind: "said", text: `waiting: ${event.message}`, wait: { reason: event.message } };
    default:
      return unreachable(event);
  }
}

/** Returns the entry with the plan as a runbook that an operator can follow manually. */
export function runbookEntry(
  type: string,
  { nodes }: Pick<ControlPlaneDeclaration, "nodes">,
  plan: Plan,
  secrets: PlanSecrets,
  observations: readonly NodeObservation[],
): Extract<NewEntry, { kind: "runbook" }> {
  const name = `${type} (${Object.keys(nodes).sort().join(", ")})`;
  const isHidden = (step: Step): boolean =>
    secrets !== shownSecrets && (secrets.isHidden(step) || hasSecretDigest(step, { nodes, observations, secrets }));
  return { kind: "runbook", text: renderRunbook(name, secrets.mask(plan), isHidden) };
}

function placeOf(observation: NodeObservation, { nodes }: ControlPlaneDeclaration, plan: Plan): RunPlace {
  const { node } = observation;
  const member = plan.etcd?.assessment.members.find((candidate) => candidate.node === node);
  const memberItems =
    member === undefined
      ? []
      : [
          item(
            "etcd member",
            isTimedOut(member) ? "unknown" : memberHealth(member.state),
            member.evidence.join("; ") || member.state,
          ),
        ];
  const pods = Object.keys(nodes[node]?.staticPods ?? {}).sort();
  const services = Object.keys(nodes[node]?.services ?? {}).sort();
  if (observation.kind !== "observed") {
    const parts = [...pods, ...services].map((name) => item(name, "unknown", "the node is not responding"));
    const connection = observation.isSlow === true || isShellDenied(observation) ? "unknown" : "down";
    return { name: node, items: [item(connectionItem, connection, observation.message), ...parts, ...memberItems] };
  }
  return {
    name: node,
    items: [
      item(connectionItem, "up", "reachable"),
      ...pods.map((pod) => podItem(observation, pod, plan)),
      ...services.map((service) => {
        const state = serviceStatus(observation, service);
        return item(service, serviceHealth(state), state);
      }),
      ...memberItems,
      ...fileItems(observation, nodes[node]?.files, plan),
      ...apiItems(node, plan),
    ],
  };
}

/** Lists all declared files as one item. */
function fileItems({ node, files }: ObservedNode, declared: DeclaredFiles | undefined, plan: Plan): RunPlace["items"] {
  if (Object.keys(declared ?? {}).length === 0) return [];
  const drifts = plan.drifts.filter((drift) => drift.node === node);
  const details = drifts.flatMap((drift) => {
    if (isFileDrift(drift)) return describeFileDrift(drift);
    return drift.kind === "certificate" && declared?.[drift.path] !== undefined ? driftFinding(drift).cause : [];
  });
  if (details.length > 0) {
    const isWritten = drifts.filter(({ kind }) => kind === "file-pending").length === details.length;
    const summary = isWritten ? "written but not confirmed" : "differ from the declaration";
    return [{ ...item("files", "partial", details.join("; ")), summary }];
  }
  const isObserved = valueIn(files)?.files.every(({ state }) => state !== "unknown") === true;
  return [isObserved ? item("files", "up", "no drift") : item("files", "unknown", "could not read every file")];
}

/** Lists the API checks only if one fails or is pending, because they do not run during most of a repair. */
function apiItems(node: string, { drifts, blockers }: Plan): RunPlace["items"] {
  const failed = drifts.find(
    (drift) => drift.node === node && (drift.kind === "api-check-failed" || drift.kind === "credentials-not-loaded"),
  );
  const isPending = blockers.some(({ reason, where }) => reason === pendingCode && where === node);
  if (failed === undefined) return isPending ? [item("API", "unknown", "not verified yet")] : [];
  return [{ ...item("API", "partial", driftFinding(failed).cause), summary: "does not work for all clients" }];
}

function serviceHealth(state: string): ReportHealth {
  if (state === "running") return "up";
  return state === "unknown" ? "unknown" : "down";
}

function podItem(observation: ObservedNode, pod: string, plan: Plan): RunPlace["items"][number] {
  const status = podStatus(observation, pod);
  if (status === "unknown") return item(pod, "unknown", "could not list its containers");
  if (status !== "running") return item(pod, "down", manifestEvidence(observation, pod) ?? "not running");
  const drift = plan.drifts.find((found) => "pod" in found && found.pod === pod && found.node === observation.node);
  if (drift === undefined) return item(pod, "up", "running");
  const why = describePodDrift(drift);
  const summary = isUnready(observation, pod) ? undefined : driftSummaries[drift.kind];
  return { ...item(pod, "partial", `running, but ${why}`), ...knownFields({ summary }) };
}

/** Summaries for kinds of drift that do not affect the health of the running pod. */
const driftSummaries: Partial<Record<Drift["kind"], string>> = {
  "manifest-differs": "differs from the declaration",
  "manifest-missing": "has no manifest",
  "manifest-unreadable": "has an unusable manifest",
  "manifest-owner": "has a manifest with the wrong owner",
};

function isUnready(observation: ObservedNode, pod: string): boolean {
  return containersOf(observation, pod)?.some(({ state, ready }) => state === "running" && ready === false) === true;
}

function describePodDrift(drift: Drift): string {
  if (isManifestDrift(drift)) return describeManifestDrift(drift);
  return "reason" in drift ? drift.reason : "its manifest is owned by another user";
}

function item(name: string, health: ReportHealth, detail: string): RunPlace["items"][number] {
  return { name, health, detail };
}

/** Returns the entry with the findings, blockers and planned steps. */
export function planEntry(
  plan: Plan,
  secrets: PlanSecrets,
  { digestKey }: Pick<RunRequest, "digestKey">,
  causes: readonly Finding[] = [],
) {
  const findings = findingsOf(secrets.mask(plan), causes);
  const entry = endEntry({
    blockers: plan.blockers,
    reasons: reasonsOf(plan),
    unresolved: unresolvedOf(plan),
    findings,
    plan: plannedSteps(plan, digestKey),
  });
  return { ...entry, ...outdatedField([...(plan.outdated ?? []), ...(plan.outdatedFiles ?? [])]) };
}
