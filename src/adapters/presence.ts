// Looks for the machines at etcd peer URLs, from a node and from this machine. A node that is cut off cannot see peers that still serve.

import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import { finishedSection, recordsOf, valuesOf } from "../core/probe-output";
import { renderTemplate } from "../core/template";
import { canonicalHost, canonicalUrl, isLoopbackHost, parseUrl } from "../core/url";
import { type Presence, strongestPresence } from "../nodes/presence";
import type { NodeShell } from "./node-shell";

const sshPort = 22;
const knockMs = 5000;
const sectionSeconds = 15;

/** Silence takes seconds to establish, so it is not established again in every round of a repair. */
const silenceReusedMs = 60_000;

interface Target {
  readonly url: string;
  readonly host: string;
  readonly port: number;
  readonly isEtcd: boolean;
  readonly isTls: boolean;
}

export class PresenceCheck {
  private readonly quiet = new Map<string, { readonly presence: Presence; readonly atMs: number }>();

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly node: string,
    private readonly shell: Pick<NodeShell, "runSections">,
  ) {}

  /** Returns the results by canonical URL. A URL is left out if the node could not check it. */
  async check(peerUrls: readonly string[], timeoutSeconds: number): Promise<Readonly<Record<string, Presence>>> {
    const found: Record<string, Presence> = {};
    const due: string[] = [];
    for (const url of new Set(peerUrls.map(canonicalUrl))) {
      const last = this.quiet.get(url);
      if (last !== undefined && Date.now() - last.atMs < silenceReusedMs) found[url] = last.presence;
      else due.push(url);
    }
    const targets = due.flatMap((url) => this.targetsOf(url));
    if (targets.length === 0) return found;
    const [fromNode, fromHere] = await Promise.all([this.fromNode(targets, timeoutSeconds), this.fromHere(targets)]);
    for (const url of due) {
      const results = targets.flatMap((own, index) => (own.url === url ? [fromNode[index], fromHere[index]] : []));
      const presence = strongestPresence(results);
      if (presence === undefined) continue;
      found[url] = presence;
      if (presence === "silent" || presence === "absent") this.quiet.set(url, { presence, atMs: Date.now() });
    }
    return found;
  }

  /** A firewall may hide one port and not another. The client port is assumed to be the same on all members. */
  private targetsOf(url: string): readonly Target[] {
    const peer = parseUrl(url);
    if (peer === undefined) return [];
    const client = parseUrl(this.controlPlane.etcd?.members[this.node]?.clientUrl ?? "");
    const host = canonicalHost(peer.host);
    const ofEtcd = [peer, client ?? []].flat().map(({ port, scheme }) => ({ port, isTls: scheme === "https" }));
    return [
      ...ofEtcd.map((own) => ({ url, host, ...own, isEtcd: true })),
      { url, host, port: sshPort, isTls: false, isEtcd: false },
    ];
  }

  private async fromNode(
    targets: readonly Target[],
    timeoutSeconds: number,
  ): Promise<readonly (Presence | undefined)[]> {
    const text = renderTemplate("nodes/probe/presence", {
      targets: targets.map(({ host, port }, index) => ({ index: String(index), host, port: String(port) })),
    });
    const sections = [{ name: "presence", deadlineSeconds: Math.max(sectionSeconds, timeoutSeconds), text }];
    const answer = await this.shell.runSections({ sections, timeoutSeconds, isFollowUp: true });
    const printed = "kind" in answer ? undefined : finishedSection(answer.sections, "presence");
    const lines = valuesOf(recordsOf(printed?.kind === "ended" ? printed.stdout : ""), "knock");
    return targets.map(({ isEtcd }, index) => {
      const [, result] = lines.find(([number]) => number === String(index)) ?? [];
      if (result === undefined) return undefined;
      if (result === "open") return isEtcd ? "etcd" : "up";
      if (result === "refused") return "up";
      // No other machine has an address of this node.
      return result === "absent" || result === "own" ? "absent" : "silent";
    });
  }

  /**
   * This machine may be on another network, or behind a firewall that rejects every connection. So it first tries the node's own peer
   * port, and a refusal elsewhere counts only if etcd answers there.
   */
  private async fromHere(targets: readonly Target[]): Promise<readonly (Presence | undefined)[]> {
    const { nodes, etcd } = this.controlPlane;
    const [own] = this.targetsOf(etcd?.members[this.node]?.peerUrl ?? "");
    if (own === undefined || nodes[this.node]?.access.kind !== "ssh" || isLoopbackHost(own.host)) return [];
    const control = await knock(own);
    if (control === undefined) return [];
    const isElsewhere = ({ host, isEtcd }: Target): boolean => isEtcd && host !== own.host && !isLoopbackHost(host);
    const results = await Promise.all(targets.map((target) => (isElsewhere(target) ? knock(target) : undefined)));
    return results.map((presence) => (presence === "etcd" || control === "etcd" ? presence : undefined));
  }
}

/** A transparent proxy accepts every connection, so only an answer in TLS or HTTP shows a server. */
function knock({ host, port, isTls }: Target): Promise<Presence | undefined> {
  return new Promise((resolve) => {
    // Nothing is sent or trusted over TLS. The handshake is the answer.
    const socket = isTls ? connectTls({ host, port, rejectUnauthorized: false }) : connect({ host, port });
    const end = (presence?: Presence): void => {
      socket.destroy();
      resolve(presence);
    };
    socket.setTimeout(knockMs, end);
    socket.on("close", () => end());
    socket.on(isTls ? "secureConnect" : "data", () => end("etcd"));
    socket.on("error", ({ code = "" }: NodeJS.ErrnoException) => {
      if (code.startsWith("ERR_SSL_")) end("etcd");
      else end(code === "ECONNREFUSED" ? "up" : undefined);
    });
    if (!isTls) socket.write("GET /version HTTP/1.0\r\n\r\n");
  });
}
