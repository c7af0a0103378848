// `quorate init`: a project of one's own, for a control plane that is there already: a folder with a program of three lines, the
// captured declaration, and this package.

import * as fs from "node:fs";
import * as path from "node:path";
import type { Command } from "commander";
import { stringify } from "yaml";
import { inputError } from "../core/errors";
import { type CaptureOptions, lookToCapture } from "./capture";
import { ask, type CommandContext, hasTerminal, runCommand } from "./context";
import { withNodes } from "./node-option";
import { type Link, linkPackages } from "./project/links";
import {
  dependenciesOf,
  guardProject,
  localPathOutside,
  projectName,
  quorateSpec,
  readPackage,
  useLinkedPackage,
  usesPublicName,
  vendorTarball,
} from "./project/npm-files";
import { programFile, programText, projectSettings } from "./project/program";

interface InitOptions extends Omit<CaptureOptions, "cwd"> {
  readonly json?: boolean;
}

export function register(program: Command, context: CommandContext): void {
  const command = program
    .command("init [folder]")
    .description("make a project of your own for a control plane that is there already, and capture it");
  withNodes(command)
    .option("-s, --stack <name>", "the stack to write", "prod")
    .option("--no-etcd", "declare no etcd: its members are then neither watched nor repaired")
    .addHelpText(
      "after",
      "\nWithout nodes it asks for them. Nothing on them is changed." +
        "\n\nExample:\n  quorate init site -n cp-0=root@10.0.0.10 -n cp-1=root@10.0.0.11 -n cp-2=root@10.0.0.12" +
        "\n  quorate init site --inventory inventory/prod/hosts.ini\n  quorate init site --deployment service-instance_0f1e2d3c",
    )
    .action((folder: string | undefined, options: InitOptions) =>
      runCommand(context, () => init(context, path.resolve(context.cwd, folder ?? "."), options)),
    );
}

async function init(context: CommandContext, folder: string, options: InitOptions): Promise<void> {
  checkRoom(folder);
  // An invalid package.json is refused before any file is written.
  readPackage(folder);
  const isNamed = options.node.length > 0 || options.inventory !== undefined || options.deployment !== undefined;
  const node = isNamed || !hasTerminal(context) ? options.node : await askNodes(context);
  // Nothing is written before they have answered.
  const write = await lookToCapture({ ...options, node, cwd: folder });
  const { files, links, warnings } = writeProject(folder);
  const lines = [
    ...files.map((file) => `wrote ${file}`),
    ...links.map(({ file, target }) => `linked ${file} -> ${target}`),
    ...warnings.map((warning) => `warning: ${warning}`),
  ];
  context.stdout.write(`${lines.join("\n")}\n`);
  context.stdout.write(write().text);
}

/** What npm leaves where a package is installed, and what a repository begins with. */
const allowed = /^(package(-lock)?\.json|node_modules|\.git(ignore)?|\.npmrc|vendor|README\.md|LICENSE|.*\.tgz)$/;

function checkRoom(folder: string): void {
  const other = fs.existsSync(folder) ? fs.readdirSync(folder).find((name) => !allowed.test(name)) : undefined;
  if (other === undefined) return;
  const isProject = fs.existsSync(path.join(folder, "Pulumi.yaml"));
  throw inputError(`${folder} is not empty: it has ${other}`, {
    hint: isProject
      ? "it is a project already: `quorate capture` adds a control plane to it"
      : "name a folder that is not there yet: `quorate init FOLDER`",
  });
}

async function askNodes(context: CommandContext): Promise<readonly string[]> {
  context.stdout.write("The nodes of the control plane, as the kubelets name them and as ssh reaches them.\n");
  const nodes: string[] = [];
  for (;;) {
    const example = nodes.length === 0 ? "for example cp-0=root@10.0.0.10" : "empty: that is all";
    const answer = await ask(context, `node ${nodes.length + 1} (${example}):`);
    if (answer === "") return nodes;
    nodes.push(answer);
  }
}

interface WrittenProject {
  readonly files: readonly string[];
  readonly links: readonly Link[];
  /** Reasons why a clone on another machine might not work. */
  readonly warnings: readonly string[];
}

/** Writes everything a project needs besides its stacks. An existing program or Pulumi.yaml is kept. */
export function writeProject(folder: string): WrittenProject {
  const description = "Our control plane, as it is to be";
  const project = { name: projectName(folder), description, ...projectSettings, stackConfigDir: "stacks" };
  const files: string[] = [];
  for (const [name, text] of Object.entries({ "Pulumi.yaml": stringify(project), [programFile]: programText })) {
    const file = path.join(folder, name);
    if (fs.existsSync(file)) continue;
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, text);
    files.push(file);
  }
  const spec = quorateSpec(folder);
  if (spec === undefined || usesPublicName(folder, spec)) files.push(...useLinkedPackage(folder));
  else files.push(...guardProject(folder), ...vendorTarball(folder, spec));
  const dependencies = dependenciesOf(readPackage(folder));
  const outside = localPathOutside(folder, quorateSpec(folder) ?? "");
  const warnings =
    outside === undefined
      ? []
      : [`package.json installs quorate from ${outside}; \`npm ci\` will fail on a machine without that path`];
  return { files: files.sort(), links: linkPackages(folder, Object.keys(dependencies)), warnings };
}
