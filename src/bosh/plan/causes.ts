// Finds the causes that lie outside an instance's VM, and says which remedies each of them defeats. `doctor` reports these causes, and the
// gate holds the defeated remedies.

import { attemptsOn, type BoshAttempt, isRejectedReboot } from "../attempt";
import { boshReasons } from "../blocker-reasons";
import type { BoshBlocker, BoshCause, BoshObservation } from "../bosh-plan";
import { type DiagnosedInstance, failingProcesses } from "../condition";
import { type DirectorCertificate, instanceName } from "../deployment";
import { harm } from "../steps/step-kind";

type DirectorEvidence = Pick<BoshObservation, "certificates" | "otherAgents" | "notListed">;

/** Checks whether a new or rebooted VM needs this certificate to connect and to get its jobs. */
export function isNeededCertificate({ name }: DirectorCertificate): boolean {
  return /^(nats|blobstore)\./.test(name);
}

export function findCauses(
  deployment: string,
  diagnoses: readonly DiagnosedInstance[],
  observation: DirectorEvidence & Pick<BoshObservation, "attempts">,
): readonly BoshCause[] {
  const ofDirector = directorCause(deployment, diagnoses, observation);
  const isAllSilent = ofDirector !== undefined && isOutage(diagnoses, 1);
  return [
    ...(ofDirector === undefined ? [] : [ofDirector]),
    ...(isAllSilent ? [] : zoneCauses(diagnoses, observation.attempts)),
    ...afterRestarts(diagnoses.flatMap(ownCauses), observation.attempts),
  ];
}

/** Checks whether at least `least` of the instances have a VM, and no agent responds. Ignored and stopped instances count too. */
export function isOutage(diagnoses: readonly DiagnosedInstance[], least: number): boolean {
  const withVm = diagnoses.filter(({ vmCid }) => vmCid !== undefined);
  return withVm.length >= least && withVm.every(({ isSilent }) => isSilent === true);
}

/** Returns the outage of the zone that the instance is in. */
export function zoneCauseOf(causes: readonly BoshCause[], { zone }: DiagnosedInstance): BoshCause | undefined {
  return causes.find(({ code, where }) => code === "zone-down" && where === zoneName(zone));
}

export function causeBlocker(cause: BoshCause): BoshBlocker {
  const { code, where, text } = cause;
  return { reason: code, where, message: `${where}: ${text}`, nextStep: causeAdvice(cause).replace(/\.$/, "") };
}

export function causeAdvice({ code }: Pick<BoshCause, "code">): string {
  return `${boshReasons[code].act} ${boshReasons[code].avoid}`;
}

function directorCause(
  deployment: string,
  diagnoses: readonly DiagnosedInstance[],
  { certificates = [], otherAgents, notListed = "" }: DirectorEvidence,
): BoshCause | undefined {
  const silent = diagnoses.filter(({ isSilent }) => isSilent === true);
  const common = { where: deployment, explains: silent, affects: diagnoses, defeats: harm.reattach };
  const expired = certificates.filter((own) => own.isExpired && isNeededCertificate(own));
  if (expired.length > 0) {
    const names = expired.map(({ name, expiry }) => `${name} on ${expiry.slice(0, 10)}`).join(", ");
    return {
      ...common,
      code: "director-certificate-expired",
      text: `a certificate of the director has expired: ${names}`,
    };
  }
  // Source: cloudfoundry/bosh director lib/bosh/director/nats_rpc.rb.
  if (notListed.includes("connecting to NATS"))
    return { ...common, code: "agents-silent", text: "the director cannot connect to its message bus (NATS)" };
  // A VM that the IaaS no longer has is silent for a reason of its own.
  const isUnexplained = silent.some(({ condition }) => condition.kind !== "vm-missing");
  if (!isUnexplained || otherAgents === "respond" || !isOutage(diagnoses, 1)) return undefined;
  const others = otherAgents === "silent" ? ", nor do those of other deployments" : "";
  const agents =
    silent.length === 1
      ? "the deployment's only agent does not respond"
      : `none of the deployment's ${silent.length} agents responds`;
  const text = `${agents} to the director${others}`;
  return { ...common, code: "agents-silent", text };
}

/** A reboot is not defeated. It is the only way to tell hosts that are down from hosts that are back with their VMs powered off. */
function zoneCauses(diagnoses: readonly DiagnosedInstance[], attempts: readonly BoshAttempt[]): readonly BoshCause[] {
  const zones = [...new Set(diagnoses.map(({ zone }) => zone))].sort();
  return zones.flatMap((zone): readonly BoshCause[] => {
    const affects = diagnoses.filter((diagnosed) => diagnosed.zone === zone);
    const explains = affects.filter(({ isSilent }) => isSilent === true);
    const isRejected = explains.some(({ instance }) => attemptsOn(attempts, instance).some(isRejectedReboot));
    if (!isOutage(affects, isRejected ? 1 : 2)) return [];
    const text =
      explains.length === 1
        ? "the zone may be down: its only VM does not respond, and the IaaS could not reboot it"
        : `the zone is down: none of its ${explains.length} VMs responds`;
    return [{ code: "zone-down", where: zoneName(zone), text, explains, affects, defeats: harm.recreate }];
  });
}

function zoneName(zone: string | undefined): string {
  return zone === undefined ? "the default zone" : `zone ${zone}`;
}

/** A restart of a failing process harms nothing, so it is tried on one instance. If that did not help, the cause is confirmed. */
function afterRestarts(causes: readonly BoshCause[], attempts: readonly BoshAttempt[]): readonly BoshCause[] {
  const confirmed = causes
    .filter(
      ({ defeats, affects }) =>
        defeats !== undefined && affects.some(({ instance }) => attemptsOn(attempts, instance).length > 0),
    )
    .map(({ code }) => code);
  return causes.map((cause) =>
    cause.defeats !== undefined && confirmed.includes(cause.code) ? { ...cause, defeats: harm.restartProcess } : cause,
  );
}

/** A new VM gets the same persistent disk and the same certificates. It does replace lost files, and the other disks. */
export function ownCauses(diagnosed: DiagnosedInstance): readonly BoshCause[] {
  const { instance, condition, fullDisks } = diagnosed;
  const failing = failingProcesses(condition);
  const common = { where: instanceName(instance), explains: [diagnosed], affects: [diagnosed] };
  const isUnexplained = failing.length > 0 && failing.every(({ obstacle }) => obstacle === undefined);
  const usages = fullDisks.map(({ name, percent, of }) => `the ${name} disk has ${percent} % of its ${of} in use`);
  const isKept = isUnexplained && fullDisks.some(({ name }) => name === "persistent");
  const expired = [...new Set(failing.flatMap(({ expiredCertificate }) => expiredCertificate ?? []))];
  const ofDisk: BoshCause = {
    ...common,
    code: "vm-disk-full",
    text: usages.join(", "),
    defeats: isKept ? harm.recreate : undefined,
  };
  const ofCertificate: BoshCause = {
    ...common,
    code: "job-certificate-expired",
    text: `a certificate of a failing job has expired: ${expired.join(", ")}`,
    defeats: isUnexplained ? harm.recreate : undefined,
  };
  return [...(usages.length > 0 ? [ofDisk] : []), ...(expired.length > 0 ? [ofCertificate] : [])];
}
