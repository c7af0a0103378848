// Lets a restore without a project, and doctor's offer of one, go on without the machines that are gone.

import { advice } from "../../core/advice";
import type { CommandConsents } from "../../core/consent";
import { requireAccepted } from "../../core/consent/require";
import type { Risk } from "../../core/consent/risk";
import { blockedError, hostUnreachableError, inputError } from "../../core/errors";
import { areSameUrls } from "../../core/url";
import { peerUrlsOf } from "../../etcd/membership";
import { memberGoneRisk } from "../../etcd/plan/restore/member-risks";
import type { NodeObservation } from "../../nodes/observation";
import { presenceOverSsh } from "../../nodes/presence";
import type { Blocker } from "../control-plane-plan";
import { findLeftOutMembers } from "../discover/left-out";
import type { ControlPlaneWithRoles } from "../discover/roles";
import { withoutHash } from "../node-access";
import { scopeOf } from "../plan/consents";
import { liveMemberBlocker } from "../plan/machines/missing-members";
import { type DiscoveredControlPlane, discoverControlPlane, type ObserveNodes } from "./discover";

/** The members that are on none of the nodes that answer. */
interface MissingMembers {
  /** The peer URLs of each. */
  readonly members: readonly (readonly string[])[];
  readonly risks: readonly Risk[];
  readonly scope: ReturnType<typeof scopeOf>;
  /** Set if one of their machines is alive. */
  readonly blocker: Blocker | undefined;
}

/** Completes the discovery of some nodes, which may need the source of the restore. */
type Derive<Result> = (nodes: ControlPlaneWithRoles, seen: DiscoveredControlPlane) => Promise<Result>;

/**
 * Derives the control plane to restore, and returns the named machines that it leaves out.
 * @throws RecoveryError if a member that is left out is alive, or if the operator has not confirmed that it is gone.
 */
export async function deriveWithoutDead<Result extends { readonly seen: DiscoveredControlPlane }>(
  nodes: ControlPlaneWithRoles,
  observe: ObserveNodes,
  consents: CommandConsents,
  derive: Derive<Result>,
): Promise<Result & { readonly dead: readonly string[] }> {
  const discover = (some: ControlPlaneWithRoles) =>
    discoverControlPlane(some, observe, undefined, { mayLeaveOut: true });
  const named = await discover(nodes);
  const dead = findDeadMachines(nodes, named.observations);
  if (dead.length > 0) {
    const living = withoutNodes(nodes, dead);
    const rest = await derive(living, await discover(living));
    const declared = dead.flatMap((node) => named.controlPlane.etcd?.members[node] ?? []).map(peerUrlsOf);
    const missing = await findMissingMembers(rest.seen, observe, declared);
    requireGone(missing, consents, dead);
    // Leave the dead machines out only if the operator has accepted the loss of their members.
    if (missing.members.length > 0) return { ...rest, dead };
  }
  const derived = await derive(nodes, named);
  requireGone(await findMissingMembers(derived.seen, observe), consents, []);
  return { ...derived, dead: [] };
}

/** Returns the machines that give no sign of life, if another one answers. */
export function findDeadMachines(
  { nodes }: ControlPlaneWithRoles,
  seen: readonly NodeObservation[],
): readonly string[] {
  if (seen.every(({ kind }) => kind === "unreachable")) return [];
  const silent = seen.filter((own) => own.kind === "unreachable" && presenceOverSsh(own) === "silent");
  // BOSH brings its own VMs back.
  return silent.map(({ node }) => node).filter((node) => nodes[node]?.access.kind !== "bosh");
}

export function withoutNodes(given: ControlPlaneWithRoles, names: readonly string[]): ControlPlaneWithRoles {
  const without = <T>(all: Readonly<Record<string, T>>) =>
    Object.fromEntries(Object.entries(all).filter(([name]) => !names.includes(name)));
  return { ...given, nodes: without(given.nodes), ...(given.roles && { roles: without(given.roles) }) };
}

/** Looks for the machines of the members that the nodes list, and of those in `known`. */
export async function findMissingMembers(
  seen: DiscoveredControlPlane,
  observe: ObserveNodes,
  known: readonly (readonly string[])[] = [],
): Promise<MissingMembers> {
  const { controlPlane } = seen;
  const listed = seen.etcd.kind === "seen" ? findLeftOutMembers(controlPlane, seen.observations) : [];
  const members = [...listed, ...known.filter((urls) => !listed.some((other) => areSameUrls(urls, other)))];
  const peerUrls = members.flat();
  const observations = members.length === 0 ? [] : await observe(controlPlane, withoutHash({ peerUrls }));
  return {
    members,
    risks: members.map(memberGoneRisk),
    scope: scopeOf({ controlPlane, observations }),
    blocker: liveMemberBlocker(members, controlPlane.etcd, observations),
  };
}

function requireGone(
  { members, risks, scope, blocker }: MissingMembers,
  consents: CommandConsents,
  dead: readonly string[],
): void {
  if (blocker !== undefined) throw blockedError(blocker.message, [], { hint: blocker.nextStep, risks: [] });
  // guard: restore-without-unconfirmed-member
  requireAccepted(consents.about(scope), risks, (accept) =>
    dead.length > 0
      ? hostUnreachableError("connect", `${dead.join(" and ")} did not answer, and etcd may still be running there`, {
          hint: advice`bring them back; if they are gone for good, ${accept}, and ${beforePowerOn(dead)}`,
        })
      : inputError("etcd has members that are on none of these nodes, and may still be running", {
          problems: members.map((urls) => `a member at ${urls.join(", ")}`),
          hint: advice`add their nodes with -n; if those machines are gone for good, ${accept}`,
        }),
  );
}

export function beforePowerOn(dead: readonly string[]): string {
  return `keep ${dead.join(" and ")} off; before you power one on, disconnect it from the network, and reinstall it or remove its etcd data, or it could serve the old cluster`;
}
