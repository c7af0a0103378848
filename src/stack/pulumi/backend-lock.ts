// Takes the lock of any backend. The Pulumi CLI has no command for that, but it holds the lock during a refresh. So this starts a refresh
// whose read waits until the lock is released, and then fails, which leaves the recorded resources as they were.

import { EventEmitter, once } from "node:events";
import { stateError } from "../../core/errors";
import { unary } from "../../wire/grpc-handlers";
import type { StackLock } from "../stack-engine";
import { errorLine, type PulumiCli } from "./pulumi-cli";
import { ownResources, withStandIn } from "./stand-in";

/** Returns undefined if the state has none of Quorate's resources, so that the refresh has nothing to wait for. */
export async function lockBackend(cli: PulumiCli): Promise<StackLock | undefined> {
  const events = new EventEmitter();
  const held = once(events, "held").then(() => undefined);
  const released = once(events, "released");
  const read = unary(async () => {
    events.emit("held");
    await released;
    throw new Error("quorate has released the lock; nothing was refreshed");
  });
  const args = ["refresh", "--stack", cli.name, "--yes", "--skip-preview", `--target=${ownResources}`];
  const secrets = await cli.secretsEnvironment();
  const ended = withStandIn(cli, ["quorate"], { read }, (env) =>
    cli.start([...args, "--message", "quorate: lock only"], {
      env: { ...secrets, ...env, PULUMI_RUN_PROGRAM: "false" },
    }),
  );
  const end = await Promise.race([held, ended]);
  if (end?.code === 0) return undefined;
  if (end !== undefined) throw cli.errorOf(end) ?? stateError(`could not lock the stack: ${errorLine(end)}`);
  const release = async (): Promise<void> => {
    events.emit("released");
    await ended;
  };
  return { notes: [], release };
}
