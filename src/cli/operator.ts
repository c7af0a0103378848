// Connects the adapters and the plugin to the command's terminal, for the sudo password and for the accepted risks.

import { installOperator, localOperator, type Operator, takeSudoPassword } from "../adapters/operator";
import { operatorSocketVariable, serveOperator } from "../adapters/operator-socket";
import { askHidden, type CommandContext, dropPending } from "./context";
import { withoutStatusLine } from "./screen";

/** Acts as the operator until the returned function is called. */
export function attachOperator(
  context: CommandContext,
  mayStartPlugins: boolean,
  accept: readonly string[] = [],
): () => void {
  const { stdin, stderr } = context;
  const canAsk = stdin.isTTY === true && stderr.isTTY === true && context.jsonCommand === undefined;
  context.acceptedRisks = new Set(accept);
  const operator = localOperator({
    password: takeSudoPassword(context.env),
    askPassword: canAsk ? (login) => askPassword(context, login) : undefined,
    accepted: context.acceptedRisks,
  });
  const uninstall = installOperator(operator);
  const server = mayStartPlugins ? tryToServe(operator) : undefined;
  if (server !== undefined) context.env = { ...context.env, [operatorSocketVariable]: server.path };
  return () => {
    uninstall();
    server?.close();
  };
}

function tryToServe(operator: Operator) {
  try {
    return serveOperator(operator);
  } catch {
    // There is no temporary directory. Many commands need none, and the others report it themselves.
    return undefined;
  }
}

async function askPassword(context: CommandContext, login: string): Promise<string | undefined> {
  const question = `Enter the sudo password of ${login} (used for every node that asks for one): `;
  await dropPending(context.stdin);
  const answer = await withoutStatusLine(context.stderr, () => askHidden(context, context.stderr, question));
  // The terminal sends no signal for ^C during the prompt.
  if (answer === undefined) process.kill(process.pid, "SIGINT");
  return answer || undefined;
}
