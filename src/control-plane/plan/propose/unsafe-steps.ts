// Finds the steps of one node that could start etcd without its data, stop a needed member, or restart a program before its files are
// repaired. No consent lifts that, and the rest of the plan must not count on such a step.

import { advice, quorate } from "../../../core/advice";
import type { Disturbance } from "../../../core/disturbance";
import { type Finding, note } from "../../../core/finding";
import { withoutUnitSuffix } from "../../../nodes/files/readers";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import type { NodeStep } from "../../../nodes/steps";
import { type Blocker, distinctBlockers } from "../../control-plane-plan";
import { disturbancesOf, isTakeBack, isWait, type Step } from "../../step";
import { mayBootMember } from "../boot/condition";
import type { Hold } from "../hold";
import type { EtcdGuard } from "./etcd";
import { memberStopBlockers } from "./member-stops";

export interface NodeHazardFacts {
  readonly observation: ObservedNode;
  /** False if etcd could start with an empty or unknown data directory, and no step would pause it. */
  readonly canBootEtcd: boolean;
  /** The working programs that may not start again until their files are repaired. */
  readonly keptRunning: readonly string[];
  /** Undefined if etcd is not declared. */
  readonly guard: EtcdGuard | undefined;
}

// guard: unsafe-node-steps
export function findUnsafeSteps(steps: readonly NodeStep[], facts: NodeHazardFacts): Hold {
  const disturbing = steps.filter((step) => disturbancesOf(step).length > 0);
  // The plan already reports why these wait.
  const starts = disturbing.filter((step) => disturbancesOf(step).some((own) => isUnsafeStart(own, step, facts)));
  const refused = disturbing.flatMap((step) => {
    const blockers = [
      ...memberStopBlockers(step, facts.observation, facts.guard),
      ...unmountedDataBlockers(step, facts),
    ];
    return blockers.length === 0 || starts.includes(step) ? [] : [{ step, blockers }];
  });
  const held = [...starts, ...refused.map(({ step }) => step)];
  // The node's later steps need the service that would stop etcd.
  const service = refused.find(({ step }) => "service" in step)?.step;
  const later = service === undefined ? [] : steps.slice(steps.indexOf(service));
  const waits = steps.filter((step) => isWait(step) && held.some((other) => awaits(step, other)));
  return {
    steps: [...held, ...waits, ...later],
    blockers: distinctBlockers(refused.flatMap(({ blockers }) => blockers)),
    notes: starts.flatMap((step) => noteWaitingRenewal(step, facts)),
  };
}

/** The refusal is about a file, and nothing else connects it with the certificates. */
function noteWaitingRenewal(step: NodeStep, { keptRunning }: NodeHazardFacts): readonly Finding[] {
  if (step.kind !== "renewCertificates") return [];
  const reader = disturbancesOf(step).find(({ subject }) => keptRunning.includes(withoutUnitSuffix(subject)))?.subject;
  const cause = `the certificates are not renewed yet: that restarts ${reader}, whose changed files must be settled first`;
  return reader === undefined ? [] : [note("renewal-waits", step.node, cause, { about: reader })];
}

function isUnsafeStart({ kind, subject }: Disturbance, step: NodeStep, facts: NodeHazardFacts): boolean {
  // guard: boot-etcd-without-data
  if (!facts.canBootEtcd && mayBootMember(step, undefined)) return true;
  // guard: restart-before-files
  if (kind === "process" && !isTakeBack(step) && facts.keptRunning.includes(withoutUnitSuffix(subject))) return true;
  return false;
}

/** A pause would not help: only the member's definition shows that the declared directory is outdated. */
// guard: boot-on-unmounted-disk
function unmountedDataBlockers(step: NodeStep, { observation, guard }: NodeHazardFacts): readonly Blocker[] {
  const etcd = valueIn(observation.etcd);
  const directory = etcd?.settings?.configured?.dataDirectory;
  const path = etcd?.data.unmountedPaths?.find((named) => `${directory}/`.startsWith(`${named}/`));
  if (path === undefined || !mayBootMember(step, guard?.etcd.runner)) return [];
  const { node } = observation;
  const message = `refusing to start etcd on ${node} because it could bootstrap a new, empty cluster: ${path} belongs on a disk that is not mounted`;
  const nextStep = advice`mount that disk, or remove it from /etc/fstab if it is gone; then run ${quorate("up")}`;
  return [{ reason: "etcd-data-unknown", where: node, message, nextStep }];
}

/** Checks whether the step waits for a pod or service that the other step starts. */
export function awaits(step: Step, other: Step): boolean {
  if (step.node !== other.node) return false;
  if (step.kind === "waitForService") return "service" in other && other.service === step.service;
  return step.kind === "waitForPod" && disturbancesOf(other).some(({ subject }) => subject === step.pod);
}
