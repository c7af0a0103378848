// Runs every cause check on every node, and groups each symptom under the cause that explains it.

import { type Finding, fault, note } from "../core/finding";
import { findingWithoutPasswords } from "../core/password";
import type { EtcdDeclaration } from "../etcd/declaration";
import { resolveMember } from "../etcd/settings";
import { clusterNoteKinds } from "../nodes/api/checks";
import { findCrashingPods } from "../nodes/api/pending";
import { type NodeObservation, type ObservedNode, observedNode } from "../nodes/observation";
import { type Blame, blamesIn } from "./blame";
import type { Cause } from "./cause";
import { distanceTo } from "./dependencies";
import { decidingErrorsOf } from "./errors/deciding-errors";
import { etcdCauses } from "./etcd";
import { isOnlyMember } from "./etcd/member";
import { componentOf, type FoundCause, groupUnderCauses } from "./grouping";
import { hasDiskFault } from "./host/disk-faults";
import { nodeCauses, vagueCauses } from "./node-causes";
import { type NodeFacts, nodeFacts } from "./node-facts";
import { possibleEffects, requestCauses } from "./requests";
import { requestFails } from "./requests/unrecognised";

/**
 * Ordered from most to least specific. If a component has several causes, all are reported, and its symptoms are listed under the
 * first cause.
 */
export const causes: readonly Cause[] = [...nodeCauses, ...etcdCauses, ...requestCauses, ...vagueCauses];

/**
 * Returns the problems on the nodes: first the causes, each with its symptoms, then the unexplained symptoms. The checks need the
 * diagnostics in the observations (logs, disk space and so on). Without diagnostics, the symptoms are returned unchanged.
 * Passwords are masked.
 */
export function findCauses(...evidence: Parameters<typeof diagnose>): readonly Finding[] {
  return diagnose(...evidence).findings;
}

/** Also returns the settings that the causes and the programs' deciding errors blame. */
export function diagnose(
  observations: readonly NodeObservation[],
  symptoms: readonly Finding[],
  manifestDirectory: string,
  etcd?: EtcdDeclaration,
): { readonly findings: readonly Finding[]; readonly blames: readonly (Blame & { readonly of: string })[] } {
  const observed = observations.flatMap(({ node }) => observedNode(observations, node) ?? []);
  const faultyComponents = (node: ObservedNode) =>
    new Set([
      ...symptoms.filter(({ where, severity }) => where === node.node && severity === "fault").map(componentOf),
      ...findCrashingPods(node).map(({ component }) => component),
    ]);
  const nodes = observed.map((node) => ({
    ...nodeFacts(node, faultyComponents(node), manifestDirectory),
    etcdClient: etcd && resolveMember(etcd, node.node)?.client,
    hasUnreachablePeer: observed.length < observations.length,
  }));
  const failures: Finding[] = [];
  const found = nodes.flatMap((node) => {
    const peers = nodes.filter((other) => other !== node);
    // In a cluster of one, whatever stops the member is the whole reason for a lost quorum.
    const explainsQuorum = (about: string) => distanceTo("etcd", about) !== undefined && isOnlyMember(node, peers);
    const all = causes.flatMap(({ code, find }) => {
      try {
        return find(node, peers).map(({ kind = code, cause, alsoAbout = [], blames = [], ...details }) => ({
          blames: blames.map((blame) => ({ of: details.about, ...blame })),
          finding: fault(kind, node.node, cause, { ...details, code }),
          components: [details.about, ...alsoAbout, ...(explainsQuorum(details.about) ? ["quorum"] : [])],
        }));
      } catch (error) {
        // Bad data from one node must not hide the causes on other nodes.
        const cause = `skipped the ${code} check: could not read the node's diagnostics`;
        failures.push(
          note("cause-not-checked", node.node, cause, {
            about: "host",
            variant: code,
            evidence: (error as Error).message,
          }),
        );
        return [];
      }
    });
    return all.filter((found, index) => !isRedundant(found, all.slice(0, index), node));
  });
  const findings = [...mergeClusterWide(groupUnderCauses(found, symptoms, nodes)), ...failures];
  const ofErrors = () =>
    nodes
      .flatMap(decidingErrorsOf)
      .flatMap(({ about, error }) => blamesIn(error).map((own) => ({ of: about, ...own })));
  return {
    findings: findings.map(findingWithoutPasswords),
    get blames() {
      return [...found.flatMap(({ blames }) => blames), ...ofErrors()];
    },
  };
}

function isOneOf(list: readonly Cause[], { code }: Finding): boolean {
  return list.some((cause) => cause.code === code);
}

/** Checks whether a cause only restates a more specific one on its node, the state of a disk, or the failure of a component that it needs. */
function isRedundant({ finding }: FoundCause, earlier: readonly FoundCause[], node: NodeFacts): boolean {
  const own = componentOf(finding);
  if (own !== "host" && hasDiskFault(node, `${finding.cause} ${finding.evidence}`)) return true;
  const isNeeded = (component: string) => distanceTo(own, component) !== undefined;
  if (isOneOf(vagueCauses, finding))
    return earlier.some(
      (other) =>
        other.components.includes(own) || (isOneOf(requestCauses, other.finding) && other.components.some(isNeeded)),
    );
  if (finding.code === requestFails.code && earlier.some((other) => isOneOf(requestCauses, other.finding))) return true;
  if (!isOneOf(possibleEffects, finding)) return false;
  return node.hasFaultyDependency(own) || earlier.some(({ components }) => components.some(isNeeded));
}

/** Keeps the first node's finding of each fault that every node sees. */
function mergeClusterWide(findings: readonly Finding[]): readonly Finding[] {
  const clusterWide = causes.filter(({ isClusterWide }) => isClusterWide);
  const isRepeat = (finding: Finding, index: number) =>
    (isOneOf(clusterWide, finding) || clusterNoteKinds.includes(finding.kind)) &&
    findings.slice(0, index).some(({ cause }) => cause === finding.cause);
  return findings.filter((finding, index) => !isRepeat(finding, index));
}
