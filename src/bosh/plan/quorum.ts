// Decides whether a step would remove a working vote that its group needs. A silent agent says nothing about its member.
//
//   member    its peers                          the step
//   down      anything                           runs
//   other     all work                           runs, with consent in a group of two, or for a single etcd
//   other     enough work for a quorum           needs consent
//   unknown   too few work                       needs consent
//   works     too few work                       is refused

import { type Advice, advice, quorate } from "../../core/advice";
import { type Risk, severalDownRisk } from "../../core/consent/risk";
import type { Hazard } from "../../core/gate";
import { majorityOf } from "../../core/majority";
import type { BoshBlocker, BoshBlockerReason, BoshCause, DiagnosedCase, QuorumGroup } from "../bosh-plan";
import { type DiagnosedInstance, failingProcesses } from "../condition";
import { instanceName, isSameInstance } from "../deployment";
import type { GroupQuorum } from "../director-access";
import { needsDatabase } from "../foundation-components";
import { harm, isDestructive } from "../steps/step-kind";
import { describeCondition } from "./diagnosis";
import { isQuorumProcess, quorumGroupOf } from "./quorum-groups";

type Vote = "works" | "down" | "unknown";

/** `member` is undefined for a voter that matches no instance. */
interface Voter {
  readonly member: DiagnosedInstance | undefined;
  readonly vote: Vote;
}

/** Returns the hazard to the group's quorum if the instance stopped voting now. `incarnation` identifies its VM and the step. */
// guard: bosh-repair-without-safe-quorum
export function voteHazard(
  given: DiagnosedCase,
  target: DiagnosedInstance,
  incarnation: string,
  level: number,
): Hazard<BoshBlocker> | undefined {
  const { declaration, observation } = given;
  const group = quorumGroupOf(declaration, target.instance);
  if (group === undefined) return undefined;
  const voters = votersOf(given, group);
  const ownVote = voters.find(({ member }) => member === target)?.vote ?? reportedVote(given, target);
  // guard: bosh-down-member-has-no-vote
  if (ownVote === "down") return undefined;
  const peers = voters.filter(({ member }) => member !== target);
  const quorum = observation.quorums.get(group.group);
  const failing = peers.filter(({ vote }) => vote !== "works" || isLost(quorum));
  const where = instanceName(target.instance);
  const blocked = (reason: BoshBlockerReason, why: string, nextStep: Advice, risk?: Risk): Hazard<BoshBlocker> => ({
    refusal: { reason, where, message: `cannot repair ${where}: ${why}`, nextStep },
    risk,
  });
  const isSilenceWhy =
    failing.some(({ member }) => member?.isSilent) || (target.isSilent && (failing.length > 0 || peers.length < 2));
  if (group.hasEtcd && group.isFound !== true && quorum?.kind !== "known" && !isSilenceWhy)
    return blocked(
      "quorum-unknown",
      `the quorum status of '${group.group}' is unknown (${quorum?.why ?? "its members were not queried"})`,
      advice`give quorate access to the group's etcd, then run ${quorate("preview")} again`,
    );
  const [left, needed] = [peers.length - failing.length, majorityOf(voters.length)];
  if (failing.length === 0 && (left >= needed || (!group.hasEtcd && peers.length === 0))) return undefined;
  const interruption: Risk = {
    kind: "needed-vote",
    where,
    facts: { incarnation, lastRepairId: isDestructive(level) ? undefined : observation.lastRepairId },
    summary: `repair ${where}, although '${group.group}' may be down until it is back`,
  };
  if (failing.length === 0) {
    const state = target.isSilent ? "may still serve" : "still serves";
    const why = `its ${group.hasEtcd ? "etcd" : "member"} ${state}, and the cluster is down without it; its persistent disk would be kept`;
    return blocked("last-working-copy", why, "choose a time for the downtime", interruption);
  }
  const names = failing.map(({ member }) =>
    member === undefined ? "an undeclared member" : instanceName(member.instance),
  );
  if (left >= needed) {
    const outage = [target.vmCid, ...failing.map(({ member }) => member?.vmCid)].sort().join();
    const risk = severalDownRisk({ cluster: declaration.deployment, members: [where, ...names].sort(), outage });
    return blocked(
      "several-nodes-down",
      `another member of '${group.group}' is also down`,
      "find the common cause",
      risk,
    );
  }
  const why = `only ${left} of ${voters.length} voters would be known to work, and quorum needs ${needed}`;
  const nextStep = target.isSilent
    ? advice`restart the agent on ${where} (\`sv restart agent\`) or power its VM on, then run ${quorate("up")} again`
    : advice`first recover ${failing.map(({ member }, index) => describePeer(names[index], member)).join("; and ")}`;
  return blocked(
    "quorum-would-be-lost",
    why,
    nextStep,
    target.isSilent || ownVote === "unknown" ? interruption : undefined,
  );
}

