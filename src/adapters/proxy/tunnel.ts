// Opens a connection through a route (a list of proxies), and makes an HTTPS agent open its connections in the same way.

import { once } from "node:events";
import type { Agent, ClientRequestArgs } from "node:http";
import { connect, isIP, type Socket } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { networkMessage } from "../../core/network-message";
import { softConcurrencyLimit } from "../soft-limit";
import { logVerbose } from "../verbose-log";
import { requestHttpTunnel } from "./http-proxy";
import { openJumpboxTunnel } from "./jumpbox";
import { type Address, describeHop, formatAddress, type Hop, type Jumpbox, ProxyError, type Route } from "./route";
import { requestSocksTunnel } from "./socks-proxy";

export interface TunnelOptions {
  /** Timeout for the whole connection, including the handshake. */
  readonly timeoutMs: number;
  /** Cancels a connection that is not established yet. */
  readonly signal?: AbortSignal;
  /** The trusted CAs, for both the server and an https:// proxy. Default: the system's CAs. */
  readonly secureContext?: ConnectionOptions["secureContext"];
}

/** The first exchange with a server, which proves that the connection works. Returns the socket to use afterwards. */
export type Handshake = (socket: Socket) => Promise<Socket>;

/** Limits concurrent logins to a jumpbox. sshd starts to drop new connections when ten logins are in progress (MaxStartups). */
const limitLogins = softConcurrencyLimit({ usual: 8, patienceMs: 3000, most: 32 });

/**
 * Connects to the target along the route and performs the handshake.
 * @throws ProxyError when a proxy fails; otherwise the error of the direct connection or of the handshake.
 */
export function openTunnel(route: Route, target: Address, handshake: Handshake, options: TunnelOptions) {
  if (route.length > 0)
    logVerbose(() => `connecting to ${formatAddress(target)} through ${route.map(describeHop).join(", then ")}`);
  const open = () => connectAlong(route, target, handshake, { ...options, deadlineMs: Date.now() + options.timeoutMs });
  return route[0]?.kind === "jumpbox" ? limitLogins(open) : open();
}

/** Makes an HTTPS agent open its connections along the route that `routeTo` returns for each server. */
export function useProxies(agent: Agent, routeTo: (target: Address) => Route, options: TunnelOptions): void {
  type Connect = (args: ClientRequestArgs, done: (error: Error | null, socket?: Socket) => void) => Socket | undefined;
  const original = agent as Agent & { createConnection: Connect };
  const connectDirectly = original.createConnection.bind(agent);
  const createConnection: Connect = (args, done) => {
    const target = { host: args.host ?? "", port: Number(args.port) };
    const route = routeTo(target);
    if (route.length === 0) return connectDirectly(args, done);
    openTunnel(route, target, (socket) => startTls(socket, target, options), options).then(
      (socket) => done(null, socket),
      done,
    );
    return undefined;
  };
  Object.assign(agent, { createConnection });
}

/** Connects to the proxy itself, without a tunnel. Used for a plain HTTP request, which the proxy forwards. @throws ProxyError */
export async function connectToProxy(proxy: Hop, options: TunnelOptions): Promise<Socket> {
  const handshake: Handshake = (socket) => secureProxy(socket, proxy, options);
  return openTunnel([], proxy, handshake, options).catch((error: Error) => {
    throw proxyFailure(proxy, error);
  });
}

interface Attempt extends TunnelOptions {
  readonly deadlineMs: number;
}

async function connectAlong(route: Route, target: Address, handshake: Handshake, attempt: Attempt): Promise<Socket> {
  const last = route.at(-1);
  if (last === undefined) {
    const socket = connect({ host: target.host, port: target.port });
    return finish(socket, () => once(socket, "connect").then(() => handshake(socket)), attempt);
  }
  if (last.kind === "jumpbox") return throughJumpbox(last, target, handshake, attempt);
  const requestTunnel: Handshake = async (plain) => {
    const socket = await secureProxy(plain, last, attempt);
    return last.kind === "socks5" ? requestSocksTunnel(socket, last, target) : requestHttpTunnel(socket, last, target);
  };
  const socket = await connectAlong(route.slice(0, -1), last, requestTunnel, attempt).catch((error: Error) => {
    throw proxyFailure(last, error, target);
  });
  return finish(socket, handshake, attempt);
}

