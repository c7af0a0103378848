// Sends a JSON document to a webhook, with retries and timeouts. The URL may contain a secret, so messages show only its host.

import { once } from "node:events";
import { type ClientRequest, request as httpRequest, type IncomingMessage, type RequestOptions } from "node:http";
import { Agent, request as httpsRequest } from "node:https";
import type { Clock } from "../core/clock";
import { proxyHeaders } from "./proxy/http-proxy";
import { type Address, proxyLoginError, type Route } from "./proxy/route";
import { connectToProxy, openTunnel, useProxies } from "./proxy/tunnel";
import { hostOf, routeFromVariables, type Variables } from "./proxy/variables";

/** The reason why delivery failed, or undefined on success. It names the host, but never the rest of the URL. */
export type WebhookFailure = string | undefined;

/** The delays before the second and third attempts. */
const retryDelaysSeconds = [2, 10];

/** Returns the proxy for a webhook from HTTPS_PROXY, HTTP_PROXY and NO_PROXY. @throws RecoveryError `input` for an invalid proxy URL. */
export function webhookRoute(url: URL, variables: Variables): Route {
  return routeFromVariables(variables, url.protocol === "https:" ? "https" : "http", addressOf(url));
}

/** Posts a document to an http or https URL. `tryMs` is the timeout per attempt. Returns within a minute and never throws. */
export async function postWebhook(
  url: URL,
  document: object,
  clock: Pick<Clock, "sleep">,
  { route = [], tryMs = 10_000 }: { readonly route?: Route; readonly tryMs?: number } = {},
): Promise<WebhookFailure> {
  for (let attempt = 0; ; attempt += 1) {
    const answer = await post(url, JSON.stringify(document), tryMs, route);
    if (typeof answer === "number" && answer >= 200 && answer < 300) return undefined;
    const pause = retryDelaysSeconds[attempt];
    // Retrying does not fix an HTTP client error (4xx), except for 408 (timeout) and 429 (too many requests).
    const isFinal = typeof answer === "number" && answer < 500 && answer !== 408 && answer !== 429;
    if (isFinal || pause === undefined)
      return `${url.host} ${typeof answer === "number" ? `returned HTTP ${answer}` : `is unreachable: ${answer}`}`;
    await clock.sleep(pause * 1000);
  }
}

/** Returns the status of the response, or the reason why there was none. */
async function post(url: URL, body: string, timeoutMs: number, route: Route): Promise<number | string> {
  // Covers the whole attempt, not only idle time.
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const headers = { "content-type": "application/json", "content-length": Buffer.byteLength(body) };
    const request = await openRequest(url, { method: "POST", headers, signal }, route, timeoutMs);
    const [response] = (await once(request.end(body), "response")) as [IncomingMessage];
    request.on("error", () => undefined);
    response.destroy();
    const [proxy] = route;
    if (response.statusCode === 407 && proxy !== undefined && proxy.kind !== "jumpbox")
      return proxyLoginError(proxy).message;
    return response.statusCode ?? 0;
  } catch (error) {
    const { name, code, message } = error as NodeJS.ErrnoException;
    return name === "AbortError" || name === "TimeoutError" ? "timed out" : (code ?? message);
  }
}

async function openRequest(url: URL, options: RequestOptions, route: Route, timeoutMs: number): Promise<ClientRequest> {
  if (url.protocol === "https:") {
    // Explicit, so that NODE_TLS_REJECT_UNAUTHORIZED=0, set for another program, does not turn the check off.
    const agent = new Agent({ rejectUnauthorized: true });
    useProxies(agent, () => route, { timeoutMs });
    return httpsRequest(url, { ...options, agent });
  }
  const [proxy] = route;
  if (proxy === undefined) return httpRequest(url, { ...options, agent: false });
  if (proxy.kind !== "http" && proxy.kind !== "https") {
    const socket = await openTunnel(route, addressOf(url), async (opened) => opened, { timeoutMs });
    return httpRequest(url, { ...options, defaultPort: 80, createConnection: () => socket.resume() });
  }
  // Proxies usually forbid CONNECT to port 80, so a plain request goes to the proxy with the full URL as its path.
  const socket = await connectToProxy(proxy, { timeoutMs });
  const path = `${url.origin}${url.pathname}${url.search}`;
  const headers = { ...options.headers, host: url.host, ...proxyHeaders(proxy) };
  return httpRequest(url, { ...options, path, headers, createConnection: () => socket });
}

function addressOf(url: URL): Address {
  return { host: hostOf(url), port: Number(url.port || (url.protocol === "https:" ? 443 : 80)) };
}
