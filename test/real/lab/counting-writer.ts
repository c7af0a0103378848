// Writes numbered keys to a lab's etcd from outside while a test runs, and checks afterwards that no acknowledged write was lost.

import type { Agent } from "node:https";
import { setTimeout as delay } from "node:timers/promises";
import { expect } from "chai";
import type { LabEtcdctl } from "./etcd-lab";
import { clientOf, type EtcdClientFiles, post } from "./etcd-sampler";
import type { LabHost } from "./host";
import { waitUntil } from "./wait-until";

const pauseMs = 150;
const prefix = "counted-";

export class CountingWriter {
  private readonly acknowledged: string[] = [];
  private readonly agent: Agent;
  private readonly running: Promise<void>;
  private isStopped = false;

  /** Starts writing with the first host's client certificate. After a failed write it tries the next host. */
  constructor(hosts: readonly LabHost[], client?: EtcdClientFiles) {
    this.agent = clientOf(hosts, client);
    this.running = this.write(hosts);
  }

  /** Waits until ten more writes are acknowledged. */
  async waitForWrites(): Promise<void> {
    const wanted = this.acknowledged.length + 10;
    await waitUntil("etcd acknowledges writes", async () => this.acknowledged.length >= wanted);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
    this.agent.destroy();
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

  private async write(hosts: readonly LabHost[]): Promise<void> {
    let failures = 0;
    for (let number = 0; !this.isStopped; number += 1) {
      const host = hosts[failures % hosts.length];
      const key = `${prefix}${number}`;
      const body = JSON.stringify({ key: Buffer.from(key).toString("base64") });
      const answer = host?.isOn === true ? await post(this.agent, host.address, "/v3/kv/put", body) : undefined;
      if (answer === undefined) failures += 1;
      else this.acknowledged.push(key);
      await delay(pauseMs);
    }
  }
}
