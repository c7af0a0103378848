// Renders the script that connects its standard input and output to the node's etcd over TLS, and classifies the errors of openssl.

import { isIP } from "node:net";
import { renderTemplate } from "../../core/template";
import { canonicalHost, joinHostPort, parseUrl } from "../../core/url";
import type { EtcdDeclaration } from "../declaration";
import type { EtcdCallFailure, FailedAnswer } from "../observation";
import { isQueriedDirectly, resolveMember } from "../settings";
import { etcdToolVariables } from "../text/variables";
import { failed } from "./tool-output";

/** The endpoint, and the paths of the TLS files on the node. */
export type PipeTarget = NonNullable<ReturnType<typeof pipeTarget>>;

/** Returns undefined if only etcdctl can query this member. */
export function pipeTarget(etcd: EtcdDeclaration, node: string) {
  const settings = resolveMember(etcd, node);
  if (settings === undefined || !isQueriedDirectly(etcd, node)) return undefined;
  const { endpoint, ca, certificate, key } = settings.client;
  const url = parseUrl(endpoint);
  if (url === undefined) return undefined;
  const host = canonicalHost(url.host);
  const address = joinHostPort(url.host, url.port);
  const { listenerPattern } = etcdToolVariables(settings);
  const isIp = isIP(host) !== 0;
  return { endpoint, address, host, isIp, ca, certificate, key, listenerPattern };
}

/** `marker` must be random. It starts every line that the script itself prints. */
export function renderPipeScript(target: PipeTarget, marker: string, secondsMax: number): string {
  return renderTemplate("etcd/probe/pipe", { ...target, marker, secondsMax });
}

// The first match wins. The messages are those of openssl 1.0.2, 1.1 and 3.
const opensslErrors: readonly (readonly [EtcdCallFailure, RegExp])[] = [
  // Only the faults that Go rejects too: validity period (9, 10), signature or issuer (2, 7, 18 to 21), and name (62, 64).
  ["certificate", /(?<=^verify error:num=(?:2|7|9|10|18|19|20|21|62|64):).*/m],
  ["not-asked", /^verify error:.*/m],
  ["certificate", /alert (bad certificate|certificate (expired|required|revoked|unknown)|unknown ca)/],
  // After a failed lookup, the error number is the resolver's. 1.0.2 has no IPv6, and tries to look up the parts of an address.
  ["not-asked", /^get(host|serv)byname failure|BIO_lookup/m],
  // 1.0.2 tries only the first IPv4 address of a name, and etcd may be listening on another of its addresses.
  ["not-asked", /^@\w+ listening\n(.*\n)*connect: /m],
  ["refused", /^connect:errno=111$/m],
  // ENETUNREACH, EHOSTUNREACH, EPIPE and ECONNRESET. A handshake that the server closes has no error number.
  ["no-connection", /^connect:errno=(101|113)$|^(read|write):errno=(0|32|104)$|unexpected eof while reading/m],
];

/**
 * Explains why the script ended, from its standard error. "not-asked" means that the error says nothing about etcd: the connection
 * to the node was lost, or openssl is missing or cannot do what etcdctl does.
 */
export function explainPipeEnd({ endpoint }: PipeTarget, marker: string, stderr: string): FailedAnswer {
  const [, exitCode] = new RegExp(`^${marker} exit ([0-9]+)$`, "m").exec(stderr) ?? [];
  const [failure, pattern] = opensslErrors.find(([, known]) => known.test(stderr)) ?? [];
  if (exitCode !== undefined && failure === "certificate")
    return failed(failure, `TLS connection to ${endpoint} failed: ${pattern?.exec(stderr)?.[0]}`);
  if (exitCode !== undefined && failure === "refused") return failed(failure, `${endpoint}: connection refused`);
  if (exitCode !== undefined && (failure === "no-connection" || exitCode === "0"))
    return failed("no-connection", `the connection to ${endpoint} failed or was closed`);
  const lines = stderr.split("\n").filter((line) => line.trim() !== "" && !line.startsWith(marker));
  return failed("not-asked", `could not connect to etcd with openssl: ${lines.at(-1) ?? "the channel was closed"}`);
}
