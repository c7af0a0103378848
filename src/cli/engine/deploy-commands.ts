// preview, up, refresh, destroy: the commands that run a deployment, with their options.

import { type Command, Option } from "commander";
import type { DeploymentKind } from "../../engine/events";
import { exitCodes } from "../../reports/text/verdict";
import { type CommandContext, collect, runCommand, withLocation } from "../context";
import { parseCount } from "../count-option";
import { probeTimeoutOption } from "../probe-timeout-option";
import { type DeployOptions, deploy } from "./deploy";

const defaultParallel = 8;

const descriptions: Readonly<Record<DeploymentKind, string>> = {
  preview: "show what differs on the live nodes and what up would do; changes nothing",
  up: "bring everything to what the program declares",
  refresh: "read the live state and record it; changes no node",
  destroy: "remove the stack's resources from its state; nodes are not touched",
};

const examples: Readonly<Record<DeploymentKind, string>> = {
  preview: "quorate preview --stack prod --expect-no-changes",
  up: "quorate up --stack prod --yes",
  refresh: "quorate refresh --stack prod --yes",
  destroy: "quorate destroy --stack prod",
};

function addDeployCommand(program: Command, context: CommandContext, action: DeploymentKind): void {
  const command = withLocation(program.command(action).description(descriptions[action]))
    .option("-j, --json", "print one JSON document instead of progress")
    .option("--diff", "show every resource too, property by property")
    .option("-p, --parallel <count>", "how many resources are worked on at once", parseCount, defaultParallel)
    .option("--expect-no-changes", `exit with ${exitCodes.unexpectedChanges} when anything is, or would be, changed`)
    .option("--no-continue-on-error", "start nothing new once something has failed")
    .addHelpText("after", `\nExample:\n  ${examples[action]}`);
  if (action === "preview" || action === "up")
    command.option(
      "-n, --node <name>",
      "repair this node alone; where its etcd is replaced, other members take part; repeat it",
      collect,
      [],
    );
  command.option(
    "-t, --target <resource>",
    "leave all other resources as they are, by name or URN; repeat it",
    collect,
    [],
  );
  if (action !== "destroy") command.addOption(probeTimeoutOption());
  if (action !== "refresh") {
    command.addOption(new Option("-r, --refresh [bool]", "read all live state first, or (false) none of it"));
  }
  if (action !== "preview") {
    command
      .option("-y, --yes", "agree beforehand; needed without a terminal")
      .option("-f, --skip-preview", "do not show first what would be done")
      .option("--preview-only", "only show what would be done");
  }
  if (action === "up")
    command.option(
      "--report <file>",
      "write what was done as one HTML file too, mode 0600: topology, time line, steps",
    );
  command.action((options: DeployOptions) => runCommand(context, () => deploy(context, action, options)));
}

export function addDeployCommands(program: Command, context: CommandContext): void {
  for (const action of ["preview", "up", "refresh", "destroy"] as const) addDeployCommand(program, context, action);
}
