// Asks an HTTP proxy for a tunnel with CONNECT, using Node's HTTP client.

import { once } from "node:events";
import { type IncomingMessage, request, STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import {
  type Address,
  formatAddress,
  type HttpProxy,
  proxyLoginError,
  targetForbiddenError,
  targetUnreachableError,
} from "./route";

/** Returns the headers that log in at the proxy. */
export function proxyHeaders({ credentials }: HttpProxy): Readonly<Record<string, string>> {
  if (credentials === undefined) return {};
  const encoded = Buffer.from(`${credentials.user}:${credentials.password}`).toString("base64");
  return { "proxy-authorization": `Basic ${encoded}` };
}

/** Turns a connection to the proxy into a connection to the target. @throws ProxyError when the proxy refuses. */
export async function requestHttpTunnel(socket: Socket, proxy: HttpProxy, target: Address): Promise<Socket> {
  const path = formatAddress(target);
  const headers = { host: path, connection: "keep-alive", ...proxyHeaders(proxy) };
  const sent = request({ method: "CONNECT", path, headers, createConnection: () => socket.resume() }).end();
  const [response, , head] = (await once(sent, "connect")) as [IncomingMessage, Socket, Buffer];
  const status = response.statusCode ?? 0;
  if (status >= 200 && status < 300) {
    // An ssh server sends its greeting at once, so it can arrive together with the proxy's response.
    if (head.length > 0) socket.unshift(head);
    return socket;
  }
  // tinyproxy answers a wrong password with 401.
  if (status === 407 || status === 401) throw proxyLoginError(proxy);
  // The proxy's own text is left out, because error pages can repeat the request's headers.
  const reason = `${status} ${STATUS_CODES[status] ?? ""}`.trim();
  const isTemporary = status >= 500 || status === 408 || status === 429;
  throw (isTemporary ? targetUnreachableError : targetForbiddenError)(proxy, target, reason);
}
