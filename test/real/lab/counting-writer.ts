// Writes numbered keys to a lab's etcd from outside while a test runs, and checks afterwards that no acknowledged write was lost.

import type { Agent } from "node:https";
import { setTimeout as delay } from "node:timers/promises";
import { expect } from "chai";
import type { LabEtcdctl } from "./etcd-lab";
import { clientOf, type EtcdClientFiles, post } from "./etcd-sampler";
import type { LabHost } from "./host";
import { waitUntil } from "./wait-until";

const prefix = "counted-";

/** Writes a key through a host's member, and returns whether etcd acknowledged it. */
export type PutKey = (host: LabHost, key: string) => Promise<boolean>;

export class CountingWriter {
  private readonly acknowledged: string[] = [];
  private readonly agent: Agent | undefined;
  private readonly running: Promise<void>;
  private isStopped = false;

  /** Starts writing, by default with the first host's client certificate. After a failed write it tries the next host. */
  constructor(
    hosts: readonly LabHost[],
    client?: EtcdClientFiles | PutKey,
    private readonly pauseMs = 150,
  ) {
    if (typeof client === "function") {
      this.running = this.write(hosts, client);
      return;
    }
    const agent = clientOf(hosts, client);
    this.agent = agent;
    this.running = this.write(hosts, async ({ address }, key) => {
      const body = JSON.stringify({ key: Buffer.from(key).toString("base64") });
      return (await post(agent, address, "/v3/kv/put", body)) !== undefined;
    });
  }

  /** Waits until ten more writes are acknowledged. */
  async waitForWrites(): Promise<void> {
    const wanted = this.acknowledged.length + 10;
    await waitUntil("etcd acknowledges writes", async () => this.acknowledged.length >= wanted);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
    this.agent?.destroy();
  }

  /** Stops writing, and expects each host's member to hold every acknowledged write. */
  async expectNoLoss(etcdctl: LabEtcdctl, hosts: readonly LabHost[]): Promise<void> {
    await this.waitForWrites();
    await this.expectHeld(etcdctl, hosts);
  }

  /** The same without waiting for further writes, for a writer that was stopped earlier. */
  async expectHeld(etcdctl: LabEtcdctl, hosts: readonly LabHost[]): Promise<void> {
    await this.stop();
    for (const host of hosts) {
      const held = new Set((await etcdctl(`get ${prefix} --prefix --keys-only`, host)).split("\n"));
      const lost = this.acknowledged.filter((key) => !held.has(key));
      expect(lost, `acknowledged writes that ${host.name} lacks`).to.deep.equal([]);
    }
    process.stdout.write(`      ${this.acknowledged.length} acknowledged writes, none lost\n`);
  }

  private async write(hosts: readonly LabHost[], put: PutKey): Promise<void> {
    let failures = 0;
    for (let number = 0; !this.isStopped; number += 1) {
      const host = hosts[failures % hosts.length];
      const key = `${prefix}${number}`;
      if (host?.isOn === true && (await put(host, key))) this.acknowledged.push(key);
      else failures += 1;
      await delay(this.pauseMs);
    }
  }
}
