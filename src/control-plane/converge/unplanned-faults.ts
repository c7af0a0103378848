// The last check before an all-clear. A plan only knows what the declaration covers, so the nodes are also examined as `doctor` does it.

import { withCurrentLogs } from "../../causes/obstacles";
import { advice, quorate, setKey } from "../../core/advice";
import type { Finding } from "../../core/finding";
import { isInconclusiveCode, isTimeoutCode, pendingCode } from "../../core/inconclusive-codes";
import { mapValues } from "../../core/json";
import { changeReasons } from "../../nodes/change-reasons";
import { isKubelet } from "../../nodes/declaration";
import { type NodeObservation, type ObservedNode, valueIn } from "../../nodes/observation";
import { controlPlaneComponents } from "../../nodes/pod";
import { slowCrashKind } from "../../nodes/previous-crash";
import { type Blocker, type Drift, differenceKey, driftKey, type Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { notAMember, unlistedNodes } from "../discover/left-out";
import { rolesOf } from "../discover/roles";
import { diagnoseNodes, withPlanAdvice } from "../doctor/diagnose";
import { findFileFaults } from "../doctor/file-findings";
import { blockerFinding } from "../doctor/findings";
import { podsOn } from "../doctor/live-plan";
import type { DeclaredPodNames } from "../inputs/live-inputs";
import { withoutHash } from "../node-access";
import type { History } from "../plan/history";
import { IgnoredParts } from "../plan/scope/ignored-parts";
import { withSetAsideNodes } from "../plan/scope/set-aside";
import { discoverControlPlane, type ObserveNodes, observeInstalled } from "./discover";
import { withHashes } from "./freshness";

/** A run's last plan, and what it was made from. */
export interface LastPlan {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly podNames: DeclaredPodNames;
  readonly observations: readonly NodeObservation[];
  readonly history: History;
  readonly plan: Plan;
}

const coreComponents = ["host", "runtime", "kubelet", "etcd", "quorum", "api", ...controlPlaneComponents];

/** These say that Quorate may not or cannot query an etcd, and not that it is broken. */
const unobservedCodes = ["etcd-access-denied", "etcd-authentication-on", "etcd-tool-failure", "observation-unknown"];

export interface UnplannedFaults {
  readonly findings: readonly Finding[];
  /** One blocker for each node that timed out or is not verified yet. Such a node may have a fault that was not seen. */
  readonly blockers: readonly Blocker[];
}

/**
 * Returns the faults that `doctor` finds although the plan shows none. No step repairs them. The fault of an undeclared add-on is only a
 * note: another resource may declare it, and be waiting for this one. So is an undeclared etcd that cannot be queried.
 */
export async function findUnplannedFaults(last: LastPlan, observe: ObserveNodes): Promise<UnplannedFaults> {
  if (!isDue(last)) return { findings: [], blockers: [] };
  const isAddOn = ({ where, about = "host" }: Finding): boolean =>
    !coreComponents.includes(about) && last.podNames[where]?.includes(about) !== true;
  const isUnobserved = (code = ""): boolean => last.controlPlane.etcd === undefined && unobservedCodes.includes(code);
  const { examined, livePlan, pendingLinks } = await examine(last, observe);
  return {
    findings: examined
      .filter(({ kind, severity, code }) => kind === slowCrashKind || (severity === "fault" && code !== pendingCode))
      .filter((finding) => !isIntended(finding, last))
      .map((finding) => (isAddOn(finding) || isUnobserved(finding.code) ? { ...finding, severity: "note" } : finding)),
    blockers: [
      ...timeoutBlockers(livePlan, last),
      ...pendingLinks.filter((blocker) => !isIntended({ ...blockerFinding(blocker), about: "etcd" }, last)),
    ],
  };
}

// guard: all-clear-after-timeout
function timeoutBlockers({ blockers }: Plan, last: LastPlan): readonly Blocker[] {
  return blockers.filter((blocker) => isTimeoutCode(blocker.reason) && !isIntended(blockerFinding(blocker), last));
}

/** A plan that only keeps working changes shows no fault either. */
function isDue({ controlPlane, observations, plan }: LastPlan): boolean {
  const kept = new Set(
    plan.differences?.filter(({ kind, answer }) => answer !== "apply" && kind !== "fault").map(differenceKey),
  );
  const isKept = (drift: Drift): boolean => kept.has(driftKey(drift) ?? "");
  const holdsOnlyChanges = plan.blockers.every(({ reason }) => Object.hasOwn(changeReasons, reason));
  if (plan.problems.length > 0 || !holdsOnlyChanges || !plan.drifts.every(isKept)) return false;
  const nodes = observations.filter((node) => node.kind === "observed");
  const isOfControlPlane = (node: ObservedNode): boolean =>
    valueIn(node.etcdData)?.state === "present" ||
    Object.keys(podsOn(node.node, nodes)).some((pod) => coreComponents.includes(pod));
  return controlPlane.etcd !== undefined || nodes.some(isOfControlPlane);
}

async function examine({ controlPlane: declared, history }: LastPlan, observe: ObserveNodes) {
  const { watched, observed, declarable } = await observeWithDiagnostics(declared, observe);
  const observations = observed.map((node) => (node.kind === "observed" ? withCurrentLogs(node) : node));
  // The plan has judged the declared files and certificates, a restore and the retired members.
  const etcd = watched.etcd && { ...watched.etcd, restore: undefined, retired: undefined };
  const nodes = mapValues(watched.nodes, ({ files: _files, ...node }) => node);
  const live = { ...watched, nodes, etcd, certificates: undefined };
  const etcdNextStep =
    declarable === undefined
      ? advice`run ${quorate("doctor")} to see the state of the members`
      : setKey("etcd", declarable);
  const counts = ({ code }: Finding): boolean => !isInconclusiveCode(code);
  const { findings, livePlan, pendingLinks } = diagnoseNodes(live, observations, { etcdNextStep, history, counts });
  const files = findFileFaults(live, observations, findings).filter(({ kind }) => kind !== "file-pending");
  const unlisted =
    declarable === undefined ? [] : unlistedNodes({ controlPlane: watched, observations }).map(notAMember);
  const examined = withPlanAdvice([...findings, ...unlisted, ...files], observations, livePlan);
  return { examined, livePlan, pendingLinks };
}

async function observeWithDiagnostics(declared: ControlPlaneDeclaration, observe: ObserveNodes) {
  if (declared.etcd === undefined) {
    const nodes = mapValues(declared.nodes, ({ files: _files, ...node }) => ({
      ...node,
      staticPods: {},
      services: {},
    }));
    const { controlPlane, observations, etcd } = await discoverControlPlane({ ...declared, nodes }, observe, {
      withClues: true,
    });
    return { watched: controlPlane, observed: observations, declarable: etcd.kind === "seen" ? etcd.etcd : undefined };
  }
  // The plan has compared the members' data, if that was due.
  const wish = withoutHash({ sections: withHashes, withClues: true });
  const services = Object.values(declared.nodes).flatMap((node) => Object.keys(node.services));
  const { watched, observed } = services.some((name) => isKubelet(name) || name === "kube-apiserver")
    ? { watched: declared, observed: await observe(declared, wish) }
    : await observeInstalled(declared, observe, wish);
  return { watched: { ...watched, roles: rolesOf(declared) }, observed, declarable: undefined };
}

/** Checks whether the declaration knows better than `doctor`: the part is ignored, or the node is not meant to run it. */
function isIntended({ kind, where, about, path }: Finding, last: LastPlan): boolean {
  const { controlPlane, observations, podNames, plan } = last;
  const ignored = new IgnoredParts(withSetAsideNodes(controlPlane, observations));
  if (ignored.hasNode(where) || ignored.hasComponent(where, about)) return true;
  if (path !== undefined && ignored.hasFile(where, path)) return true;
  // The faults of such a node may follow from its ignored one, and it is not called in sync.
  if (plan.notes.some((note) => note.kind === "left-alone" && note.where === where)) return true;
  if (!["manifest-missing", "no-manifests", "node-bare"].includes(kind)) return false;
  const pod = kind === "manifest-missing" ? about : "kube-apiserver";
  const hosts = Object.keys(podNames).filter((node) => podNames[node]?.some((name) => name === pod));
  // The simulated worlds of earlier releases have only the pods that their stacks declare.
  const isOldWorld =
    controlPlane.nodes[where]?.access.kind === "simulated" && podNames[where]?.includes("kube-apiserver") === true;
  return (hosts.length > 0 || isOldWorld) && !hosts.includes(where);
}
