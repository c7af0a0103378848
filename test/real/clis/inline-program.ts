// `inline-program.ts STACK (preview | check | up)`: runs the project in the current directory under the Pulumi CLI, as an inline program
// of the Automation API. That needs no language host, which is not published as a Go module. `check` is a preview that expects no changes.

import * as fs from "node:fs";
import * as path from "node:path";
import { LocalWorkspace } from "@pulumi/pulumi/automation";
import { parse, stringify } from "yaml";

async function main(stackName: string, operation: string): Promise<void> {
  const workDir = process.cwd();
  // The language host would also start a plugin that Pulumi.yaml lists. Without the entry, the CLI finds the plugin on PATH.
  const { plugins: _plugins, ...settings } = parse(fs.readFileSync("Pulumi.yaml", "utf8"));
  fs.writeFileSync("Pulumi.yaml", stringify(settings));
  const entry = path.resolve(settings.main);
  process.chdir(path.dirname(entry));
  const program = async () => require(entry);
  const stack = await LocalWorkspace.selectStack({ stackName, projectName: settings.name, program }, { workDir });
  const options = { color: "never", onOutput: (text: string) => process.stdout.write(text) } as const;
  if (operation === "up") await stack.up(options);
  else await stack.preview({ ...options, expectNoChanges: operation === "check" });
}

main(process.argv[2], process.argv[3]).catch((error) => {
  // The CLI's standard output has been printed already, and a panic is on its standard error.
  process.stderr.write(error.commandResult?.stderr ?? error.stack);
  process.exitCode = 1;
});
