// The stacks of a fleet, run as `quorate preview` and `quorate up` run one: with its lock and its history.

import { listStacks } from "../../engine/file-backend";
import { type Crypter, openCrypter } from "../../engine/passphrase";
import { createStack, findProject, openStack, passphraseFor } from "../../engine/stack";
import { type CommandContext, locate, type Output } from "../context";
import { preview, runKept } from "../engine/deploy";
import { type EngineOptions, environmentOf, type FleetEngine } from "./engine";

export async function embeddedEngine(
  given: CommandContext,
  { signal, ...wishes }: EngineOptions,
): Promise<FleetEngine> {
  const { backend, project } = findProject(locate(given, {}));
  const passphrase = await passphraseFor(locate(given, {}));
  const { cwd } = given;
  const env = { ...given.env, PULUMI_CONFIG_PASSPHRASE: passphrase };
  let shared: Promise<Crypter> | undefined;
  return {
    listStacks: async () => listStacks(backend, project.name),
    createStack: async (stack, sibling) => {
      // They have one passphrase. With one salt too their key is derived once, which takes longer than a look at a cluster.
      shared ??=
        sibling === undefined
          ? openCrypter(passphrase, undefined)
          : openStack({ cwd, env, stack: sibling }).then(({ crypter }) => crypter);
      await createStack({ cwd, env, stack }, (await shared).salt);
    },
    readStack: (stack) => openStack({ cwd, env, stack }),
    preview: async (cluster) => {
      const context = { ...given, env: { ...env, ...environmentOf(cluster) } };
      const options = { ...wishes, stack: cluster.name, parallel: 8, continueOnError: true };
      const shown = await preview(
        { ...context, env: withSmallHeap(context.env) },
        { ...options, json: true },
        "up",
        signal,
      );
      const up = async (output: Output) =>
        (await runKept({ ...context, stdout: output, stderr: output }, options, "up", signal, shown)).result;
      return { result: shown.result, up: shown.deployment.succeeded && shown.deployment.hasChanges ? up : undefined };
    },
  };
}

/** Several programs and plugins run at once. Each takes a quarter less memory so, and a fifth more time. The user's own options come later, and win. */
function withSmallHeap(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return { ...env, NODE_OPTIONS: `--max-semi-space-size=1 ${env.NODE_OPTIONS ?? ""}` };
}
