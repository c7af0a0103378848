// Collects the evidence that only a repair needs: which groups form a quorum, who votes in them, and whether the director is at fault.

import { valueIn } from "../../nodes/observation";
import type { BoshDeploymentDeclaration, BoshObservation, QuorumGroup } from "../bosh-plan";
import { type DiagnosedInstance, instanceNeedsRepair } from "../condition";
import { instanceName } from "../deployment";
import type { BoshClients, DirectorAccess, GroupQuorum } from "../director-access";
import { isOutage } from "../plan/causes";
import { withFoundGroups } from "../plan/quorum-groups";
import type { DirectorTask } from "../task";

type Evidence = Pick<
  BoshObservation,
  "manifest" | "certificates" | "otherAgents" | "quorums" | "probes" | "lastRepairId"
>;

export async function observeEvidence(
  declaration: BoshDeploymentDeclaration,
  reach: BoshClients,
  listed: Pick<BoshObservation, "placements" | "instances">,
  diagnoses: readonly DiagnosedInstance[],
): Promise<Evidence> {
  const { deployment } = declaration;
  const { director } = reach;
  const manifest = await director.observeManifest(deployment);
  const certificates = valueIn(await director.observeCertificates());
  const otherAgents = isOutage(diagnoses, 1) ? await observeOtherAgents(director, deployment) : undefined;
  const quorums = new Map<string, GroupQuorum>();
  const probes = new Map<string, boolean>();
  let mayHaveSeveralDown = false;
  for (const group of withFoundGroups(declaration, { ...listed, manifest }).quorumGroups) {
    const members = diagnoses.filter(({ instance }) => instance.group === group.group);
    // The check costs one ssh session per member.
    if (!members.some(({ condition }) => instanceNeedsRepair(condition) || condition.kind === "stopped-on-purpose"))
      continue;
    mayHaveSeveralDown ||= members.length >= 4;
    if (group.hasEtcd && reach.quorum !== undefined && !isOutage(members, 1))
      quorums.set(group.group, await reach.quorum.observeQuorum(deployment, group.group, members));
    for (const [name, answers] of await probeSilent(deployment, reach, listed, group, diagnoses))
      probes.set(name, answers);
  }
  const lastRepairId = mayHaveSeveralDown
    ? (await director.observeAllTasks(deployment)).find(isRepairTask)?.id
    : undefined;
  return { manifest, certificates, otherAgents, quorums, probes, lastRepairId };
}

function isRepairTask({ description }: DirectorTask): boolean {
  return /^(apply resolutions|create deployment|(recreate|restart|start) instance)$/.test(description);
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

/**
 * Probes the silent members, from a peer if one responds. The masters of a cluster are open to its workers too. Any other VM must show
 * that it reaches a third one.
 */
async function probeSilent(
  deployment: string,
  { instances }: BoshClients,
  { placements }: Pick<BoshObservation, "placements">,
  { group, hasEtcd }: QuorumGroup,
  diagnoses: readonly DiagnosedInstance[],
): Promise<readonly (readonly [instance: string, answers: boolean])[]> {
  const silent = diagnoses
    .filter(({ instance, condition }) => instance.group === group && condition.kind === "agent-unresponsive")
    .map(({ instance }) => instanceName(instance));
  const targets = placements.filter(({ instance }) => silent.includes(instanceName(instance)));
  const responding = diagnoses.filter(
    ({ vmCid, isSilent, condition }) => vmCid && !isSilent && condition.kind !== "ignored",
  );
  const peers = responding.filter(({ instance }) => instance.group === group);
  // A single silent member needs no probe while all its peers run.
  const size = diagnoses.filter(({ instance }) => instance.group === group).length;
  const isSpare = size > 2 && peers.filter(({ condition }) => condition.kind === "running").length === size - 1;
  const [witness, other] = [...new Set([...peers, ...responding])];
  if (witness === undefined || targets.length === 0 || isSpare) return [];
  const needsControl = !hasEtcd && peers.length === 0;
  const control = needsControl ? placements.find(({ instance }) => instance === other?.instance)?.address : undefined;
  const addresses = [...targets.map(({ address }) => address), control].filter((address) => address !== undefined);
  const answers = await instances.probeVms(deployment, witness.instance, addresses);
  if (needsControl && answers.get(control ?? "") !== true) return [];
  return targets.flatMap(({ instance, address = "" }) => {
    const answer = answers.get(address);
    return answer === undefined ? [] : [[instanceName(instance), answer] as const];
  });
}
