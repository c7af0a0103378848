// Looks at the etcd of some hosts from outside, every 100 ms, while something else works on them: what cluster each endpoint
// says that it is of, and whom it lists. A fork that stands for a moment only is seen too.

import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { LabHost } from "./host";

/** What one endpoint answered. Ids are decimal text, as etcd's gateway writes them. */
export interface EtcdSample {
  readonly host: string;
  readonly clusterId: string;
  readonly memberId: string;
  /** The ids of its OWN member list, sorted. */
  readonly listed: readonly string[];
}

const everyMs = 100;

/** Where the first host keeps what a client of etcd needs. */
const kubeadmClient = {
  folder: "etc/kubernetes/pki/etcd",
  ca: "ca.crt",
  cert: "healthcheck-client.crt",
  key: "healthcheck-client.key",
};
export const kubesprayClient = {
  folder: "etc/ssl/etcd/ssl",
  ca: "ca.pem",
  cert: "admin-node1.pem",
  key: "admin-node1-key.pem",
};

export const pksClient = {
  folder: "var/vcap/jobs/etcd/config",
  ca: "etcdctl-ca.crt",
  cert: "etcdctl.crt",
  key: "etcdctl.key",
};

export type EtcdClientFiles = typeof kubeadmClient;

/** Looks until it is stopped. */
export class EtcdSampler {
  readonly samples: EtcdSample[] = [];
  /** Looks that were begun, answered or not. */
  looks = 0;
  private readonly timers: readonly NodeJS.Timeout[];
  private readonly agent: Agent;

  constructor(hosts: readonly LabHost[]) {
    this.agent = clientOf(hosts);
    this.timers = hosts.map((host) => {
      let isAsking = false;
      return setInterval(() => {
        if (isAsking) return;
        isAsking = true;
        this.looks += 1;
        // What cannot be read is no sample.
        void this.look(host)
          .catch(() => undefined)
          .finally(() => {
            isAsking = false;
          });
      }, everyMs);
    });
  }

  /** Ends the looking. */
  stop(): void {
    for (const timer of this.timers) clearInterval(timer);
    this.agent.destroy();
  }

  /** A silent endpoint leaves no sample: a member that does not answer forks nothing. */
  private async look(host: LabHost): Promise<void> {
    // Not linearizable: what this endpoint itself knows.
    const text = await post(this.agent, host.address, "/v3/cluster/member/list", '{"linearizable":false}');
    if (text === undefined) return;
    const answer = JSON.parse(text) as {
      readonly header: { readonly cluster_id: string; readonly member_id: string };
      readonly members: readonly { readonly ID: string }[];
    };
    this.samples.push({
      host: host.name,
      clusterId: answer.header.cluster_id,
      memberId: answer.header.member_id,
      listed: answer.members.map(({ ID }) => ID).sort(),
    });
  }
}

/** Asks all members, round after round, for a read that needs a quorum. */
export class QuorumWatch {
  private readonly rounds: number[] = [];
  private readonly agent: Agent;
  private running: Promise<void> | undefined;

  /** Takes its certificate from the first host now, while that holds. */
  constructor(
    private readonly hosts: readonly LabHost[],
    client = kubeadmClient,
  ) {
    this.agent = clientOf(hosts, client);
  }

  start(): void {
    const read = ({ address }: LabHost) => post(this.agent, address, "/v3/kv/range", '{"key":"AA=="}', 8000);
    this.running = (async () => {
      do {
        // A read fails when the leader changes.
        const answers = await Promise.all(this.hosts.map(async (host) => (await read(host)) ?? read(host)));
        this.rounds.push(answers.filter((text) => text !== undefined).length);
        await delay(5 * everyMs);
      } while (this.running !== undefined);
    })();
  }

  /** How many members served in each round, from the first on in which most of them did. */
  async stop(): Promise<readonly number[]> {
    const { running } = this;
    this.running = undefined;
    await running;
    this.agent.destroy();
    const first = this.rounds.findIndex((count) => count > this.hosts.length / 2);
    return first < 0 ? [] : this.rounds.slice(first);
  }
}

export function clientOf([first]: readonly LabHost[], { folder, ca, cert, key } = kubeadmClient): Agent {
  if (first === undefined) throw new Error("nobody to look at");
  const read = (name: string) => readFileSync(join(first.diskDirectory, folder, name));
  return new Agent({ keepAlive: true, ca: read(ca), cert: read(cert), key: read(key) });
}

export function post(
  agent: Agent,
  address: string,
  path: string,
  body: string,
  timeout = 1000,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const asked = request({ host: address, port: 2379, path, method: "POST", agent, timeout }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (part: string) => (text += part));
      response.once("end", () => resolve(response.statusCode === 200 ? text : undefined));
      response.once("error", () => resolve(undefined));
    });
    asked.once("timeout", () => asked.destroy());
    asked.once("error", () => resolve(undefined));
    asked.end(body);
  });
}
