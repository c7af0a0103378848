// Renders an etcd step as the exact shell commands for the etcd version and the runner (monit, systemd or static pod). The runbook
// prints the same commands.

import { renderTemplate } from "../../core/template";
import { renderManifest } from "../../nodes/manifest-text";
import { etcdctlCommand } from "../etcdctl-command";
import { etcdRunnerKinds } from "../runners";
import type { EtcdManifestLocation } from "../runners/runner-kind";
import type { EtcdMemberSettings } from "../settings";
import { type EtcdStep, etcdStepKind } from "../steps";
import { withCondition } from "./step-condition";
import { etcdToolVariables } from "./variables";

/** Renders a step's commands, to be run as root on its node. They run in a subshell that exits on the first failure. */
export function renderEtcdStep(step: EtcdStep): string {
  const { dataDirectory, archiveDirectory, owner } = step.at;
  const manifest = "manifest" in step ? step.manifest : undefined;
  const commands = renderTemplate(`etcd/steps/${step.kind}`, {
    node: step.node,
    reason: step.reason,
    ...etcdToolVariables(step.at, step.probeTimeoutSeconds),
    clientWords: etcdctlCommand(step.at.client, undefined, step.probeTimeoutSeconds),
    memberDirectory: `${dataDirectory}/member`,
    archiveDirectory,
    owner,
    ...runnerVariables(step.at, "place" in step ? step.place : undefined),
    ...(manifest === undefined ? {} : { manifestText: renderManifest(manifest) }),
    ...etcdStepKind(step).variables(step),
  });
  return withCondition(step.node, step.condition, commands, step.probeTimeoutSeconds);
}

function runnerVariables({ runner }: EtcdMemberSettings, place: EtcdManifestLocation | undefined): object {
  const own = etcdRunnerKinds[runner.kind];
  const flags = Object.values(etcdRunnerKinds).map((kind) => [kind.flag, kind === own] as const);
  return { ...Object.fromEntries(flags), ...own.variables(runner, place) };
}
