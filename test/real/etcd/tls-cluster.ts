// Real etcd members on loopback that also serve clients over TLS, and the two ways in which an observation queries them.

import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { startChannel } from "../../../src/adapters/channel";
import { type MemberQueries, openMemberQueries } from "../../../src/adapters/etcd-client";
import { openEtcdConnection } from "../../../src/adapters/etcd-client/connection";
import type { NodeShell } from "../../../src/adapters/node-shell";
import type { SectionScript } from "../../../src/control-plane/probe/session-script";
import type { ProbeSection } from "../../../src/core/probe-output";
import { etcdDeclarationSchema } from "../../../src/etcd/declaration";
import { parseMemberSections } from "../../../src/etcd/probe/member";
import { etcdSections, loggedMembersScripts } from "../../../src/etcd/probe/script";
import { freePort } from "../free-port";
import { Authority, type CertificateRequest } from "../lab/certificates";
import { type EtcdBinaries, LoopbackCluster } from "./loopback-cluster";

const names = ["cp-0", "cp-1", "cp-2"];
const queries = ["status", "members", "alarms", "read", "keys", "hash"];
/** The lowest probe timeout, with which a call times out after 2 s. */
const lowestTimeoutSeconds = 5;

/** How a client differs from one that works. The files are named without their extension. */
export interface ClientSettings {
  readonly timeoutSeconds?: number;
  readonly host?: string;
  readonly ca?: string;
  readonly identity?: string;
  /** The password of the user "ops". */
  readonly password?: string;
  /** Declares etcdctl as the client command. */
  readonly usesEtcdctl?: boolean;
  /** Environment variables of the pipe's script. */
  readonly environment?: Readonly<Record<string, string>>;
}

export class TlsCluster {
  /** The number of channels that all clients have opened. */
  channelCount = 0;
  private readonly clients: MemberQueries[] = [];

  private constructor(
    readonly cluster: LoopbackCluster,
    private readonly ports: ReadonlyMap<string, number>,
  ) {}

  /** Starts cp-0 and cp-1. The certificate "root" is valid for 127.0.0.1 and localhost. */
  static async open(binaries: EtcdBinaries, secondIdentity = "root"): Promise<TlsCluster> {
    const ports = new Map<string, number>();
    for (const name of names) ports.set(name, await freePort());
    const lab = new TlsCluster(await LoopbackCluster.create(binaries, names), ports);
    await lab.issueCertificates();
    lab.start("cp-0");
    lab.start("cp-1", secondIdentity);
    return lab;
  }

  file(name: string): string {
    return join(this.cluster.folder, name);
  }

  start(name: string, identity = "root", extra: readonly string[] = []): void {
    this.cluster.start(name, {
      cluster: this.cluster.initialCluster(name === "cp-2" ? names : ["cp-0", "cp-1"]),
      state: name === "cp-2" ? "existing" : "new",
      extra: [
        `--listen-client-urls=${this.cluster.member(name).clientUrl},https://127.0.0.1:${this.ports.get(name)}`,
        "--client-cert-auth",
        `--trusted-ca-file=${this.file("ca.crt")}`,
        `--cert-file=${this.file(`${identity}.crt`)}`,
        `--key-file=${this.file(`${identity}.key`)}`,
        ...extra,
      ],
    });
  }

