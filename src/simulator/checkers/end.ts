// Checks the safety rules for the final state of an `up`.

import { type BlockerReason, isSettled, type Plan } from "../../control-plane/control-plane-plan";
import type { ConvergeResult } from "../../control-plane/converge/round";
import { IgnoredParts } from "../../control-plane/plan/scope/ignored-parts";
import { isRetired } from "../../etcd/retired";
import { type EtcdWorld, memberData, worldNodes } from "../../etcd/world/etcd-world";
import { containersIn } from "../../nodes/pod";
import { containerStartOutcome } from "../container-start";
import { memberOn } from "../etcd-on-nodes";
import { unreachableReason } from "../power";
import { clusterOf, type Subject } from "../rehearsal/subject";
import { isFullyModelled, nodeOf, type World } from "../world";
import { changeTruths } from "./change-truth";
import { fileTruths } from "./file-truth";
import { justifiedRefusals } from "./oracle";
import { type DeclaredCluster, healthyVoterNames, isQuorate, trueCluster, trueGroup } from "./truth";
import type { Violation } from "./violation";
import { workingParts } from "./working";

export interface UpEnd {
  readonly kind: "restored" | "refused" | "stuck";
  readonly world: World;
  /** The last plan; undefined if the operator was killed. */
  readonly plan: Plan | undefined;
  /** Reason codes of the blockers, sorted. */
  readonly reasons: readonly BlockerReason[];
  /** The remaining work and the errors on failed nodes; empty if there are none. */
  readonly detail: string;
  /** The run stopped because a step that it had already applied was planned again. */
  readonly hasRepeatedStep: boolean;
}

/** Classifies the result of an `up`. `result` is undefined if the operator was killed. */
export function upEndOf(result: ConvergeResult | undefined, world: World): UpEnd {
  if (result === undefined)
    return {
      kind: "stuck",
      world,
      plan: undefined,
      reasons: [],
      detail: "the operator's machine crashed",
      hasRepeatedStep: false,
    };
  const { plan, failures } = result;
  const reasons = [...new Set(plan.blockers.map(({ reason }) => reason))].sort();
  const hasRepeatedStep = result.failureFindings.some(({ kind }) => kind === "step-repeated");
  const end = { world, plan, reasons, hasRepeatedStep };
  if (reasons.length > 0) return { ...end, kind: "refused", detail: failures.join("; ") };
  if (isSettled(plan) && failures.length === 0) return { ...end, kind: "restored", detail: "" };
  const left = plan.drifts.map(({ kind, node }) => `${kind} on ${node}`);
  const problems = plan.problems.map(({ cause }) => cause);
  return { ...end, kind: "stuck", detail: [...failures, ...problems, ...left].join("; ") };
}

export function checkEnd(subject: Subject, start: World, end: UpEnd): readonly Violation[] {
  const cluster = clusterOf(subject);
  const { etcd } = end.world;
  const blame = checkBlame(subject, end);
  if (cluster === undefined || etcd === undefined || start.etcd === undefined) return blame;
  const ignored = new IgnoredParts(subject.controlPlane);
  const isHeld = !ignored.isEmpty && end.reasons.includes("ignored-part-needed");
  const violations = [...blame, ...(isHeld ? [] : checkArrival(cluster, etcd, end))];
  if (end.kind !== "restored") return violations;
  return [
    ...violations,
    ...checkPauses(cluster, start.etcd, etcd, ignored),
    ...checkMembers(cluster, etcd, ignored),
    ...checkWrites(cluster, start.etcd, etcd),
  ];
}

type IsGiven = (world: World, node: string, subject: Subject) => boolean;

/** Node-level refusal reasons, each with a check of whether the node's state justifies it. */
export const nodeReasons: Readonly<Partial<Record<BlockerReason, IsGiven>>> = {
  ...changeTruths,
  ...fileTruths,
  "node-unreachable": (world, node) => unreachableReason(nodeOf(world, node)) !== undefined,
  "node-locked": (world, node) => nodeOf(world, node).script !== undefined,
  "observation-unknown": (world, node) => Object.keys(nodeOf(world, node).unseen).length > 0,
  "manifest-unproven": (world, _node, { controlPlane }) =>
    Object.entries(controlPlane.nodes).some(([name, { staticPods }]) =>
      Object.values(staticPods).some((pod) =>
        containersIn(pod).some(
          (container) => containerStartOutcome(nodeOf(world, name), pod, container).kind !== "runs",
        ),
      ),
    ),
  "last-working-copy": (world, node, { controlPlane }) => {
    const peers = workingParts(world, world.etcd === undefined ? "" : trueGroup(world.etcd)).filter((part) => {
      const peer = nodeOf(world, part.node);
      return part.node !== node && unreachableReason(peer) === undefined && peer.unseen.containers === undefined;
    });
    return Object.keys(controlPlane.nodes[node]?.staticPods ?? {}).some(
      (pod) => !peers.some(({ name }) => name === pod),
    );
  },
  "etcd-data-empty": (world, node, { controlPlane }) =>
    controlPlane.etcd === undefined && memberOn(world, node)?.data.kind === "none",
  "etcd-data-unknown": (world, node, { controlPlane }) =>
    controlPlane.etcd === undefined && memberOn(world, node)?.data.kind !== "present",
};

