// Builds the runbook's verification commands, which an operator runs after carrying out a step manually.

import { quoteWord } from "../../core/quote";
import type { StepGuidance } from "../../core/step-kind";
import { etcdctlCommand } from "../etcdctl-command";
import type { EtcdStepBase } from "./step-kind";

/** Returns an etcdctl command for the member on the step's node, with its expected output. */
export function verifyWithEtcdctl(
  { at }: EtcdStepBase,
  subcommand: string,
  shows: string,
): StepGuidance["verification"] {
  return { command: `ETCDCTL_API=3 ${etcdctlCommand(at.client).map(quoteWord).join(" ")} ${subcommand}`, shows };
}

/** Returns a check that the member has no process. Next to a unit, kubespray may run a second etcd, which must keep running. */
export function verifyStopped({ at }: EtcdStepBase, shows: string): StepGuidance["verification"] {
  const exception =
    at.runner.kind === "systemd" ? " (ignore the process of etcd-events.service, if the host has that unit)" : "";
  return { command: "pidof etcd", shows: `${shows}${exception}` };
}

/** Returns a check of the member list. */
export function verifyMemberList(step: EtcdStepBase, shows: string): StepGuidance["verification"] {
  return verifyWithEtcdctl(step, "member list -w table", shows);
}

/** Returns a check of every member's status. By default, it expects all members to be caught up. */
export function verifyEndpointStatus(
  step: EtcdStepBase,
  shows = "one leader, and nearly the same raft index on every member",
): StepGuidance["verification"] {
  return verifyWithEtcdctl(step, "endpoint status --cluster -w table", shows);
}
