// A TCP relay on loopback that delays every byte, so that a lab's hosts seem far away. It limits no bandwidth and loses nothing.

import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import type { Site } from "../test/real/lab/lab";
import type { Bench } from "./measure";

/** Returns the path of an ssh config that reaches each host of the lab through a relay. */
export async function relayedSshConfig(bench: Bench, lab: Site, roundTripMs: number): Promise<string> {
  const entries: string[] = [];
  for (const { name, address } of lab.hosts) {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
      client.on("error", () => client.destroy());
      // The kernel has answered TCP's handshake at once, so add that round trip here.
      setTimeout(() => {
        const host = connect({ host: address, port: 22, allowHalfOpen: true, noDelay: true });
        forward(client, host, roundTripMs / 2);
        forward(host, client, roundTripMs / 2);
      }, 1.5 * roundTripMs);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    bench.defer(() => server.close());
    const { port } = server.address() as AddressInfo;
    entries.push(`Host ${name}\n  HostName 127.0.0.1\n  Port ${port}\n  HostKeyAlias ${name}\n`);
  }
  const path = join(bench.directory, "relayed_ssh_config");
  // ssh uses the first value that it finds for each option.
  writeFileSync(path, entries.join("") + readFileSync(lab.sshConfig, "utf8"));
  return path;
}

/** Timers of equal length fire in order, so the bytes keep theirs. */
function forward(from: Socket, to: Socket, delayMs: number): void {
  from.on("data", (chunk) => setTimeout(() => to.write(chunk), delayMs));
  from.on("end", () => setTimeout(() => to.end(), delayMs));
  from.on("error", () => setTimeout(() => to.destroy(), delayMs));
}