async function throughJumpbox(jumpbox: Jumpbox, target: Address, handshake: Handshake, attempt: Attempt) {
  const { socket, diagnose } = openJumpboxTunnel(jumpbox, target);
  try {
    return await finish(socket, handshake, attempt);
  } catch (error) {
    const failure = error as NodeJS.ErrnoException;
    if (failure.code === "ETIMEDOUT") throw proxyFailure(jumpbox, failure, target);
    // If ssh failed, the handshake reports only a closed socket, so get the real cause from ssh.
    const isClosed = failure.code === undefined || failure.code === "ECONNRESET" || failure.code === "EPIPE";
    throw (isClosed && !(error instanceof ProxyError) ? await diagnose() : undefined) ?? error;
  }
}

/** Runs a handshake until the deadline, and closes the socket if it fails. */
async function finish(socket: Socket, handshake: Handshake, { deadlineMs, signal }: Attempt): Promise<Socket> {
  let timer: NodeJS.Timeout | undefined;
  const failed = new Promise<never>((_resolve, reject) => {
    const timeout = Object.assign(new Error("timed out"), { code: "ETIMEDOUT" });
    timer = setTimeout(() => reject(timeout), Math.max(0, deadlineMs - Date.now()));
    signal?.addEventListener("abort", () => reject(signal.reason));
    if (signal?.aborted) reject(signal.reason);
    // This listener is never removed. Otherwise, an error would crash the process before the caller has added its own listener.
    socket.on("error", reject);
  });
  try {
    return await Promise.race([failed, handshake(socket)]);
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

/** Starts TLS and checks the certificate against the server's own name or address, not the proxy's. */
async function startTls(socket: Socket, { host }: Address, { secureContext }: TunnelOptions): Promise<Socket> {
  // Server name indication does not allow IP addresses.
  const servername = isIP(host) === 0 ? host : undefined;
  const secure = connectTls({ socket, host, servername, secureContext, rejectUnauthorized: true });
  secure.on("error", () => socket.destroy());
  await once(secure, "secureConnect");
  return secure;
}

async function secureProxy(socket: Socket, proxy: Hop, options: TunnelOptions): Promise<Socket> {
  return proxy.kind === "https" ? startTls(socket, proxy, options) : socket;
}

/** Returns true for Node's and OpenSSL's codes for an untrusted certificate, which have no common prefix. */
export function isCertificateCode(code: string): boolean {
  return /CERT|SIGNATURE|ISSUER|ALTNAME/.test(code);
}

function proxyFailure(hop: Hop, error: NodeJS.ErrnoException, target?: Address): ProxyError {
  if (error instanceof ProxyError) return error;
  const name = describeHop(hop);
  const [code, message] = [error.code ?? "", networkMessage(error)];
  const hint = `check ${hop.variable}, and that ${formatAddress(hop)} is running and can be reached from here`;
  if (isCertificateCode(code)) {
    const trust = "add the proxy's CA to BOSH_CA_CERT if a director's CA is set, otherwise to NODE_EXTRA_CA_CERTS";
    return new ProxyError("host-key", `the certificate of ${name} is not trusted (${message})`, trust);
  }
  if (code === "ETIMEDOUT" || /timed out/.test(message)) {
    const goal = target === undefined ? "" : ` to ${formatAddress(target)}`;
    return new ProxyError("timeout", `the connection${goal} through ${name} timed out`, hint);
  }
  if (error.syscall === "getaddrinfo") return new ProxyError("dns", `the name of ${name} does not resolve`, hint);
  return new ProxyError("connect", `the connection to ${name} failed (${code || message})`, hint);
}
