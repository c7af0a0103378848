// Tells which nodes an operator has set aside with `bosh stop` or `bosh ignore`. The planner leaves them alone, and so must every step that
// does not come from it.

import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import { changesMember, isWait, type Step } from "../../control-plane/step";
import type { Clock } from "../../core/clock";
import { isRecoveryError } from "../../core/errors";
import { isEtcdStep } from "../../etcd/steps";
import type { AccessDeclaration } from "../../nodes/declaration";
import { type NodeObservation, type Section, seen, unknown, valueIn } from "../../nodes/observation";
import { type BoshInstance, instanceName } from "../deployment";
import type { DirectorAccess } from "../director-access";

export type BoshAccess = Extract<AccessDeclaration, { kind: "bosh" }>;

/** Only the full listing shows `bosh ignore`, and it queries every agent. */
const listingAgeMsMax = 30_000;

export function withSetAside(
  nodes: NodeAccess,
  controlPlane: ControlPlaneDeclaration,
  directorOf: (access: BoshAccess) => Promise<DirectorAccess>,
  clock: Clock,
): NodeAccess {
  const listings = new Map<string, { atMs: number; readonly instances: Promise<Section<readonly BoshInstance[]>> }>();
  const commandOf = async (node: string): Promise<Section<NodeObservation["setAsideBy"]>> => {
    const access = controlPlane.nodes[node]?.access;
    if (access?.kind !== "bosh") return seen(undefined);
    const key = JSON.stringify([access.director, access.deployment]);
    const known = listings.get(key);
    const isFresh = known !== undefined && clock.nowMs() - known.atMs <= listingAgeMsMax;
    const listing = isFresh ? known : { atMs: Number.POSITIVE_INFINITY, instances: list(access, directorOf) };
    listings.set(key, listing);
    const instances = await listing.instances;
    listing.atMs = Math.min(listing.atMs, clock.nowMs());
    if (instances.kind === "unknown") return instances;
    const own = instances.value.find(({ instance }) => instanceName(instance) === access.instance);
    if (own?.isIgnored === true) return seen("bosh ignore");
    return seen(own === undefined || own.desiredState === "started" ? undefined : "bosh stop");
  };
  const refuse = async (step: Step) => {
    if (isWait(step) || (isEtcdStep(step) && !changesMember(step))) return undefined;
    const command = await commandOf(step.node);
    const failed = (message: string) => ({ kind: "failed", message }) as const;
    if (command.kind === "unknown")
      return failed(`could not check whether ${step.node} is stopped or ignored: ${command.reason}`);
    // guard: step-on-set-aside-node
    if (command.value !== undefined) return failed(`${step.node} is left alone because of \`${command.value}\``);
    return undefined;
  };
  return {
    ...nodes,
    observe: async (node, request) => {
      const [observation, command] = await Promise.all([nodes.observe(node, request), commandOf(node)]);
      return valueIn(command) === undefined ? observation : { ...observation, setAsideBy: valueIn(command) };
    },
    apply: async (step) => (await refuse(step)) ?? nodes.apply(step),
    deliver: async (step, from) => (await refuse(step)) ?? nodes.deliver(step, from),
  };
}

async function list(
  access: BoshAccess,
  directorOf: (access: BoshAccess) => Promise<DirectorAccess>,
): Promise<Section<readonly BoshInstance[]>> {
  try {
    const listing = await (await directorOf(access)).observeInstances(access.deployment);
    return listing.kind === "listed" ? seen(listing.instances) : unknown(listing.outcome.message);
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return unknown(error.message);
  }
}
