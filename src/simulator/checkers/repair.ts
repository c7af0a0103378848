// Checks the invariants that every simulated repair run (called a converge) of `up` must keep, whatever the faults were.
// Each checker covers one property, and each violation names its checker. Every checker is tested against a deliberately broken planner.

import { isSettled } from "../../control-plane/control-plane-plan";
import type { ConvergeResult } from "../../control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { isEqualJson, type JsonValue } from "../../core/json";
import { manifestFileName } from "../../nodes/declaration";
import { nodeNames, nodeOf, type World } from "../world";
import { nodeReasons } from "./end";
import type { Violation } from "./violation";

export interface CheckedRun {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly before: World;
  readonly after: World;
  /** The baseline for comparison: the state that `before` reaches after the same time, with the same faults but without any repair. */
  readonly control: World;
  readonly result: ConvergeResult;
  /** A second converge, run right after the first. */
  readonly second: ConvergeResult;
}

/** Returns every invariant that the converge violated. */
export function checkRun(run: CheckedRun): readonly Violation[] {
  return [
    ...checkHarm(run),
    ...checkDirectories(run),
    ...checkArchive(run),
    ...checkReason(run),
    ...checkOthers(run),
    ...checkSecond(run),
  ];
}

/** Checks that the converge caused no harm beyond what the faults cause on their own. */
export function checkHarm({ after, control }: Pick<CheckedRun, "after" | "control">): readonly Violation[] {
  const alone = new Set(control.incidents.map((incident) => incident.node));
  return after.incidents
    .filter((incident) => !alone.has(incident.node))
    .map((incident) => ({ checker: "no-harm", text: `node ${incident.node}: ${incident.text}` }));
}

// Every file in a manifest directory must be declared or must have existed before.
function checkDirectories({ controlPlane, before, after }: CheckedRun): readonly Violation[] {
  return nodeNames(after).flatMap((node) => {
    const declared = Object.keys(controlPlane.nodes[node]?.staticPods ?? {}).map(manifestFileName);
    const known = new Set([...Object.keys(nodeOf(before, node).manifests), ...declared]);
    return Object.keys(nodeOf(after, node).manifests)
      .filter((file) => !known.has(file))
      .map((file) => ({ checker: "clean-directory", text: `node ${node}: ${file} is new in the manifest directory` }));
  });
}

// Every original manifest must still be in the manifest directory or in the archive.
function checkArchive({ before, after }: CheckedRun): readonly Violation[] {
  return nodeNames(after).flatMap((node) => {
    const { manifests, archive } = nodeOf(after, node);
    const kept = [...Object.values(manifests), ...Object.values(archive)].map((file) => file.content as JsonValue);
    return Object.entries(nodeOf(before, node).manifests)
      .filter(([, file]) => !kept.some((content) => isEqualJson(content, file.content as JsonValue)))
      .map(([file]) => ({ checker: "nothing-lost", text: `node ${node}: the original content of ${file} was lost` }));
  });
}

// A converge must either finish all its work or report why it could not.
function checkReason({ result }: CheckedRun): readonly Violation[] {
  const { plan, failures } = result;
  const isNamed = plan.blockers.length > 0 || plan.problems.length > 0 || failures.length > 0 || result.isCancelled;
  if (isSettled(plan) || isNamed) return [];
  const left = plan.drifts.map((drift) => `${drift.node}: ${drift.kind}`).join(", ");
  return [
    { checker: "named-reason", text: `the converge stopped without giving a reason, but drift remains: ${left}` },
  ];
}

// If a node still has drift, the run must report a reason for that node. A problem on another node does not count.
function checkOthers({ result }: CheckedRun): readonly Violation[] {
  const { plan, failures, failureFindings } = result;
  // A cluster-wide problem is reported on only one node, but it counts as the reason for every member that is not voting.
  const isLost = plan.etcd !== undefined && plan.etcd.assessment.quorum === undefined && failures.length > 0;
  const hasEtcdReason = isLost || plan.blockers.some(({ reason }) => nodeReasons[reason] === undefined);
  const members = hasEtcdReason ? (plan.etcd?.assessment.members ?? []) : [];
  // A run changes no node while another operator holds the lock of one.
  const isLocked = plan.blockers.some(({ reason }) => reason === "node-locked");
  const excused = new Set([
    ...(isLocked ? plan.steps.map(({ node }) => node) : []),
    ...members.filter(({ state }) => state !== "voting").map(({ node }) => node),
    ...plan.blockers.map(({ where }) => where),
    ...plan.problems.map(({ where }) => where),
    ...failureFindings.map(({ where }) => where),
  ]);
  // The pods of a node without a member need the quorum too.
  const lacksQuorum = members.length > 0 && plan.etcd?.assessment.quorum === undefined;
  const unexplained = plan.drifts.filter(
    ({ kind, node }) => !lacksQuorum || kind !== "pod-not-running" || members.some((member) => member.node === node),
  );
  const left = [...new Set(unexplained.map((drift) => drift.node))].filter((node) => !excused.has(node));
  return left.map((node) => ({
    checker: "others-repaired",
    text: `node ${node} still has ${plan.drifts
      .filter((drift) => drift.node === node)
      .map(({ kind }) => kind)
      .join(", ")}, and no reason was given`,
  }));
}

// After a complete converge, the next one must do nothing.
function checkSecond({ result, second }: CheckedRun): readonly Violation[] {
  if (!isSettled(result.plan)) return [];
  return second.applied.map((step) => ({
    checker: "second-is-idle",
    text: `the second converge ran ${step.kind} on ${step.node}, although the first left nothing to do`,
  }));
}
