// Collects the evidence that only a repair needs: which groups form a quorum, who votes in them, which silent VMs are off, and whether
// the director is at fault.

import { valueIn } from "../../nodes/observation";
import type { BoshDeploymentDeclaration, BoshObservation } from "../bosh-plan";
import { type DiagnosedInstance, instanceNeedsRepair } from "../condition";
import { instanceName } from "../deployment";
import type { BoshClients, DirectorAccess, GroupQuorum } from "../director-access";
import { isOutage } from "../plan/causes";
import { withFoundGroups } from "../plan/quorum-groups";
import { changedInstances, harmOf } from "../step";
import { harm } from "../steps/step-kind";
import type { DirectorTask } from "../task";

type Evidence = Pick<BoshObservation, "manifest" | "otherAgents" | "quorums" | "probes" | "lastRepairId">;

export async function observeEvidence(
  declaration: BoshDeploymentDeclaration,
  reach: BoshClients,
  listed: Pick<BoshObservation, "placements" | "instances" | "attempts" | "manifest">,
  diagnoses: readonly DiagnosedInstance[],
): Promise<Evidence> {
  const { deployment } = declaration;
  const { director } = reach;
  const otherAgents = isOutage(diagnoses, 1) ? await observeOtherAgents(director, deployment) : undefined;
  const quorums = new Map<string, GroupQuorum>();
  const probes = new Map<string, boolean>();
  const probe = async (among: readonly DiagnosedInstance[], isOpen: boolean): Promise<void> => {
    for (const [name, answers] of await probeSilent(deployment, reach, listed, diagnoses, among, isOpen))
      probes.set(name, answers);
  };
  for (const group of withFoundGroups(declaration, listed).quorumGroups) {
    const members = diagnoses.filter(({ instance }) => instance.group === group.group);
    // The check costs one ssh session per member.
    if (!members.some(({ condition }) => instanceNeedsRepair(condition) || condition.kind === "stopped-on-purpose"))
      continue;
    if (group.hasEtcd && reach.quorum !== undefined && !isOutage(members, 1))
      quorums.set(group.group, await reach.quorum.observeQuorum(deployment, group.group, members));
    // A single silent member needs no probe while all its peers run.
    const running = members.filter(({ condition }) => condition.kind === "running");
    if (members.length <= 2 || running.length < members.length - 1) await probe(members, group.hasEtcd);
  }
  const rebooted = listed.attempts
    .filter(({ step }) => harmOf(step) === harm.reboot)
    .flatMap(({ step }) => changedInstances(step).map(instanceName));
  const isTrialInDoubt = diagnoses.some(
    ({ instance, condition }) => condition.kind !== "running" && rebooted.includes(instanceName(instance)),
  );
  if (isTrialInDoubt)
    await probe(
      diagnoses.filter(
        ({ instance }) => !probes.has(instanceName(instance)) && !rebooted.includes(instanceName(instance)),
      ),
      false,
    );
  const lastRepairId = (await director.observeAllTasks(deployment)).find(isRepairTask)?.id ?? 0;
  return { manifest: listed.manifest, otherAgents, quorums, probes, lastRepairId };
}

function isRepairTask({ description, state }: DirectorTask): boolean {
  return (
    state === "done" && /^(apply resolutions|create deployment|(recreate|restart|start) instance)$/.test(description)
  );
}

const deploymentsMax = 3;

/** Returns undefined if the client sees no other deployment with a VM. */
async function observeOtherAgents(director: DirectorAccess, own: string): Promise<BoshObservation["otherAgents"]> {
  const others = (valueIn(await director.observeDeployments()) ?? []).filter((name) => name !== own);
  let found: BoshObservation["otherAgents"];
  for (const other of others.slice(0, deploymentsMax)) {
    const listing = await director.observeInstances(other);
    const states = listing.kind === "listed" ? listing.instances.flatMap(({ jobState }) => jobState ?? []) : [];
    if (states.some((state) => state !== "unresponsive agent")) return "respond";
    if (states.length > 0) found = "silent";
  }
  return found;
}

/** Each VM takes several connections from the one that probes it. */
const probedMax = 16;

/**
 * Probes the silent ones `among` the instances, from a VM of the same group if one responds. Any other VM must show that it reaches a
 * third one, unless the targets are open to it, as the masters of a cluster are to its workers.
 */
async function probeSilent(
  deployment: string,
  { instances }: BoshClients,
  { placements }: Pick<BoshObservation, "placements">,
  diagnoses: readonly DiagnosedInstance[],
  among: readonly DiagnosedInstance[],
  isOpen: boolean,
): Promise<readonly (readonly [instance: string, answers: boolean])[]> {
  const silent = among
    .filter(({ condition }) => condition.kind === "agent-unresponsive")
    .slice(0, probedMax)
    .map(({ instance }) => instanceName(instance));
  const targets = placements.filter(({ instance }) => silent.includes(instanceName(instance)));
  const responding = diagnoses.filter(
    ({ vmCid, isSilent, condition }) => vmCid && !isSilent && condition.kind !== "ignored",
  );
  const peers = responding.filter(({ instance }) => targets.every((own) => own.instance.group === instance.group));
  const [witness, other] = [...new Set([...peers, ...responding])];
  if (witness === undefined || targets.length === 0) return [];
  const needsControl = !isOpen && peers.length === 0;
  const control = needsControl ? placements.find(({ instance }) => instance === other?.instance)?.address : undefined;
  const addresses = [...targets.map(({ address }) => address), control].filter((address) => address !== undefined);
  const answers = await instances.probeVms(deployment, witness.instance, addresses);
  const isSilenceTrusted = !needsControl || answers.get(control ?? "") === true;
  return targets.flatMap(({ instance, address = "" }) => {
    const answer = answers.get(address);
    return answer === true || (answer === false && isSilenceTrusted) ? [[instanceName(instance), answer] as const] : [];
  });
}
