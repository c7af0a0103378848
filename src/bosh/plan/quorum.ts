// Decides whether an instance can be taken down temporarily if its group forms a quorum. Counts the healthy voters that would remain.

import { type Advice, advice, quorate } from "../../core/advice";
import { monthOf, severalDownRisk } from "../../core/consent/risk";
import type { Hazard } from "../../core/gate";
import { majorityOf } from "../../core/majority";
import type {
  BoshBlocker,
  BoshBlockerReason,
  BoshDeploymentDeclaration,
  DeploymentCase,
  QuorumGroup,
} from "../bosh-plan";
import { type InstanceRef, instanceName, isSameInstance } from "../deployment";

export function quorumGroupOf(declaration: BoshDeploymentDeclaration, instance: InstanceRef): QuorumGroup | undefined {
  return declaration.quorumGroups.find(({ group }) => group === instance.group);
}

/** Returns the hazard to the group's quorum if the instance stopped voting now. */
// guard: bosh-repair-without-safe-quorum
export function voteHazard(
  { declaration, observation }: DeploymentCase,
  target: InstanceRef,
): Hazard<BoshBlocker> | undefined {
  const group = quorumGroupOf(declaration, target);
  if (group === undefined) return undefined;
  const quorum = observation.quorums.get(group.group);
  // Quorate cannot query a Galera cluster's quorum. The only safeguard for such groups is to repair one instance at a time.
  if (!group.hasEtcd && quorum === undefined) return undefined;
  const where = instanceName(target);
  const blocked = (reason: BoshBlockerReason, why: string, nextStep: Advice): Hazard<BoshBlocker> => {
    return { refusal: { reason, where, message: `cannot repair ${where}: ${why}`, nextStep } };
  };
  if (quorum?.kind !== "known") {
    const why = quorum?.why ?? "its members were not queried";
    return blocked(
      "quorum-unknown",
      `the quorum status of '${group.group}' is unknown (${why})`,
      advice`give quorate access to the group's etcd, then run ${quorate("preview")} again`,
    );
  }
  const { voters } = quorum;
  const others = voters.filter(({ instance }) => instance === undefined || !isSameInstance(instance, target));
  const healthyAfter = others.filter(({ isHealthy }) => isHealthy).length;
  const needed = majorityOf(voters.length);
  // guard: bosh-repair-loses-quorum
  if (healthyAfter < needed) {
    return blocked(
      "quorum-would-be-lost",
      `only ${healthyAfter} of ${voters.length} voters would be healthy, and quorum needs ${needed}`,
      "recover another member first, or restore the cluster from a named snapshot if quorum is already lost",
    );
  }
  if (healthyAfter === others.length) return undefined;
  const down = others
    .filter(({ isHealthy }) => !isHealthy)
    .map(({ instance }) => (instance === undefined ? "an undeclared member" : instanceName(instance)));
  const members = [where, ...down].sort();
  const outage = `${observation.lastRepairId ?? 0} ${monthOf(quorum.timeSeconds ?? 0)}`;
  return {
    ...blocked("several-nodes-down", `another member of '${group.group}' is also down`, "find the common cause"),
    risk: severalDownRisk({ cluster: declaration.deployment, members, outage }),
  };
}
