// Plans the steps that must run before kubespray's playbook. The steps that can fail without harm come first.

import type { PreparationStep } from "../preparation-step";
import { factsOf } from "../recovery";
import type { DerivedInventory } from "./derive";
import type { ChosenProcedure } from "./procedure";
import type { Situation } from "./situation";

/** Returns the preparation steps, in order. */
export function prepareRecovery(
  situation: Situation,
  chosen: ChosenProcedure,
  derived: DerivedInventory,
): readonly PreparationStep[] {
  const { request, brokenEtcd, hasQuorum, renamed } = situation;
  const [firstEtcd = chosen.firstEtcd, ...otherEtcd] = derived.etcd;
  const [firstControlPlane = ""] = derived.controlPlane;
  const withReplacements = (hosts: readonly string[]): readonly string[] => [
    ...hosts,
    ...hosts.flatMap((host) => renamed.get(host) ?? []),
  ];
  const steps: PreparationStep[] = [];
  if (!brokenEtcd.includes(chosen.firstEtcd))
    steps.push({ kind: "preserve", host: firstEtcd, withSnapshot: hasQuorum || request.source.kind === "survivor" });
  if (derived.workers.length > 0) steps.push({ kind: "cacheFacts", hosts: derived.workers });
  if (!hasQuorum) steps.push({ kind: "installEtcd", on: firstEtcd });
  const from = otherEtcd.filter((host) => factsOf(situation.facts, host)?.hasCaKey !== false);
  steps.push({ kind: "placeEtcdCa", on: firstEtcd, from, backup: request.pkiBackup });
  steps.push({ kind: "placeKubernetesPki", on: firstControlPlane, backup: request.pkiBackup });
  if (!hasQuorum) steps.push({ kind: "stageRestore", on: firstEtcd });

  for (const host of withReplacements(hasQuorum ? brokenEtcd : situation.etcdHosts)) {
    // The restore step stops the first host itself.
    if (host !== firstEtcd) steps.push({ kind: "stopAndArchive", host, isOptional: renamed.has(host) });
  }
  if (situation.brokenControlPlane.length > 0)
    steps.push({ kind: "resetControlPlane", hosts: withReplacements(situation.brokenControlPlane) });
  if (hasQuorum) steps.push(...removalSteps(situation, derived, firstEtcd));
  else {
    const memberName = derived.names.after.get(firstEtcd) ?? firstEtcd;
    const snapshot = request.source.kind === "snapshot" ? request.source.path : undefined;
    steps.push({ kind: "restore", on: firstEtcd, memberName, snapshot });
  }
  const of = brokenEtcd.filter((host) => host !== firstEtcd);
  if (of.length > 0 && !situation.isStacked) steps.push({ kind: "deleteCertificates", on: firstEtcd, of });
  steps.push({ kind: "deleteNodes", hosts: [...new Set([...derived.etcd, ...derived.controlPlane])] });
  const servers = situation.controlPlaneHosts.filter((host) => !situation.brokenControlPlane.includes(host));
  if (servers.length > 0)
    steps.push({ kind: "repointEndpoint", hosts: servers, withRestart: !hasQuorum || situation.isRestoredFirst });
  return steps;
}

function removalSteps(situation: Situation, derived: DerivedInventory, via: string): readonly PreparationStep[] {
  return situation.brokenEtcd.flatMap((host): readonly PreparationStep[] => {
    const facts = factsOf(situation.facts, host);
    if (!mayHaveMember(situation, host)) return [];
    const memberName = derived.names.before.get(host) ?? host;
    return [{ kind: "removeMember", via, memberName, memberId: facts?.member?.id }];
  });
}

/** The preflight decides what is removed. Without this step, the move of the certificates carries that task. */
export function mayHaveMember({ facts, isStacked }: Situation, host: string): boolean {
  const seen = factsOf(facts, host);
  return seen === undefined || seen.member !== undefined || isStacked;
}