function describePeer(name = "", member: DiagnosedInstance | undefined): string {
  return member === undefined || member.condition.kind === "running"
    ? name
    : `${name}: ${describeCondition(member.condition)}`;
}

/**
 * Returns a cause for each group that is shown to have no quorum. Without etcd, no Kubernetes component runs on any VM. Another
 * database must be bootstrapped by hand, so a new VM helps neither its failing members nor its clients.
 */
export function lostQuorums(given: DiagnosedCase): readonly BoshCause[] {
  return given.declaration.quorumGroups.flatMap((group): readonly BoshCause[] => {
    const voters = votersOf(given, group);
    const down = voters.filter(({ vote }) => vote === "down").length;
    if (voters.length - down >= majorityOf(voters.length) || (voters.length < 3 && !group.hasEtcd)) return [];
    const affects = given.diagnoses.filter(({ instance, condition }) =>
      failingProcesses(condition).some(({ name, obstacle }) => {
        if (group.hasEtcd) return name.startsWith("kube");
        return instance.group === group.group ? isQuorumProcess(name) : obstacle === undefined && needsDatabase(name);
      }),
    );
    if (affects.length === 0) return [];
    const text = `no quorum: ${down} of ${voters.length} members are down`;
    const defeats = group.hasEtcd ? harm.restartProcess : harm.recreate;
    const code = group.hasEtcd ? "etcd-not-running" : "database-without-quorum";
    return [{ code, where: group.group, text, explains: [], affects, defeats }];
  });
}

/** etcd's own answers beat the agents' reports. */
function votersOf(given: DiagnosedCase, { group }: QuorumGroup): readonly Voter[] {
  const members = given.diagnoses.filter(
    ({ instance, condition }) => instance.group === group && condition.kind !== "errand",
  );
  const quorum = given.observation.quorums.get(group);
  if (quorum?.kind !== "known") return members.map((member) => ({ member, vote: reportedVote(given, member) }));
  return quorum.voters.map(({ instance, isHealthy }): Voter => {
    const member = instance && members.find((own) => isSameInstance(own.instance, instance));
    if (isHealthy) return { member, vote: "works" };
    const reported = member === undefined ? "unknown" : reportedVote(given, member);
    // Without a quorum, a member that is known to run is the one that the others will join.
    if (isLost(quorum)) return { member, vote: reported === "works" ? "works" : "down" };
    return { member, vote: reported === "down" ? "down" : "unknown" };
  });
}

function isLost(quorum: GroupQuorum | undefined): boolean {
  return quorum?.kind === "known" && quorum.voters.every(({ isHealthy }) => !isHealthy);
}

function reportedVote({ observation }: DiagnosedCase, member: DiagnosedInstance): Vote {
  const { instance, vmCid, condition, isSilent } = member;
  const listed = observation.instances?.find((own) => isSameInstance(own.instance, instance));
  if (vmCid === undefined || condition.kind === "vm-missing" || listed?.jobState === "stopped") return "down";
  if (listed !== undefined && listed.desiredState !== "started" && listed.jobState !== "running") return "down";
  if (isSilent) return observation.probes?.get(instanceName(instance)) === false ? "down" : "unknown";
  const states = listed?.processes.filter(({ name }) => isQuorumProcess(name)).map(({ state }) => state) ?? [];
  if (states.length === 0)
    return listed?.jobState === "running" && condition.kind !== "process-failing" ? "works" : "unknown";
  if (states.every((state) => state === "running")) return "works";
  // A process that monit does not monitor may run.
  return states.includes("failing") ? "down" : "unknown";
}
