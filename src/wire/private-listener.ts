// Starts local gRPC servers that accept connections only from the current user. Pulumi's protocol has no authentication, so any
// client that can connect can read secrets and run commands.

import { readFileSync } from "node:fs";
import { type AddressInfo, createServer, isIPv4 } from "node:net";
import { endianness } from "node:os";
import { type Server, ServerCredentials } from "@grpc/grpc-js";

/** The prefix of a Unix socket address in gRPC. */
export const socketScheme = "unix:";

/** Listens on a Unix socket, which must be in a private directory. Resolves to the gRPC address. */
export function listenAtSocket(server: Server, path: string): Promise<string> {
  const address = `${socketScheme}${path}`;
  return new Promise((resolve, reject) =>
    server.bindAsync(address, ServerCredentials.createInsecure(), (error) =>
      error === null ? resolve(address) : reject(error),
    ),
  );
}

/**
 * Listens on a free loopback port, for Pulumi engines that support only TCP. Resolves to the port. On Linux, a connection from another
 * user is closed before any data is read. Other systems do not expose a connection's owner, so every connection is accepted there.
 * `signal` closes the port.
 */
export function listenOnLoopback(server: Server, signal?: AbortSignal): Promise<number> {
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  const listener = createServer((socket) => {
    const peer = { address: socket.remoteAddress ?? "", port: socket.remotePort ?? 0 };
    const own = { address: socket.localAddress ?? "", port: socket.localPort ?? 0 };
    if (process.platform !== "linux" || isCurrentUser(peer, own)) {
      injector.injectConnection(socket);
      return;
    }
    socket.destroy();
    process.stderr.write(
      `quorate refused a connection on port ${own.port}: could not verify that it comes from the current user\n`,
    );
  });
  return new Promise((resolve, reject) => {
    listener.once("error", reject);
    listener.listen({ port: 0, host: "127.0.0.1", signal }, () => resolve((listener.address() as AddressInfo).port));
  });
}

interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** A read of /proc/net/tcp can miss a row while other connections open and close, so it is retried. */
const maxAttempts = 5;

function isCurrentUser(peer: Endpoint, own: Endpoint): boolean {
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const uid = ownerOf(readFileSync("/proc/net/tcp", "latin1"), peer, own);
    if (uid !== undefined) return uid === process.geteuid?.();
  }
  return false;
}

/**
 * Returns the uid that owns the `near` end of an established connection, given the contents of /proc/net/tcp. Ignores closed
 * sockets, which the kernel attributes to root. Source: linux net/ipv4/tcp_ipv4.c (get_tcp4_sock, get_timewait4_sock).
 */
export function ownerOf(table: string, near: Endpoint, far: Endpoint): number | undefined {
  if (!isIPv4(near.address) || !isIPv4(far.address)) return undefined;
  const ends = `${kernelForm(near)} ${kernelForm(far)} 01 `;
  const row = table.split("\n").find((line) => line.includes(`: ${ends}`));
  const uid = row?.trim().split(/\s+/)[7];
  return uid === undefined ? undefined : Number(uid);
}

function kernelForm({ address, port }: Endpoint): string {
  const bytes = Buffer.from(address.split(".").map(Number));
  const ordered = endianness() === "LE" ? bytes.reverse() : bytes;
  return `${ordered.toString("hex")}:${port.toString(16).padStart(4, "0")}`.toUpperCase();
}
