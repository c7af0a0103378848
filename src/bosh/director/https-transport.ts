// Sends one HTTPS request and returns the response. It follows no redirects and never throws because of a response's status.
// The only case that it retries is a read that failed because the server closed a reused connection. The caller decides on other
// retries, so each failure says whether the request may have reached the server.
import { Agent, request as httpsRequest } from "node:https";
import { createSecureContext, type TLSSocket } from "node:tls";
import { type Address, ProxyError, type Route } from "../../adapters/proxy/route";
import { isCertificateCode, useProxies } from "../../adapters/proxy/tunnel";
import { networkMessage } from "../../core/network-message";
import type { HttpRequest, HttpResult, HttpTransport, TransportFailure } from "../client/http";
import { withRequestLog } from "./verbose-transport";

const dnsCodes = new Set(["ENOTFOUND", "EAI_AGAIN", "EAI_FAIL"]);

/** Large enough for a listing of 10,000 instances. */
const bodyBytesMax = 128 * 1024 * 1024;

/** Creates a transport over TLS 1.2 or newer. It trusts only `caCertificate`, or the system's root CAs if that is undefined. */
export function httpsTransport(options: {
  readonly caCertificate: string | undefined;
  /** Maximum idle time while connecting, sending or receiving. */
  readonly idleTimeoutMs: number;
  /** Returns the proxies on the way to a server. Default: none. */
  readonly routeTo?: ((target: Address) => Route) | undefined;
}): HttpTransport {
  // Created once: loading the certificates takes longer than a request.
  const secureContext = createSecureContext({ minVersion: "TLSv1.2", ca: options.caCertificate });
  // Set explicitly, so that a NODE_TLS_REJECT_UNAUTHORIZED=0 meant for another program cannot expose our credentials.
  const rejectUnauthorized = true;
  const fresh = new Agent({ keepAlive: false, secureContext, rejectUnauthorized });
  // Idle connections do not keep the process from exiting.
  const pooled = new Agent({ keepAlive: true, secureContext, rejectUnauthorized });
  const { routeTo, idleTimeoutMs } = options;
  if (routeTo !== undefined) {
    for (const agent of [fresh, pooled]) useProxies(agent, routeTo, { secureContext, timeoutMs: idleTimeoutMs });
  }
  return withRequestLog(async (sent) => {
    if (sent.isRead !== true) return (await exchange(fresh, sent, idleTimeoutMs)).result;
    const { result, wasUsedBefore } = await exchange(pooled, sent, idleTimeoutMs);
    // The server may close an idle connection just as it is reused.
    const wasStale = wasUsedBefore && result.kind === "failure" && result.failure.kind === "closed";
    return wasStale ? (await exchange(fresh, sent, idleTimeoutMs)).result : result;
  });
}

function exchange(
  agent: Agent,
  sent: HttpRequest,
  idleTimeoutMs: number,
): Promise<{ readonly result: HttpResult; readonly wasUsedBefore: boolean }> {
  return new Promise((resolve) => {
    let isConnected = false;
    const end = (result: HttpResult): void => resolve({ result, wasUsedBefore: request.reusedSocket });
    const fail = (error: NodeJS.ErrnoException): void =>
      end({ kind: "failure", failure: classifyFailure(error, isConnected) });
    const request = httpsRequest(
      {
        agent,
        method: sent.method,
        host: sent.host,
        port: sent.port,
        path: sent.path,
        headers: {
          ...sent.headers,
          ...(sent.body === undefined ? {} : { "content-length": String(Buffer.byteLength(sent.body)) }),
        },
      },
      (incoming) => {
        const chunks: Buffer[] = [];
        let bytes = 0;
        incoming.on("data", (chunk: Buffer) => {
          bytes += chunk.length;
          if (bytes <= bodyBytesMax) chunks.push(chunk);
          else request.destroy(new Error(`the response is larger than ${bodyBytesMax / 1024 / 1024} MiB`));
        });
        incoming.on("error", fail);
        incoming.on("end", () => {
          const headers: Record<string, string | undefined> = {};
          for (const [name, value] of Object.entries(incoming.headers)) {
            headers[name] = Array.isArray(value) ? value.join(", ") : value;
          }
          end({
            kind: "answer",
            response: { status: incoming.statusCode ?? 0, headers, body: Buffer.concat(chunks) },
          });
        });
      },
    );
    request.on("socket", (socket) => {
      // A connection through a proxy has finished its TLS handshake before the request gets it.
      if (request.reusedSocket || (socket as TLSSocket).authorized) isConnected = true;
      else (socket as TLSSocket).once("secureConnect", () => (isConnected = true));
    });
    request.on("error", fail);
    request.setTimeout(idleTimeoutMs, () =>
      request.destroy(Object.assign(new Error("the request timed out"), { code: "QUORATE_TIMEOUT" })),
    );
    request.end(sent.body);
  });
}

function classifyFailure(error: NodeJS.ErrnoException, mayHaveArrived: boolean): TransportFailure {
  const code = error.code ?? "";
  const base = { mayHaveArrived, code, message: networkMessage(error) };
  if (error instanceof ProxyError) return { kind: "proxy", ...base, level: error.level, hint: error.hint };
  if (code === "QUORATE_TIMEOUT" || code === "ETIMEDOUT") return { kind: "timeout", ...base };
  if (dnsCodes.has(code)) return { kind: "dns", ...base };
  if (isCertificateCode(code)) return { kind: "certificate", ...base };
  if (mayHaveArrived) return { kind: "closed", ...base };
  return { kind: "connect", ...base };
}