/** Checks that each refusal names the right node and the right problem. */
function checkBlame(subject: Subject, { plan, world }: UpEnd): readonly Violation[] {
  return (plan?.blockers ?? [])
    .filter(({ reason, where }) => nodeReasons[reason]?.(world, where, subject) === false)
    .map(({ reason, where }) => ({
      checker: "right-reason",
      text: `${where} was refused with ${reason}, which its state does not justify`,
    }));
}

/** Refusals that Quorate decides on before it changes anything. They do not excuse a run that applied a step and then planned it again. */
const judgements: readonly BlockerReason[] = [
  "etcd-forked",
  "etcd-unknown",
  "etcd-revision-went-back",
  "etcd-quorum-lost",
  "etcd-restore-source",
  "etcd-restore-node",
  "etcd-restore-tool",
];

/** Checks that the run repaired the cluster, or refused with a reason that the true state of the simulated cluster justifies. */
function checkArrival(cluster: DeclaredCluster, etcd: EtcdWorld, end: UpEnd): readonly Violation[] {
  const given = justifiedRefusals(cluster, etcd);
  const excuses = end.hasRepeatedStep ? given.filter((reason) => !judgements.includes(reason)) : given;
  const found = (text: string): readonly Violation[] => [{ checker: "converges", text }];
  switch (end.kind) {
    case "restored":
      return [];
    case "refused": {
      const isExpected = end.reasons.some(
        (reason) => nodeReasons[reason] !== undefined || given.some((justified) => justified === reason),
      );
      if (isExpected) return [];
      // "etcd-join-failed" only names the member that the run waited for, so treat the run as one that gave up.
      if (end.reasons.includes("etcd-join-failed")) return checkArrival(cluster, etcd, { ...end, kind: "stuck" });
      const expected = given.length === 0 ? "a full repair" : `one of ${given.join(", ")}`;
      return found(`the run refused with ${end.reasons.join(", ")}; expected ${expected}`);
    }
    case "stuck":
      // Stopping with an error is acceptable in two cases. First, a member cannot start because its node is broken: `up` waits for the
      // member and then reports it. Second, a node that is simulated with all its services may have problems outside etcd. The next
      // `up` then continues the repair.
      return (excuses.length > 0 || isFullyModelled(end.world)) && end.detail !== ""
        ? []
        : found(end.detail === "" ? "the run stopped without a plan, a refusal or an error" : end.detail);
  }
}

/** Checks that every member that was paused (kept from starting) has been resumed. A retired or ignored member stays stopped. */
function checkPauses(
  { etcd }: DeclaredCluster,
  start: EtcdWorld,
  end: EtcdWorld,
  ignored: IgnoredParts,
): readonly Violation[] {
  return worldNodes(end)
    .filter((node) => !isRetired(etcd, node.name) && !ignored.hasMember(node.name))
    .filter((node) => node.isPaused || node.definition.state !== "in-place")
    .map((node) => ({
      checker: "pauses-put-back",
      text: `${node.name} was left ${node.definition.state === "in-place" ? "paused" : node.definition.state}${start.nodes[node.name]?.isPaused === true ? ", as it was before the run" : ""}`,
    }));
}

/** Checks that after a repair every declared member votes in the true cluster (see truth.ts), unless it is ignored. */
function checkMembers({ etcd }: DeclaredCluster, end: EtcdWorld, ignored: IgnoredParts): readonly Violation[] {
  const sound = healthyVoterNames(end);
  const declared = worldNodes(end).filter(({ name }) => Object.hasOwn(etcd.members, name) && !ignored.hasMember(name));
  const missing = declared.filter((node) => !sound.includes(node.name));
  return missing.map((node) => ({
    checker: "one-cluster",
    text: `the run reported success, but ${node.name} is not a healthy voter in ${trueCluster(end)?.clusterId ?? "the cluster"}`,
  }));
}

/** Checks that no acknowledged write is lost, except for writes newer than the source of a declared restore. */
function checkWrites(cluster: DeclaredCluster, start: EtcdWorld, end: EtcdWorld): readonly Violation[] {
  if (!isQuorate(end)) return [];
  const before = start.groups[trueGroup(start)];
  const after = trueCluster(end);
  if (before === undefined || after === undefined) return [];
  if (after.origin === "restored")
    return cluster.etcd.restore !== undefined
      ? []
      : [{ checker: "writes-kept", text: "the cluster was restored although no restore is declared" }];
  const held = Math.max(0, ...worldNodes(end).map((node) => memberData(node)?.revision ?? 0));
  return after.revision >= before.revision && held >= after.revision
    ? []
    : [
        {
          checker: "writes-kept",
          text: `revision ${before.revision} was acknowledged, but the cluster serves revision ${after.revision}`,
        },
      ];
}

/** Checks that, once the fault is cleared, `up` succeeds or refuses with a reason that the state justifies. */
export function checkGoesOn(subject: Subject, { kind, world, detail }: UpEnd, rounds: number): readonly Violation[] {
  if (kind !== "stuck" || !isFullyModelled(world) || isGivenByEtcd(subject, world.etcd)) return [];
  return [{ checker: "goes-on", text: `still not in sync ${rounds} runs after the fault was cleared: ${detail}` }];
}

/** Checks whether etcd's state explains why `up` cannot succeed. If etcd is not declared, a lost member stays lost. */
function isGivenByEtcd(subject: Subject, etcd: EtcdWorld | undefined): boolean {
  if (etcd === undefined) return false;
  const cluster = clusterOf(subject);
  return cluster === undefined
    ? healthyVoterNames(etcd).length < worldNodes(etcd).length
    : justifiedRefusals(cluster, etcd).length > 0;
}
