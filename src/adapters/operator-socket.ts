// Lets a plugin process reach the operator of the `quorate` command that started it, with either engine. The socket is in a private
// directory, and only its path is in the environment. Each connection carries one call and its answer, as JSON.

import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { Operator } from "./operator";
import { privateDirectory } from "./private-directory";

export const operatorSocketVariable = "QUORATE_OPERATOR_SOCKET";

type Call = readonly [method: keyof Operator, first: string, second: string];

/** Serves `operator` until `close` is called. The server does not keep this process alive. */
export function serveOperator(operator: Operator): { readonly path: string; close(): void } {
  const directory = privateDirectory();
  const path = join(directory.path, "operator");
  const answer = async (socket: Socket) => {
    const [method, first, second] = JSON.parse(await text(socket.iterator({ destroyOnReturn: false }))) as Call;
    socket.end(JSON.stringify({ value: await operator[method](first, second) }));
  };
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on("error", () => undefined);
    answer(socket).catch(() => socket.destroy());
  });
  // Without the socket, a plugin uses its fallback.
  server.on("error", () => undefined);
  server.listen(path).unref();
  return {
    path,
    close: () => {
      server.close();
      directory.remove();
    },
  };
}

/** Returns the operator that is served at `path`. `fallback` answers the calls that fail. */
export function remoteOperator(path: string, fallback: Operator): Operator {
  const call = async <Value>(...request: readonly [keyof Operator, ...string[]]): Promise<Value> =>
    (JSON.parse(await text(connect(path).end(JSON.stringify(request)))) as { readonly value: Value }).value;
  return {
    sudoPassword: (login) =>
      call<string | undefined>("sudoPassword", ...(login === undefined ? [] : [login])).catch(() =>
        fallback.sudoPassword(login),
      ),
    rejection: (key) => call<string | undefined>("rejection", key).catch(() => fallback.rejection(key)),
    reject: (key, message) => call<undefined>("reject", key, message).catch(() => fallback.reject(key, message)),
    accepts: (id) => call<boolean>("accepts", id).catch(() => fallback.accepts(id)),
  };
}
