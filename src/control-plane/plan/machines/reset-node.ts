// Reports a node on which `kubeadm reset` was run.

import { causes } from "../../../causes";
import { distanceTo } from "../../../causes/dependencies";
import { advice, commandFor, quorate } from "../../../core/advice";
import { type Finding, fault } from "../../../core/finding";
import { restoreNewestBackup } from "../../../core/next-action";
import { observedViews } from "../../../etcd/assessment";
import { describeUnused, findUnusedData, restoreOf } from "../../../etcd/plan/assess/unused-data";
import { viewOf } from "../../../etcd/plan/assess/views";
import { isBlank } from "../../../etcd/planning";
import { type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../../nodes/observation";
import type { Blocker } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";

const wasReset = "was reset, as by `kubeadm reset`: its manifests, certificates and kubeconfigs are gone";
const restore = advice`run ${commandFor(restoreNewestBackup)}, which brings back the files and etcd's data from the newest backup; pass the key of an encrypted backup with --identity`;

export function isReset({ host, manifests }: ObservedNode): boolean {
  return valueIn(host)?.isReset === true && valueIn(manifests)?.length === 0;
}

/** Returns a blocker if no member has data. A repair of the node's files would then only prepare an empty cluster. */
// guard: set-up-reset-node-without-data
export function resetBlockers(
  { etcd }: ControlPlaneDeclaration,
  node: ObservedNode,
  observations: readonly NodeObservation[],
): readonly Blocker[] {
  if (!isReset(node) || etcd === undefined || etcd.restore !== undefined) return [];
  const members = Object.keys({ ...etcd.members, ...etcd.retired })
    .filter((name) => name in etcd.members || observedNode(observations, name) !== undefined)
    .map((name) => valueIn(observedNode(observations, name)?.etcd));
  if (!members.every((member) => member !== undefined && isBlank(member))) return [];
  const [unused] = findUnusedData(observedViews(observations.map(viewOf)), undefined);
  const fromUnused = unused && commandFor({ ...restoreOf(unused), filesFrom: "latest" });
  const newer = unused && fromUnused && advice`run ${fromUnused} to restore ${describeUnused(unused)}; or `;
  const message = `node ${node.node} ${wasReset}, and no etcd member has data`;
  return [
    {
      reason: "node-reset",
      where: node.node,
      message,
      nextStep: advice`${newer ?? ""}${restore}`,
      nextActions: [{ kind: "investigate" }],
    },
  ];
}

/** Returns the finding that stands for all faults of a reset node. */
export function resetFinding({ node }: ObservedNode, blockers: readonly Blocker[]): Finding {
  const nextStep =
    blockers.find(({ reason, where }) => reason === "node-reset" && where === node)?.nextStep ??
    advice`run ${quorate("up")} if another node still has etcd's data, or else ${quorate("restore")}; do not run \`kubeadm init\``;
  return fault("node-reset", node, `this node ${wasReset}`, { about: "host", nextStep });
}

/** Source: kubeadm cmd/phases/reset/cleanupnode.go. Other files in /etc/kubernetes stay, such as an audit policy. */
const erasedPath =
  /\/var\/lib\/kubelet\/|\/etc\/kubernetes\/(pki\/|manifests\/|(admin|super-admin|(bootstrap-)?kubelet|controller-manager|scheduler)\.conf)/;

/** The causes that follow from the kubelet's lost configuration and credentials. */
const kubeletEffects: readonly (string | undefined)[] = [
  "kubelet-configuration-broken",
  "kubelet-credentials-missing",
  "static-pod-path",
  "runtime-elsewhere",
  "cgroup-driver",
];

/** Lists each reset first, and removes its effects. A fault that would remain after the restore stays, such as a full disk. */
export function withoutResetEffects(
  findings: readonly Finding[],
  observations: readonly NodeObservation[],
): readonly Finding[] {
  const isOnResetNode = ({ where }: Finding): boolean => {
    const node = observedNode(observations, where);
    return node !== undefined && isReset(node);
  };
  const others = findings.filter(
    (finding) => finding.kind !== "node-reset" && !(isOnResetNode(finding) && followsFromReset(finding)),
  );
  return [...findings.filter(({ kind }) => kind === "node-reset"), ...others];
}

function followsFromReset({ about = "host", code, path, evidence = "" }: Finding): boolean {
  if (about === "host" || causes.some((known) => known.code === code && known.isOutsideFiles === true)) return false;
  if (kubeletEffects.includes(code)) return true;
  if (path?.startsWith("/") === true) return erasedPath.test(path);
  const isPod = (distanceTo(about, "kubelet") ?? 0) > 0;
  return isPod || erasedPath.test(evidence);
}
