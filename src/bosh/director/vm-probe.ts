// Asks one VM whether other VMs answer on the network. That tells a VM that is off from one whose agent is merely silent.

import { isIP } from "node:net";
import type { RunScript } from "../../adapters/script-run";
import { renderTemplate } from "../../core/template";

/** ssh, etcd, ZooKeeper, Galera, RabbitMQ, Consul and the API server. A firewall must leave a group's own port open. */
const ports: readonly number[] = [22, 2379, 2380, 2888, 4567, 25672, 8300, 8443];
const secondsMax = 20;

/** Returns whether each address answers. An address is left out if that could not be told. */
export async function probeThrough(
  run: RunScript,
  addresses: readonly string[],
): Promise<ReadonlyMap<string, boolean>> {
  const targets = addresses.filter(isIP).flatMap((address) => ports.map((port) => ({ address, port: String(port) })));
  const result = await run(renderTemplate("bosh/probe-vms", { targets }), secondsMax);
  const lines = "kind" in result ? [] : Buffer.from(result.stdout).toString("utf8").split("\n");
  const count = (line: string): number => lines.filter((own) => own === line).length;
  return new Map(
    addresses
      .filter((address) => count(`up ${address}`) > 0 || count(`silent ${address}`) === ports.length)
      .map((address) => [address, count(`up ${address}`) > 0]),
  );
}