  /** Returns a client that keeps its connection between observations, as during a repair. */
  client(
    name: string,
    {
      host = "127.0.0.1",
      ca = "ca",
      identity = "root",
      usesEtcdctl,
      password,
      environment = {},
      timeoutSeconds = lowestTimeoutSeconds,
    }: ClientSettings = {},
  ) {
    const { peerUrl, dataDirectory } = this.cluster.member(name);
    const etcd = etcdDeclarationSchema.parse({
      runner: { kind: "systemd" },
      members: { [name]: { name, peerUrl, clientUrl: `https://${host}:${this.ports.get(name)}` } },
      dataDirectory,
      client: {
        ...(password !== undefined && { user: "ops", password }),
        ca: this.file(`${ca}.crt`),
        certificate: this.file(`${identity}.crt`),
        key: this.file(`${identity}.key`),
      },
    });
    // The sections always run this version's etcdctl, also as the fallback.
    const declared = { ...etcd, client: { ...etcd.client, command: [this.cluster.binaries.etcdctl] } };
    const controlPlane = { etcd: declared, manifestDirectory: "/none", archiveDirectory: "/none", nodes: {} };
    const sections = etcdSections(controlPlane, name, timeoutSeconds).filter((section) =>
      queries.includes(section.name.slice(5)),
    );
    const shell = this.shell(environment);
    const member = openMemberQueries(usesEtcdctl === true ? declared : etcd, name, shell);
    this.clients.push(member);
    const observe = async () => {
      const result = await member.observe(sections, timeoutSeconds, (rest) =>
        shell.runSections({ sections: rest, timeoutSeconds }),
      );
      if ("kind" in result) throw new Error(result.message);
      // Like the node's observer, search the member's files if its API returned no member list.
      const search =
        result.answers?.members.kind === "failed" ? loggedMembersScripts(controlPlane, name, timeoutSeconds) : [];
      const logged = await shell.runSections({ sections: search, timeoutSeconds });
      if ("kind" in logged) throw new Error(logged.message);
      const outputs = [...result.sections, ...logged.sections].map(([section, output]) => [
        section.replace(/^etcd-(logged-)?/, ""),
        { ...output, timedOut: false },
      ]);
      const { status, members, loggedMembers, alarms, read, keyCount, hash } = {
        ...parseMemberSections(Object.fromEntries(outputs)),
        ...result.answers,
      };
      return {
        answers: { status, members, alarms, read, keyCount, hash },
        loggedMembers,
        isDirect: result.answers !== undefined,
      };
    };
    return { observe, member, connect: () => openEtcdConnection(etcd, name, shell, timeoutSeconds) };
  }

  async close(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()));
    await this.cluster.close();
  }

  private shell(environment: Readonly<Record<string, string>>): NodeShell {
    const run = ({ name, text }: SectionScript) =>
      new Promise<[string, ProbeSection]>((resolve) => {
        execFile("sh", ["-c", text], (error, stdout, stderr) => {
          resolve([name, { kind: "ended", stdout, stderr, exitCode: Number(error?.code ?? 0) }]);
        });
      });
    return {
      runSections: async ({ sections }) => ({
        sections: new Map(await Promise.all(sections.map(run))),
        connection: "",
      }),
      openChannel: async (script) => {
        this.channelCount += 1;
        return startChannel({ file: "/bin/sh", args: ["-c", script], environment }, "");
      },
    };
  }

  private async issueCertificates(): Promise<void> {
    const own = await Authority.create(this.file("authority"));
    const other = await Authority.create(this.file("other-authority"));
    writeFileSync(this.file("ca.crt"), own.own.certificate);
    writeFileSync(this.file("other-ca.crt"), other.own.certificate);
    const root = { commonName: "root", alternativeNames: ["IP:127.0.0.1", "DNS:localhost"] };
    const requests: readonly (readonly [string, Authority, CertificateRequest])[] = [
      ["root", own, root],
      ["guest", own, { ...root, commonName: "guest" }],
      ["foreign", other, root],
      ["expired", own, { ...root, validFrom: new Date("2020-01-01"), validUntil: new Date("2021-01-01") }],
      ["misnamed", own, { ...root, alternativeNames: ["IP:127.0.0.9", "DNS:other.invalid"] }],
    ];
    for (const [name, authority, request] of requests) {
      const { certificate, key } = await authority.issue(request);
      writeFileSync(this.file(`${name}.crt`), certificate);
      writeFileSync(this.file(`${name}.key`), key, { mode: 0o600 });
    }
  }
}
