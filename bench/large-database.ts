// Gives the masters of a PKS lab a large etcd database on this machine's real disk. The database is written once without etcd, and then
// restored on each master.

import { randomBytes } from "node:crypto";
import { chmodSync, closeSync, linkSync, mkdirSync, openSync, rmSync, statfsSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Pair } from "../src/etcd-data/bolt/page";
import { writeBolt } from "../src/etcd-data/bolt/write";
import { encodeKeyValue, encodeRevision } from "../src/etcd-data/key-record";
import { keyValue } from "../test/etcd-data/key-spaces";
import type { PksLab } from "../test/real/lab/lab";
import type { Bench } from "./measure";

const valueBytes = 100_000;
/** Source: statfs(2), TMPFS_MAGIC. */
const tmpfsType = 0x01021994;

/** Returns why the benchmark's directory cannot hold three members and two snapshots, or undefined if it can. */
export function diskObstacle({ directory }: Bench, databaseBytes: number): string | undefined {
  const { type, bavail, bsize } = statfsSync(directory);
  const neededBytes = 5.5 * databaseBytes;
  if (type !== tmpfsType && bavail * bsize >= neededBytes) return undefined;
  return `a large database needs ${neededBytes / 1e9} GB on a real disk; set TMPDIR to a directory there`;
}

/** Replaces the lab's cluster. Returns the number of its keys, which all start with "big". */
export async function restoreLargeDatabase(bench: Bench, lab: PksLab, databaseBytes: number): Promise<number> {
  const source = join(bench.directory, "source.db");
  const keyCount = databaseBytes / valueBytes;
  writeDatabase(source, keyCount);
  const peerUrl = (index: number) => `https://master-${index}.etcd.cfcr.internal:2380`;
  const cluster = lab.instanceIds.map((id, index) => `${id}=${peerUrl(index)}`).join();
  for (const host of lab.hosts) {
    await host.run("systemctl disable monit");
    await host.powerOff();
  }
  for (const [index, host] of lab.hosts.entries()) {
    const store = join(bench.directory, `${host.name}-store`);
    mkdirSync(store);
    chmodSync(store, 0o755);
    linkSync(source, join(store, "source.db"));
    // At boot, a host mounts each entry of this directory at the path that its name stands for.
    symlinkSync(store, join(dirname(host.diskDirectory), "mounts/var-vcap-store"));
    await host.powerOn();
    await host.run(
      `set -e; cd /var/vcap/store
echo 'export ETCD_QUOTA_BACKEND_BYTES=${2 * databaseBytes}' >> /var/vcap/jobs/etcd/bin/utils.sh
ETCDCTL_API=3 /var/vcap/packages/etcd/bin/etcdctl snapshot restore source.db --skip-hash-check --data-dir etcd \\
  --name ${lab.instanceIds[index]} --initial-cluster ${cluster} --initial-advertise-peer-urls ${peerUrl(index)}
chown -R vcap:vcap etcd; rm source.db`,
      { timeoutMs: 600_000 },
    );
  }
  rmSync(source);
  await Promise.all(lab.hosts.map((host) => host.run("systemctl enable --now monit")));
  return keyCount;
}

function writeDatabase(path: string, keyCount: number): void {
  const value = randomBytes(valueBytes);
  function* records(): Generator<Pair> {
    for (let revision = 2; revision < keyCount + 2; revision += 1) {
      const entry = keyValue(`big${revision}`, value, revision);
      yield { key: encodeRevision(revision, 0), value: encodeKeyValue(entry) };
    }
  }
  const descriptor = openSync(path, "wx+");
  try {
    writeBolt(descriptor, new Map<string, Iterable<Pair>>(Object.entries({ key: records(), meta: [] })));
  } finally {
    closeSync(descriptor);
  }
}
