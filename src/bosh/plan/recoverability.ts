// Reports what would block the repair of a healthy deployment. It plans the repair that needs the most, for one member of each quorum
// group: a lost job directory, which takes a new VM.

import { type Finding, fault, note } from "../../core/finding";
import { compareVersions } from "../../core/version";
import type { BoshDeploymentDeclaration, BoshObservation } from "../bosh-plan";
import { instanceName } from "../deployment";
import { canChangeOneInstance, oneInstanceSince } from "../director-version";
import { causeAdvice, isNeededCertificate } from "./causes";
import { planBoshDeployment } from "./deployment";
import { withFoundGroups } from "./quorum-groups";

const noticeDays = 30;

/** An obstacle is a fault of the kind `obstacleKind`. A repair that only needs consent is a note. */
export function checkBoshRecovery(
  declaration: BoshDeploymentDeclaration,
  observation: BoshObservation,
  obstacleKind: string,
): readonly Finding[] {
  const { deployment } = declaration;
  const { instances = [], certificates = [], version, resurrection } = observation;
  const running = instances.filter(({ jobState, isIgnored }) => jobState === "running" && !isIgnored);
  const { quorumGroups } = withFoundGroups(declaration, observation);
  const members = quorumGroups.flatMap(({ group }) => running.find(({ instance }) => instance.group === group) ?? []);
  const refusals = (members.length > 0 ? members : running.slice(0, 1)).flatMap((broken) => {
    const process = { name: "a job", status: "not monitored", hasJobDirectory: false, missingExecutable: undefined };
    const processes = [...broken.processes, { name: process.name, state: "unknown" }];
    const { blockers, putOff } = planBoshDeployment(declaration, {
      ...observation,
      instances: instances.map((own) => (own === broken ? { ...own, jobState: "failing", processes } : own)),
      monit: new Map([[instanceName(broken.instance), { kind: "observed", processes: [process] }]]),
    });
    return [...blockers, ...putOff]
      .filter(({ where }) => where === deployment || where === instanceName(broken.instance))
      .map((blocker) => ({ ...blocker, group: broken.instance.group }));
  });
  const refused = (what: string, code: string, evidence: string, nextStep: string): Finding =>
    fault(obstacleKind, deployment, `in an outage, Quorate would refuse to ${what}`, {
      code,
      variant: what,
      evidence,
      nextStep,
    });
  // Since 270.8, only an admin may read this switch.
  const isAdmin =
    resurrection.isOn !== undefined || (version !== undefined && compareVersions(version, [270, 8, 0]) < 0);
  const expiring = certificates.filter(
    (own) => isNeededCertificate(own) && !own.isExpired && own.daysLeft < noticeDays,
  );
  return [
    ...refusals.map(({ reason, group, message, nextStep }) =>
      reason === "last-working-copy"
        ? note(
            "recovery-needs-consent",
            deployment,
            `replacing a VM of '${group}' stops the cluster, so \`up\` asks for consent while it serves`,
          )
        : refused(
            `replace a VM of '${group}'`,
            reason,
            message,
            String(nextStep).replace(/; to go ahead anyway.*/, ""),
          ),
    ),
    ...(isAdmin
      ? []
      : [
          refused(
            "delete a VM whose jobs cannot be stopped",
            "not-carried-out",
            "the client lacks the scope bosh.admin",
            "keep a client with bosh.admin for outages",
          ),
        ]),
    ...(canChangeOneInstance(version)
      ? []
      : [
          refused(
            "start a stopped instance",
            "needs-whole-deployment",
            "this director would deploy to every instance",
            `upgrade the director to ${oneInstanceSince} or later`,
          ),
        ]),
    ...expiring.map(({ name, expiry }) => {
      const code = "director-certificate-expired";
      return refused(
        `reboot or replace any VM after ${expiry.slice(0, 10)}`,
        code,
        `${name} expires then`,
        causeAdvice({ code }),
      );
    }),
  ];
}
