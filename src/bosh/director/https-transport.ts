// One HTTPS request, one answer: no redirects followed, nothing thrown for what the peer says, and nothing repeated but a read
// that met a connection at its end. Whoever calls decides what else may be repeated; for that the failure says whether the
// request can have arrived.
import { Agent, request as httpsRequest } from "node:https";
import { createSecureContext, type TLSSocket } from "node:tls";
import { type Address, ProxyError, type Route } from "../../adapters/proxy/route";
import { isCertificateCode, useProxies } from "../../adapters/proxy/tunnel";
import type { HttpRequest, HttpResult, HttpTransport, TransportFailure } from "../client/http";
import { withRequestLog } from "./verbose-transport";

const dnsCodes = new Set(["ENOTFOUND", "EAI_AGAIN", "EAI_FAIL"]);

/** More than the listing of ten thousand instances. */
const bodyBytesMax = 128 * 1024 * 1024;

/** A transport over TLS 1.2 or newer that trusts `caCertificate` only, or the system's roots when it is undefined. */
export function httpsTransport(options: {
  readonly caCertificate: string | undefined;
  /** Longest silence while connecting, sending or receiving. */
  readonly idleTimeoutMs: number;
  /** Returns the proxies on the way to a server. Default: none. */
  readonly routeTo?: ((target: Address) => Route) | undefined;
}): HttpTransport {
  // Made once: to read the certificates takes longer than a request does.
  const secureContext = createSecureContext({ minVersion: "TLSv1.2", ca: options.caCertificate });
  // Said here, or NODE_TLS_REJECT_UNAUTHORIZED=0, set for another program, would have everybody trusted with our credentials.
  const rejectUnauthorized = true;
  const fresh = new Agent({ keepAlive: false, secureContext, rejectUnauthorized });
  // An idle connection keeps no process from its end.
  const kept = new Agent({ keepAlive: true, secureContext, rejectUnauthorized });
  const { routeTo, idleTimeoutMs } = options;
  if (routeTo !== undefined) {
    for (const agent of [fresh, kept]) useProxies(agent, routeTo, { secureContext, timeoutMs: idleTimeoutMs });
  }
  return withRequestLog(async (sent) => {
    if (sent.isRead !== true) return (await exchange(fresh, sent, idleTimeoutMs)).result;
    const { result, wasUsedBefore } = await exchange(kept, sent, idleTimeoutMs);
    // The peer may end an idle connection at the very moment at which it is used again.
    const hasMetItsEnd = wasUsedBefore && result.kind === "failure" && result.failure.kind === "closed";
    return hasMetItsEnd ? (await exchange(fresh, sent, idleTimeoutMs)).result : result;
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
          else request.destroy(new Error(`the answer has more than ${bodyBytesMax / 1024 / 1024} MiB`));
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
      request.destroy(Object.assign(new Error("no answer in time"), { code: "QUORATE_TIMEOUT" })),
    );
    request.end(sent.body);
  });
}

function classifyFailure(error: NodeJS.ErrnoException, mayHaveArrived: boolean): TransportFailure {
  const code = error.code ?? "";
  const base = { mayHaveArrived, code, message: error.message };
  if (error instanceof ProxyError) return { kind: "proxy", ...base, level: error.level, hint: error.hint };
  if (code === "QUORATE_TIMEOUT" || code === "ETIMEDOUT") return { kind: "timeout", ...base };
  if (dnsCodes.has(code)) return { kind: "dns", ...base };
  if (isCertificateCode(code)) return { kind: "certificate", ...base };
  if (mayHaveArrived) return { kind: "closed", ...base };
  return { kind: "connect", ...base };
}
