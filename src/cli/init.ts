// `quorate init`: a project of one's own, for a control plane that is there already: a folder with a program of three lines, the
// captured declaration, and this package.

import * as fs from "node:fs";
import * as path from "node:path";
import type { Command } from "commander";
import { stringify } from "yaml";
import { inputError } from "../core/errors";
import { packageFolder, packageVersion } from "../core/package-folder";
import { type CaptureOptions, lookToCapture } from "./capture";
import { ask, type CommandContext, hasTerminal, runCommand } from "./context";
import { withNodes } from "./node-option";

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
  const isNamed = options.node.length > 0 || options.inventory !== undefined || options.deployment !== undefined;
  const node = isNamed || !hasTerminal(context) ? options.node : await askNodes(context);
  // Nothing is written before they have answered.
  const write = await lookToCapture({ ...options, node, cwd: folder });
  writeProject(folder);
  const { text } = write();
  context.stdout.write(text);
}

/** What npm leaves where a package is installed, and what a repository begins with. */
const allowed = /^(package(-lock)?\.json|node_modules|\.git(ignore)?|README\.md|LICENSE|.*\.tgz)$/;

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

const program = `// Declares what the stack's configuration says: Pulumi.<stack>.yaml beside this file. Resources of your own go below it.

import { declareStack } from "quorate";

declareStack(__dirname);
`;

/** Writes what a project has beside its stacks. What is there already stays. */
export function writeProject(folder: string): void {
  const name = path.basename(folder).replace(/[^\w.-]/g, "-") || "control-plane";
  const project = {
    name,
    description: "Our control plane, as it is to be",
    runtime: { name: "nodejs", options: { typescript: false, nodeargs: "--require=quorate/typescript" } },
    main: "stacks/index.ts",
    stackConfigDir: "stacks",
    plugins: { providers: [{ name: "quorate", path: "./node_modules/quorate/dist/provider" }] },
  };
  const write = (file: string, text: string) => {
    fs.mkdirSync(path.dirname(path.join(folder, file)), { recursive: true });
    if (!fs.existsSync(path.join(folder, file))) fs.writeFileSync(path.join(folder, file), text);
  };
  write("Pulumi.yaml", stringify(project));
  write("stacks/index.ts", program);
  write(".gitignore", "node_modules/\n");
  write(
    "package.json",
    `${JSON.stringify({ name, private: true, dependencies: { quorate: `^${packageVersion()}` } }, undefined, 2)}\n`,
  );
  linkPackages(folder);
}

/** Where npm has not installed this package there, the one that runs serves: with no network. npm cannot install over these links. */
function linkPackages(folder: string): void {
  const modules = path.join(folder, "node_modules");
  if (fs.existsSync(path.join(modules, "quorate"))) return;
  fs.mkdirSync(modules, { recursive: true });
  fs.symlinkSync(packageFolder, path.join(modules, "quorate"), "dir");
  const scope = path.join(modules, "@pulumi");
  if (fs.existsSync(scope)) return;
  const sdk = path.resolve(require.resolve("@pulumi/pulumi/package.json"), "../..");
  // Each by itself: npm would go through a link to the whole scope, and delete there what this project does not ask for.
  fs.mkdirSync(scope);
  for (const name of fs.readdirSync(sdk)) fs.symlinkSync(path.join(sdk, name), path.join(scope, name), "dir");
}
