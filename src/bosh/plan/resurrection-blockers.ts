// Words the reasons why the director would not resurrect as declared, or why that is unknown.

import { type Advice, advice, inProgram, quorate, stackKey } from "../../core/advice";
import { isoTimeText } from "../../core/duration";
import { resurrectionUnknownCode } from "../../core/inconclusive-codes";
import type { BoshBlocker } from "../bosh-plan";
import type { PauseHolder } from "../director-access";
import {
  deleteConfigCommand,
  isPauseName,
  pauseConfigName,
  type ResurrectionConfig,
  resurrectionRuleSchema,
  showConfigCommand,
} from "../resurrection";

/** A deployment that a config disables. `groups` is undefined if it disables all groups. */
export interface DisabledDeployment {
  readonly deployment: string;
  readonly groups: readonly string[] | undefined;
}

const where = "director";
const checkNames = advice`check the declared names with \`bosh deployments\`, then run ${quorate("preview")} again`;

export function repairUnderWay(deployment: string, { host, pid, sinceMs }: PauseHolder): BoshBlocker {
  const since = isoTimeText(sinceMs);
  return {
    reason: "repair-under-way",
    where: deployment,
    message: `another quorate run is repairing '${deployment}': process ${pid} on ${host} paused the resurrector at ${since}`,
    nextStep: `wait for that run; if it is no longer running, remove its pause with \`${deleteConfigCommand(pauseConfigName(deployment))}\``,
  };
}

export function overriddenBlocker(config: ResurrectionConfig, disables: readonly DisabledDeployment[]): BoshBlocker {
  const { name } = config;
  return {
    reason: "resurrection-overridden",
    where,
    message: `resurrection is declared on, but the undeclared config '${name}' disables it for ${describeDisabled(disables)}`,
    nextStep: advice`read it with \`${showConfigCommand(name)}\`; if its owner no longer needs it, run \`${deleteConfigCommand(name)}\`; to keep it, ${keepConfig(config)}`,
  };
}

/** A director can have hundreds of deployments. */
const deploymentsShown = 5;

export function describeDisabled(disables: readonly DisabledDeployment[]): string {
  const shown = disables
    .slice(0, deploymentsShown)
    .map(({ deployment, groups }) => `'${deployment}'${groups === undefined ? "" : ` (${groups.join(", ")})`}`);
  const more = disables.length - shown.length;
  return `${shown.join(", ")}${more === 0 ? "" : ` and ${more} more`}`;
}

function keepConfig({ name, rules }: ResurrectionConfig): Advice {
  const isDeclarable = !isPauseName(name) && rules.every((rule) => resurrectionRuleSchema.safeParse(rule).success);
  const key = inProgram("the input `configs`", stackKey("resurrection.configs"));
  if (!isDeclarable) return advice`declare its rules in ${key}`;
  return advice`add \`${JSON.stringify(name)}: ${JSON.stringify({ rules })}\` to ${key}`;
}

export function unreadableConfigBlocker(name: string, reason: string): BoshBlocker {
  return {
    reason: resurrectionUnknownCode,
    where,
    message: `could not read the resurrection config '${name}', so lost VMs may not be recreated: ${reason}`,
    nextStep: `read it with \`${showConfigCommand(name)}\`; correct it, or remove it with \`${deleteConfigCommand(name)}\``,
  };
}

export function unreadScopeBlocker(name: string, reason: string): BoshBlocker {
  return {
    reason: resurrectionUnknownCode,
    where,
    message: `the resurrection config '${name}' may disable resurrection where it is declared on: ${reason}`,
    nextStep: checkNames,
  };
}

export function unreadDeploymentBlocker(deployment: string, reason: string): BoshBlocker {
  return {
    reason: resurrectionUnknownCode,
    where,
    message: `could not check the resurrection of '${deployment}': ${reason}`,
    nextStep: checkNames,
  };
}

export function unreadSwitchBlocker(reason = "the director does not report it"): BoshBlocker {
  const unmanage = inProgram("remove the BoshResurrection resource", advice`set ${stackKey("resurrection")} to false`);
  return {
    reason: resurrectionUnknownCode,
    where,
    message: `could not read whether the resurrector is on, so the switch is neither checked nor set: ${reason}`,
    nextStep: advice`use a client with the bosh.admin scope and director version 270.8 or newer, or ${unmanage}`,
  };
}
