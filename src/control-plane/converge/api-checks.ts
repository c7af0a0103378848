// Decides when the API checks run, and how long a run waits for them to pass. They are the last evidence before an all-clear, so a
// repair does not pay for them while it still has other work.

import { findNewCa } from "../../causes/certificates/newer-than-data";
import type { Clock } from "../../core/clock";
import { pendingCode } from "../../core/inconclusive-codes";
import { knownFields } from "../../core/known-fields";
import { answered } from "../../etcd/observation";
import { isEtcdStep } from "../../etcd/steps";
import { leaderElectedPods } from "../../nodes/api/checks";
import { takeoverSeconds } from "../../nodes/api/failures";
import { apiCheckRequest } from "../../nodes/api/request";
import { type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../nodes/observation";
import { hasApiResultsToReport } from "../../nodes/plan/api-health";
import type { Drift, Plan } from "../control-plane-plan";
import type { NodeAccess } from "../node-access";
import { isWait } from "../step";
import { type TransientWait, waitOn } from "./transient-waits";

type Observations = readonly NodeObservation[];
type ApiAccess = Pick<NodeAccess, "checkApi">;

/** After a change, clients reconnect with a back-off, and the Node becomes ready again. */
const waitSecondsAfterChange = 150;

/** Without a change, only a leader election or a brief error can still pass by itself. */
const waitSecondsUnchanged = 20;

/** The time waited is reported in steps of this length, so that the log is not flooded. */
const progressSeconds = 10;

/** Checks whether the node's etcd member is down or has no leader. Requests would then only wait for their timeout. */
export function isLeaderless({ etcd }: ObservedNode): boolean {
  const member = valueIn(etcd);
  const status = answered(member?.status);
  // Discovery also looks for a member on nodes that have none.
  return status === undefined ? member?.data.state === "present" : status.leaderId === undefined;
}

/** Adds the results of the API checks for each node that runs an API server. `timeoutFor` overrides a node's probe timeout. */
export function withApiChecks(
  observations: Observations,
  nodes: ApiAccess,
  timeoutFor?: (node: string) => number,
): Promise<Observations> {
  const check = async (observation: NodeObservation, withWorkers?: true): Promise<NodeObservation> => {
    if (observation.kind !== "observed") return observation;
    const request = apiCheckRequest(observation);
    if (request === undefined || isLeaderless(observation)) return observation;
    const wanted = { ...request, ...knownFields({ withWorkers }) };
    const checked = await nodes.checkApi?.(observation.node, wanted, timeoutFor?.(observation.node));
    if (checked === undefined) return observation;
    const timedOut = checked.isTimedOut ? [...(observation.timedOut ?? []), "api"] : undefined;
    const result = { ...observation, api: checked.api, ...knownFields({ timedOut }) };
    // The workers show whether a new CA has locked the clients out.
    return withWorkers === undefined && findNewCa(result) !== undefined ? check(observation, true) : result;
  };
  return Promise.all(observations.map((observation) => check(observation)));
}

/**
 * Makes a plan. If it would give the all-clear, runs the API checks, and plans again if they show anything.
 * `check` is undefined if the declaration is not a whole control plane.
 */
export async function planWithApiChecks(
  observations: Observations,
  makePlan: (observations: Observations) => Plan | Promise<Plan>,
  check: ((observations: Observations) => Promise<Observations>) | undefined,
): Promise<Plan> {
  const plan = await makePlan(observations);
  if (check === undefined || !(plan.needsApiChecks ?? dependsOnApiChecks(plan))) return plan;
  const checked = await check(observations);
  const hasNews = checked.some((node) => node.kind === "observed" && hasApiResultsToReport(node));
  return { ...(hasNews || plan.needsApiChecks ? await makePlan(checked) : plan), checked };
}

/** Returns an access that repeats no API check that was just made for the plan. */
export function reusingApiChecks(
  nodes: ApiAccess,
  { checked = [] }: Plan,
  timeoutFor: (node: string) => number,
): ApiAccess {
  return {
    checkApi: async (node, request) => {
      const { api, timedOut } = observedNode(checked, node) ?? {};
      if (api?.kind === "seen" && request.withWorkers !== true)
        return { api, isTimedOut: timedOut?.includes("api") === true };
      return nodes.checkApi?.(node, request, timeoutFor(node));
    },
  };
}

/** A client that the API server rejects runs but may not be ready, so that is no reason to skip the checks. */
function dependsOnApiChecks({ drifts, steps, blockers }: Plan): boolean {
  const isUnreadyClient = (drift: Drift) =>
    drift.kind === "pod-not-running" && drift.isUnready === true && leaderElectedPods.some((pod) => pod === drift.pod);
  const hasNoOtherDrift = (node: string) => drifts.every((drift) => drift.node !== node || isUnreadyClient(drift));
  if (!steps.every((step) => isWait(step) && !isEtcdStep(step))) return false;
  return blockers.length + drifts.length === 0 || drifts.some(({ node }) => hasNoOtherDrift(node));
}

/** The wait for failed and pending API checks. A change restarts it. */
export class ApiWait {
  private sinceMs: number | undefined;

  constructor(private readonly clock: Clock) {}

  reset(): void {
    this.sinceMs = undefined;
  }

  /** Returns the wait, or undefined if all checks pass or the wait has timed out. */
  next({ drifts, blockers }: Pick<Plan, "drifts" | "blockers">, hasChanged: boolean): TransientWait | undefined {
    const failed = drifts.find((drift) => drift.kind === "api-check-failed");
    const pending = blockers.find(({ reason }) => reason === pendingCode);
    const wait =
      failed === undefined
        ? pending && waitOn(pending)
        : { key: `${failed.node} ${failed.check}`, message: `${failed.node}: ${failed.problem}` };
    if (wait === undefined) return undefined;
    this.sinceMs ??= this.clock.nowMs();
    const waitedSeconds = Math.ceil((this.clock.nowMs() - this.sinceMs) / 1000);
    // A pending check passes or fails within the takeover time, unless its component keeps restarting.
    const extraSeconds = pending === undefined ? 0 : takeoverSeconds;
    if (waitedSeconds > (hasChanged ? waitSecondsAfterChange : waitSecondsUnchanged) + extraSeconds) return undefined;
    return {
      kind: "waiting-for-node",
      ...wait,
      waitedSeconds: waitedSeconds - (waitedSeconds % progressSeconds),
    };
  }
}
