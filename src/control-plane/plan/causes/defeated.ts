// The rule that holds back the steps that a known cause defeats. It never holds the repair of a node's files or the start of a service.

import { distanceTo } from "../../../causes/dependencies";
import { podNameOf } from "../../../etcd/runners";
import { leaderElectedPods } from "../../../nodes/api/checks";
import { componentOfService } from "../../../nodes/declaration";
import type { Obstacle } from "../../../nodes/obstacle";
import { isPodService } from "../../../nodes/role";
import type { Plan } from "../../control-plane-plan";
import { isWait, type Step } from "../../step";
import type { Hold } from "../hold";

/** Holds the waits that cannot end, and an etcd chain that cannot finish because its members' kubelets cannot run. */
// guard: hold-defeated
export function holdDefeated({ steps, obstacles = [], etcd }: Plan): Hold {
  const current = obstacles.filter(({ isCurrent }) => isCurrent);
  const waits = steps.filter(isWait).filter((step) => isDefeated(step, obstacles));
  const chain = etcd === undefined || podNameOf(etcd.boot.runner) === undefined ? [] : etcd.chain;
  const starts = chain.filter(({ kind }) => kind === "etcdStartMember" || kind === "etcdWaitForMember");
  const isFutile = ({ node }: Step) =>
    current.some((obstacle) => obstacle.cause.where === node && stopsAllPods(obstacle));
  // `restore` previews its steps right after it has put the kubelet's files back, before the kubelet's next start.
  const isRestore = chain.some(({ kind }) => kind === "etcdRestoreSnapshot");
  return { steps: !isRestore && starts.length > 0 && starts.every(isFutile) ? [...waits, ...chain] : waits };
}

export function isDefeated(wait: Step, obstacles: readonly Obstacle[]): boolean {
  return obstacles.some((obstacle) => obstacle.isCurrent && defeats(obstacle, wait));
}

/** Checks whether the step is a wait that cannot end while the obstacle lasts. */
export function defeats(obstacle: Obstacle, step: Step): boolean {
  const { cause, component } = obstacle;
  if (step.node !== cause.where) return false;
  const needsIt = (dependent: string) => distanceTo(dependent, component) !== undefined;
  if (step.kind === "waitForService") return isPodService(step.service) && needsIt(componentOfService(step.service));
  if (step.kind === "waitForNode") return stopsAllPods(obstacle);
  // The etcd plan itself judges a member that starts and exits.
  if (step.kind === "etcdWaitForMember")
    return component === "etcd" && ["runtime", "kubelet"].includes(cause.about ?? "");
  if (step.kind !== "waitForPod") return false;
  if (step.pod === component || stopsAllPods(obstacle)) return true;
  const isServer = component === "etcd" || component === "kube-apiserver";
  return isServer && ["kube-apiserver", ...leaderElectedPods].includes(step.pod);
}

function stopsAllPods({ component }: Obstacle): boolean {
  return component === "kubelet" || component === "runtime";
}
