// Runs one operation through Pulumi's Automation API. The SDK comes from Quorate's own installation, so the project needs none.

import { createRequire } from "node:module";
import { join } from "node:path";
import type * as Automation from "@pulumi/pulumi/automation";
import { packageRoot } from "../../core/package-root";
import type { RunOptions } from "../stack-engine";
import type { CliEnd, CliOptions, PulumiCli } from "./pulumi-cli";

export interface Operation extends CliOptions, Pick<RunOptions, "kind" | "previewOf"> {
  readonly flags: readonly string[];
}

/** Returns how the CLI exited. The CLI masks the secrets in its events. */
export async function automate(
  cli: PulumiCli,
  operation: Operation,
  onEvent: (event: Automation.EngineEvent) => void,
): Promise<CliEnd> {
  const env = { ...(await cli.secretsEnvironment()), ...operation.env };
  const version = (await cli.output(["version"])).trim().replace(/^v/, "");
  const sdk = createRequire(join(packageRoot, "package.json"))("@pulumi/pulumi/automation") as typeof Automation;
  let end: CliEnd | undefined;
  const run = async (args: readonly string[], _cwd: string, added: NodeJS.ProcessEnv): Promise<CliEnd> => {
    end = await cli.start([...args, ...operation.flags], { ...operation, env: { ...env, ...added } });
    if (end.code !== 0) throw new Error(end.stderr);
    return end;
  };
  const pulumiCommand = { command: "pulumi", version, run } as unknown as Automation.PulumiCommand;
  const workspace = await sdk.LocalWorkspace.create({ workDir: cli.stack.project.root, pulumiCommand });
  // Every call names its stack. Selecting it would send the operator's next `up` without --stack to another cluster.
  const stack = await sdk.Stack.select(cli.name, Object.assign(workspace, { selectStack: async () => undefined }));
  // After an update, the API would start the CLI three more times for results that are not used here.
  Object.assign(stack, { outputs: async () => ({}), info: async () => undefined });
  const { kind, previewOf = "up" } = operation;
  const previews = { up: "preview", refresh: "previewRefresh", destroy: "previewDestroy" } as const;
  try {
    await stack[kind === "preview" ? previews[previewOf] : kind]({ onEvent });
  } catch (error) {
    if (end === undefined) throw error;
  }
  return end as CliEnd;
}
