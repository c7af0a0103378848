// Defines the preview, up, refresh and destroy commands and their options.

import { type Command, Option } from "commander";
import type { DeploymentKind } from "../../engine/events";
import { exitCodes } from "../../reports/text/verdict";
import { type CommandContext, collect, runCommand, withLocation } from "../context";
import { parseCount } from "../options/count";
import { probeTimeoutOption } from "../options/probe-timeout";
import { type DeployOptions, deploy } from "./deploy";

const defaultParallel = 8;

const descriptions: Readonly<Record<DeploymentKind, string>> = {
  preview: "show drift and the repair plan without changing anything",
  up: "repair and update the nodes to match the declaration",
  refresh: "update the stack's state from the live nodes (read-only)",
  destroy: "remove all resources from the state; nodes are not changed",
};

const examples: Readonly<Record<DeploymentKind, string>> = {
  preview: "quorate preview --stack prod --expect-no-changes",
  up: "quorate up --stack prod --yes",
  refresh: "quorate refresh --stack prod --yes",
  destroy: "quorate destroy --stack prod",
};

function addDeployCommand(program: Command, context: CommandContext, action: DeploymentKind): void {
  const command = withLocation(program.command(action).description(descriptions[action]))
    .option("-j, --json", "print the result as JSON, without progress output")
    .option("--diff", "also show a property-level diff of each resource")
    .option("-p, --parallel <count>", "number of resource operations to run in parallel", parseCount, defaultParallel)
    .option("--expect-no-changes", `exit with code ${exitCodes.unexpectedChanges} if any change is planned or made`)
    .option("--no-continue-on-error", "do not start new operations after a failure")
    .addHelpText("after", `\nExample:\n  ${examples[action]}`);
  if (action === "preview" || action === "up")
    command.option(
      "-n, --node <name>",
      "repair only this node (repeatable); replacing its etcd member also runs steps on other members",
      collect,
      [],
    );
  command.option("-t, --target <resource>", "operate only on this resource, by name or URN (repeatable)", collect, []);
  if (action !== "destroy") command.addOption(probeTimeoutOption());
  if (action !== "refresh") {
    command.addOption(new Option("-r, --refresh [bool]", "refresh all resources first; false disables all refreshing"));
  }
  if (action !== "preview") {
    command
      .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
      .option("-f, --skip-preview", "do not show a preview first")
      .option("--preview-only", "show the preview and exit");
  }
  if (action === "up")
    command.option("--report <file>", "also write an HTML report with the topology, timeline and steps (mode 0600)");
  command.action((options: DeployOptions) => runCommand(context, () => deploy(context, action, options)));
}

export function addDeployCommands(program: Command, context: CommandContext): void {
  for (const action of ["preview", "up", "refresh", "destroy"] as const) addDeployCommand(program, context, action);
}
