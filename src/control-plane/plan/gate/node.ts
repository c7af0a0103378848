// Passes one node's steps through the gate as soon as they are proposed, so that the rest of the plan does not count on a refused step.

import { advice, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import type { Disturbance } from "../../../core/disturbance";
import { gate } from "../../../core/gate";
import { withoutUnitSuffix } from "../../../nodes/files/readers";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import type { NodeStep } from "../../../nodes/steps";
import { disturbancesOf, isTakeBack, type Step, stepKind } from "../../step";
import { mayBootMember } from "../boot/condition";
import type { Hold } from "../holds/hold";
import type { EtcdGuard } from "../propose/etcd";
import { alreadyReported, type Hazards } from "./hazards";
import { memberStopHazards } from "./member-stops";
import { nothingAtStake } from "./standing";

export interface NodeHazardFacts {
  readonly observation: ObservedNode;
  /** False if etcd could start with an empty or unknown data directory, and no step would pause it. */
  readonly canBootEtcd: boolean;
  /** The working programs that may not start again until their files are repaired. */
  readonly keptRunning: readonly string[];
  /** Undefined if etcd is not declared. */
  readonly guard: EtcdGuard | undefined;
  readonly consents: Consents;
}

// guard: node-gate
export function holdNodeRisks(steps: readonly NodeStep[], facts: NodeHazardFacts): Hold {
  const ofMember = (step: NodeStep): Hazards => [
    ...memberStopHazards(step, facts.observation, facts.guard),
    ...unmountedDataHazards(step, facts),
  ];
  const isUnsafe = (step: NodeStep): boolean => disturbancesOf(step).some((own) => isUnsafeStart(own, step, facts));
  const hazardsOf = (step: NodeStep): Hazards => (isUnsafe(step) ? alreadyReported : ofMember(step));
  const verdict = gate(
    steps,
    {
      disturbs: disturbancesOf,
      describe: (step) => stepKind(step).describe(step),
      // The reasons are judged in the finished plan.
      assess: (_disturbance, step) => ({ ...nothingAtStake, hazards: hazardsOf(step) }),
    },
    facts.consents,
  );
  // The node's later steps need the service that would stop etcd.
  const service = verdict.steps.find((step) => "service" in step && !isUnsafe(step));
  const later = service === undefined ? [] : steps.slice(steps.indexOf(service));
  const waits = steps.filter((step) => verdict.steps.some((refused) => awaits(step, refused)));
  return { steps: [...verdict.steps, ...waits, ...later], blockers: verdict.blockers };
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
function unmountedDataHazards(step: NodeStep, { observation, guard }: NodeHazardFacts): Hazards {
  const etcd = valueIn(observation.etcd);
  const directory = etcd?.settings?.configured?.dataDirectory;
  const path = etcd?.data.unmountedPaths?.find((named) => `${directory}/`.startsWith(`${named}/`));
  if (path === undefined || !mayBootMember(step, guard?.etcd.runner)) return [];
  const { node } = observation;
  const message = `refusing to start etcd on ${node} because it could bootstrap a new, empty cluster: ${path} belongs on a disk that is not mounted`;
  const nextStep = advice`mount that disk, or remove it from /etc/fstab if it is gone; then run ${quorate("up")}`;
  return [{ refusal: { reason: "etcd-data-unknown", where: node, message, nextStep } }];
}

/** Checks whether the step waits for a pod or service that the other step starts. */
export function awaits(step: Step, other: Step): boolean {
  if (step.node !== other.node) return false;
  if (step.kind === "waitForService") return "service" in other && other.service === step.service;
  return step.kind === "waitForPod" && disturbancesOf(other).some(({ subject }) => subject === step.pod);
}
