// Decides whether an instance can be taken down temporarily if its group forms a quorum. Counts the healthy voters that would remain.

import { majorityOf } from "../../core/majority";
import type { BoshBlocker, BoshBlockerReason, BoshDeploymentDeclaration, QuorumGroup } from "../bosh-plan";
import { type InstanceRef, instanceName, isSameInstance } from "../deployment";
import type { DeploymentCase } from "./remedy-parts";

export function quorumGroupOf(declaration: BoshDeploymentDeclaration, instance: InstanceRef): QuorumGroup | undefined {
  return declaration.quorumGroups.find(({ group }) => group === instance.group);
}

/** Returns a blocker if taking the instance down now would put its group's quorum at risk. */
// guard: bosh-repair-without-safe-quorum
export function quorumBlocker(
  { declaration, observation }: DeploymentCase,
  target: InstanceRef,
): BoshBlocker | undefined {
  const group = quorumGroupOf(declaration, target);
  if (group === undefined) return undefined;
  const quorum = observation.quorums.get(group.group);
  // Quorate cannot query a Galera cluster's quorum. The only safeguard for such groups is to repair one instance at a time.
  if (!group.hasEtcd && quorum === undefined) return undefined;
  const where = instanceName(target);
  const blocked = (reason: BoshBlockerReason, why: string, nextStep: string): BoshBlocker => {
    return { reason, where, message: `cannot repair ${where}: ${why}`, nextStep };
  };
  if (quorum?.kind !== "known") {
    const why = quorum?.why ?? "its members were not queried";
    return blocked(
      "quorum-unknown",
      `the quorum status of '${group.group}' is unknown (${why})`,
      "give quorate access to the group's etcd, then run `quorate preview` again",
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
  if (healthyAfter === others.length || declaration.repairSeveral) return undefined;
  return blocked(
    "several-nodes-down",
    `another member of '${group.group}' is also down`,
    "set `repairSeveral` to repair them one at a time",
  );
}
