// Serves the simulated director over HTTPS, for the standard bosh CLI and for our own client. Transport faults (a hang, a closed
// connection, a 500) are injected here. Faults of VMs, disks and zones are modelled in world.ts.

import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { inputError } from "../../core/errors";
import type { DirectorAuthOptions, DirectorEndpoint, TokenIssuer } from "./authentication";
import { handleRequest, typeOf } from "./handle-request";
import { type DirectorResponse, plainResponse } from "./route";
import type { SimulatedDirector } from "./simulated-director";

export type TransportFault =
  /** No response is sent. `isProcessed` controls whether the director still processes the request. */
  | { readonly kind: "hang"; readonly isProcessed: boolean }
  /** The connection is closed without a response. */
  | { readonly kind: "close"; readonly isProcessed: boolean }
  | { readonly kind: "status"; readonly status: number; readonly body: string; readonly isProcessed: boolean }
  /** Redirects point to this origin, as they do behind some proxies. */
  | { readonly kind: "absolute-location"; readonly origin: string };

export interface DirectorServerOptions {
  readonly certificate: ServerCertificate;
  readonly authentication: DirectorAuthOptions;
  /** 0 for any free port. */
  readonly port: number;
  /** Called before each request is handled. Use it to advance virtual time when nothing else does. */
  readonly beforeAnswer?: (url: string) => void | Promise<void>;
  /** Returns the fault to inject into a request, if any. Called once per request. */
  readonly faultFor?: (method: string, url: string) => TransportFault | undefined;
}

/** A received request, recorded for tests and for the log of the practice director (practice.ts). */
export interface ServedRequest {
  readonly method: string;
  readonly url: string;
  readonly contentType: string;
  readonly body: string;
  readonly status: number | undefined;
}

export interface ServedDirector {
  readonly port: number;
  /** All requests so far. Headers are not recorded, because they contain credentials. */
  readonly requests: readonly ServedRequest[];
  close(): Promise<void>;
}

interface ServerState extends DirectorServerOptions, DirectorEndpoint {
  readonly requests: ServedRequest[];
}

const listenFailures: Readonly<Record<string, string>> = {
  EADDRINUSE: "the port is in use",
  EACCES: "permission denied",
};

function listenError(cause: NodeJS.ErrnoException, address: string): Error {
  const reason = listenFailures[cause.code ?? ""] ?? cause.message;
  return inputError(`cannot listen on ${address}: ${reason}`, {
    cause,
    hint: "choose another port, or use 0 to pick a free port",
  });
}

export async function serveDirector(
  director: SimulatedDirector,
  options: DirectorServerOptions,
): Promise<ServedDirector> {
  const requests: ServedRequest[] = [];
  const { privateKey, certificate } = options.certificate;
  const server = createServer({ key: privateKey, cert: certificate }, (incoming, outgoing) => {
    const chunks: Buffer[] = [];
    incoming.on("data", (chunk: Buffer) => chunks.push(chunk));
    incoming.on("end", () => {
      const body = Buffer.concat(chunks).toString("utf8");
      void respond({ ...options, director, issuer, requests }, incoming, body, outgoing);
    });
  });
  const host = "127.0.0.1";
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) => reject(listenError(error, `${host}:${options.port}`)));
    server.listen(options.port, host, resolve);
  });
  const { port } = server.address() as AddressInfo;
  // UAA is served at the same address, below /uaa.
  const issuer: TokenIssuer = { url: `https://${host}:${port}/uaa`, issued: new Map() };
  return { port, requests, close: () => closeServer(server) };
}

function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });
}

async function respond(
  state: ServerState,
  incoming: IncomingMessage,
  body: string,
  outgoing: ServerResponse,
): Promise<void> {
  const { method = "GET", url = "/" } = incoming;
  const contentType = typeOf(incoming.headers);
  const note = (status: number | undefined) => state.requests.push({ method, url, contentType, body, status });
  await state.beforeAnswer?.(url);
  const fault = state.faultFor?.(method, url);
  const isAnswered = fault === undefined || fault.kind === "absolute-location" || fault.isProcessed;
  const answer = isAnswered ? handleRequest(state, { method, url, headers: incoming.headers, body }) : undefined;
  if (fault?.kind === "hang" || fault?.kind === "close") {
    note(undefined);
    if (fault.kind === "close") incoming.socket.destroy();
    return;
  }
  const sent = fault?.kind === "status" ? plainResponse(fault.status, fault.body) : answer;
  if (sent === undefined) return;
  note(sent.status);
  const location = sent.headers.location;
  const isMoved = fault?.kind === "absolute-location" && location !== undefined;
  const headers = isMoved ? { location: `${fault.origin}${new URL(location).pathname}` } : sent.headers;
  send(outgoing, { ...sent, headers });
}

function send(outgoing: ServerResponse, answer: DirectorResponse): void {
  const length = typeof answer.body === "string" ? Buffer.byteLength(answer.body) : answer.body.length;
  const hasBody = answer.status !== 204;
  outgoing.writeHead(answer.status, { ...answer.headers, ...(hasBody ? { "content-length": String(length) } : {}) });
  outgoing.end(hasBody ? answer.body : undefined);
}

/** A private key and its self-signed certificate, both in PEM format. */
export interface ServerCertificate {
  readonly privateKey: string;
  readonly certificate: string;
}

/**
 * Creates a certificate for a simulated director. The key is RSA, because the bosh CLI offers only RSA cipher suites over TLS 1.2. The
 * certificate has subject alternative names, because the CLI rejects a certificate with only a common name.
 */
export async function createServerCertificate(hosts: readonly string[]): Promise<ServerCertificate> {
  const altNames = hosts.map((host) =>
    /^[\d.]+$|:/.test(host) ? { type: 7 as const, ip: host } : { type: 2 as const, value: host },
  );
  // Load lazily: this module would add 50% to the startup time of every command.
  const { generate } = require("selfsigned") as typeof import("selfsigned");
  const generated = await generate([{ name: "commonName", value: hosts[0] ?? "localhost" }], {
    keySize: 2048,
    algorithm: "sha256",
    extensions: [
      { name: "basicConstraints", cA: true, critical: true },
      { name: "subjectAltName", altNames },
    ],
  });
  return { privateKey: generated.private, certificate: generated.cert };
}
