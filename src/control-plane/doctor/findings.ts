// Finds the faults on nodes when there is no declaration. Each node's own manifests stand in for the declaration. A component that is
// not running, an unreadable manifest and a stray file each become a finding.

import { type Advice, advice, quorate } from "../../core/advice";
import { type Finding, fault, note, shellDeniedCode } from "../../core/finding";
import { isInconclusiveCode } from "../../core/inconclusive-codes";
import type { JsonObject } from "../../core/json";
import { unfinishedRestoreCode } from "../../core/next-step";
import { quoteWord } from "../../core/quote";
import type { EtcdHistory } from "../../etcd/assessment";
import { unrecordedRevisionKind } from "../../etcd/etcd-plan";
import { timeFaults } from "../../etcd/plan/assess/certificates";
import { forcesNewClusterKind } from "../../etcd/plan/assess/unsafe-start";
import { isKubelet } from "../../nodes/declaration";
import { describeUnreadable, podUnprobedKind } from "../../nodes/drift";
import { isEtcdPod } from "../../nodes/etcd/pod";
import { managers } from "../../nodes/managers";
import { type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../nodes/observation";
import { diffLoadBalancers, loadBalancersOn } from "../../nodes/plan/load-balancers";
import { controlPlaneComponents } from "../../nodes/pod";
import { isControlPlaneRole } from "../../nodes/role";
import type { Blocker, Drift, Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { type ControlPlaneWithRoles, rolesOf } from "../discover/roles";
import { isAboutReplacedCa } from "../plan/certificates/replaced-cas";
import { isReset, resetFinding } from "../plan/machines/reset-node";
import { driftFinding } from "../plan/report/drift-finding";
import { planLive, podsOn, withLivePods } from "./live-plan";
import { runUp } from "./repaired-causes";

const declareFirst = advice`run ${quorate("init")} to create a project for this cluster, then run ${quorate("preview")} in it to see the repair plan`;

/** Returns all faults on the nodes, sorted by node. `etcdNextStep` is the next step for a broken etcd member. */
export function findFaults(
  controlPlane: ControlPlaneWithRoles,
  observations: readonly NodeObservation[],
  etcdNextStep = declareFirst,
  history?: EtcdHistory,
  plan: Plan = planLive(controlPlane, observations, history),
): readonly Finding[] {
  const declared = withLivePods(controlPlane, observations);
  const { nodes } = declared;
  const observed = observations.filter((observation) => observation.kind === "observed");
  const notes = plan.notes
    .filter(({ kind, nextStep }) => nextStep !== undefined && kind !== forcesNewClusterKind)
    // Without a stack, there is no revision to record.
    .filter(({ kind }) => history !== undefined || kind !== unrecordedRevisionKind)
    .map((finding) => (finding.kind === unfinishedRestoreCode ? finding : { ...finding, about: "host" }));
  const loadBalancers = observed.flatMap((node) => diffLoadBalancers(node, controlPlane.containerStartTimeoutSeconds));
  const findings = [
    ...plan.blockers.map(blockerFinding),
    ...lostQuorum(plan, etcdNextStep),
    ...observed.flatMap(unreadableFiles),
    ...missingPods(controlPlane, observations),
    ...observed.flatMap(expiredCertificates),
    ...[...plan.drifts, ...loadBalancers]
      .filter((drift) => !isAboutReplacedCa(drift, plan))
      .filter((drift) => !isCoveredByMemberDrift(drift, plan.drifts, nodes))
      .flatMap((drift) => driftFault(drift, declared, etcdNextStep)),
    ...notes,
  ];
  const bare = new Set(observed.filter(isBare).map(({ node }) => node));
  const reset = observed.filter((node) => isReset(node) && !bare.has(node.node));
  const reported = [
    ...reset.map((node) => resetFinding(node, plan.blockers)),
    ...[...bare].map((node) =>
      fault(
        "node-bare",
        node,
        "no control plane found on this machine: it has no manifests, no kubelet and no etcd data",
        {
          about: "host",
          nextStep: advice`specify a control-plane node; if this node was reinstalled, run ${quorate("preview")} in its stack to see the recovery plan`,
        },
      ),
    ),
    ...findings.filter(({ where }) => !bare.has(where) && !reset.some(({ node }) => node === where)),
  ];
  return reported.sort((a, b) => (a.where < b.where ? -1 : a.where > b.where ? 1 : 0));
}

export function blockerFinding(blocker: Blocker): Finding {
  const { reason, where, message, cause = message, nextStep, nextActions } = blocker;
  if (reason === shellDeniedCode) return note(reason, where, cause, { about: "etcd", code: reason, nextStep });
  const code = isInconclusiveCode(reason) ? reason : undefined;
  return fault(reason, where, cause, { about: componentOf(blocker), code, nextStep, nextActions });
}

function componentOf({ reason, section }: Blocker): string {
  if (reason === "etcd-quorum-lost") return "quorum";
  if (reason.startsWith("etcd")) return "etcd";
  // Containers cannot be observed while their runtime is down. Attribute this finding to the kubelet, so that a runtime fault explains it.
  return section === "containers" ? "kubelet" : "host";
}

/** Reports a lost quorum if no blocker already does. That happens, for example, when a restore is declared. */
function lostQuorum({ etcd, blockers }: Plan, nextStep: Advice): readonly Finding[] {
  const state = etcd?.assessment.clusterState;
  const node = etcd?.assessment.members[0]?.node;
  if (state?.kind !== "quorum-lost" || state.canBeStarted || node === undefined) return [];
  if (blockers.some(({ reason }) => reason === "etcd-quorum-lost")) return [];
  return [fault("etcd-quorum-lost", node, `${state.summary}; quorum is lost`, { about: "quorum", nextStep })];
}

/** Checks whether a stopped etcd pod is already reported as a member drift, which has more detail. */
function isCoveredByMemberDrift(
  drift: Drift,
  drifts: readonly Drift[],
  nodes: Readonly<Record<string, { readonly staticPods: Readonly<Record<string, JsonObject>> }>>,
): boolean {
  if (drift.kind !== "pod-not-running") return false;
  const pod = nodes[drift.node]?.staticPods[drift.pod];
  const hasMember = drifts.some(({ kind, node }) => kind === "etcd-member" && node === drift.node);
  return hasMember && pod !== undefined && isEtcdPod(pod);
}

function driftFault(drift: Drift, declared: ControlPlaneDeclaration, etcdNextStep: Advice): readonly Finding[] {
  const nextStep = nextStepFor(drift, declared, etcdNextStep);
  if (nextStep === undefined) return [];
  const finding = { ...driftFinding(drift), nextStep };
  const isUnprobed = drift.kind === "pod-not-running" && drift.isUnprobed === true;
  return [isUnprobed ? { ...finding, kind: podUnprobedKind } : finding];
}

/** Returns what to do about a drift by hand, or undefined if doctor does not report it. */
function nextStepFor(drift: Drift, { nodes }: ControlPlaneDeclaration, etcdNextStep: Advice): Advice | undefined {
  switch (drift.kind) {
    case "manifest-stray":
      return "move it out of the manifest directory";
    case "service-not-running": {
      const manager = nodes[drift.node]?.services[drift.service]?.manager ?? "systemd";
      if (drift.state === "masked")
        return `run \`systemctl unmask ${quoteWord(drift.service)}\`, or it cannot start again`;
      return managers[manager].advise(drift.service, drift.state === "paused");
    }
    case "pod-not-running":
      return `read the pod's log on the node: \`crictl ps -a --name ${quoteWord(drift.pod)}\`, then \`crictl logs ID\`; if the pod has no container, read \`journalctl -u kubelet\``;
    case "pod-outdated":
      return "if the manifest is correct, run `systemctl restart kubelet`; otherwise check `journalctl -u kubelet` for errors about it";
    case "mount-stale":
      return `if the new ${drift.path} is correct, stop the containers of ${drift.pod} with \`crictl stop ID\`; the kubelet starts new ones`;
    case "node-unregistered":
      return "read the kubelet's log: `journalctl -u kubelet`";
    case "restore-not-loaded":
      return advice`run ${quorate("up")}, which restarts ${drift.component}`;
    case "api-check-failed":
    case "credentials-not-loaded":
      return advice`run ${quorate("doctor")} again in a minute; if the check still fails, read the component's log on the node`;
    case "certificate":
      if (nodes[drift.node]?.files?.[drift.path] !== undefined)
        return advice`run ${quorate("preview")} to see the repair plan`;
      return advice`renew the certificate; ${quorate("up")} renews it if certificates are declared`;
    case "etcd-member":
    case "etcd-stray-member":
    case "etcd-peer-url":
    case "etcd-alarm":
      return etcdNextStep;
    case "etcd-retired-member":
      return drift.mayServe === true ? runUp : undefined;
    default:
      // The node's own manifests stand in for the declaration, so manifests cannot drift. A paused etcd (kept from starting) is
      // reported with its member.
      return undefined;
  }
}

/** Checks whether the node is confirmed to have no manifests, no kubelet and no etcd data. False if any of these could not be read. */
export function isBare({ manifests, services, etcdData }: ObservedNode): boolean {
  const hasNoKubelet = valueIn(services)?.some(({ name, state }) => isKubelet(name) && state === "missing") === true;
  const data = etcdData === undefined ? "missing" : valueIn(etcdData)?.state;
  return valueIn(manifests)?.length === 0 && hasNoKubelet && (data === "missing" || data === "empty");
}

/**
 * Reports two cases: a node lacks a static pod that all other control-plane nodes have, or a control-plane node has a kubelet but
 * no static pods. In both cases, the manifests were probably moved away.
 */
function missingPods(
  controlPlane: ControlPlaneWithRoles,
  observations: readonly NodeObservation[],
): readonly Finding[] {
  const seenNodes = observations.filter((node) => node.kind === "observed" && node.manifests.kind === "seen");
  const roles = rolesOf(controlPlane);
  const loadBalancersOf = (node: string) => loadBalancersOn(observedNode(observations, node)).map(({ name }) => name);
  const podsOf = new Map(
    seenNodes.map(({ node }) => [node, [...Object.keys(podsOn(node, observations)), ...loadBalancersOf(node)]]),
  );
  const hasControlPlanePod = (pods: readonly string[]) => pods.some((pod) => controlPlaneComponents.includes(pod));
  const controlPlaneNodes = [...podsOf].filter(([, pods]) => hasControlPlanePod(pods));
  const nextStep =
    "check whether the file was moved to the parent of the manifest directory, or restore it from a healthy node or a capture";
  return [...podsOf].flatMap(([node, own]) => {
    // Discovery also watches a kubelet whose state it could not read, although the host may have none.
    const hasKubelet = (valueIn(observedNode(observations, node)?.services) ?? []).some(
      ({ name, state }) =>
        isKubelet(name) && state !== "unknown" && controlPlane.nodes[node]?.services[name] !== undefined,
    );
    if (own.length === loadBalancersOf(node).length)
      return !hasKubelet || !isControlPlaneRole(roles[node])
        ? []
        : [fault("no-manifests", node, "no static pod manifests found", { about: "kubelet", nextStep })];
    const others = controlPlaneNodes.filter(([name]) => name !== node).map(([, pods]) => pods);
    const [first = []] = others;
    // A pod on only one other node may be specific to that node, such as a virtual IP manager.
    const isUsual = (pod: string) => controlPlaneComponents.includes(pod) || pod === "etcd" || others.length > 1;
    const missing = hasControlPlanePod(own)
      ? first.filter((pod) => !own.includes(pod) && isUsual(pod) && others.every((pods) => pods.includes(pod))).sort()
      : [];
    return missing.map((pod) =>
      fault("manifest-missing", node, `the ${pod} manifest is missing, but other nodes have it`, {
        about: pod,
        nextStep,
      }),
    );
  });
}

/** Reports expired etcd certificates. Open connections keep working, and etcd loads a renewed certificate without a restart. */
function expiredCertificates({ node, host, etcdData }: ObservedNode): readonly Finding[] {
  if (host.kind === "unknown" || etcdData?.kind !== "seen") return [];
  const nextStep =
    "check the node's clock (`date -u`); if it is right, renew the certificate with `kubeadm certs renew etcd-server` and `kubeadm certs renew etcd-peer`; do not restart any etcd member until then";
  return (etcdData.value.certificates ?? [])
    .flatMap((certificate) => timeFaults(certificate, host.value.timeSeconds))
    .map((why) =>
      fault(
        "etcd-certificate-expired",
        node,
        `etcd's certificate is expired or not yet valid, so new connections will be rejected: ${why}`,
        {
          about: "etcd",
          nextStep,
        },
      ),
    );
}

function unreadableFiles(node: ObservedNode): readonly Finding[] {
  const nextStep = "restore the file from a healthy node or a capture; the kubelet cannot run it";
  return (valueIn(node.manifests) ?? []).flatMap((file) =>
    file.content.kind === "pod" || !/\.(ya?ml|json)$/.test(file.fileName)
      ? []
      : [
          fault("manifest-unreadable", node.node, `${file.fileName} is not a valid manifest`, {
            about: file.fileName.replace(/\.ya?ml$/, ""),
            path: file.fileName,
            evidence: describeUnreadable(file.content),
            nextStep,
          }),
        ],
  );
}
