// Lists the Kubernetes objects in an etcd database of 200 MB and of 2 GB, without etcd.

import { equal, ok } from "node:assert/strict";
import { mkdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { build } from "esbuild";
import { createPrng } from "../../src/core/prng";
import type { KeyEvent } from "../../src/etcd-data/key-space";
import { keyValue, putEvent, writeHistory } from "../../test/etcd-data/key-spaces";
import { openEtcdBinaries } from "../../test/real/etcd/loopback-cluster";
import { alternate, type Bench, measure } from "../measure";

/** The numbers of objects give these file sizes. */
const sizes = [
  { label: "200 MB", bytes: 200e6, objects: 34_000, isTarget: false },
  { label: "2 GB", bytes: 2000e6, objects: 340_000, isTarget: true },
];
const directories = [
  ...["pods", "pods", "pods", "events", "events", "secrets", "configmaps", "replicasets", "services/specs"],
  "example.com/widgets",
];

/**
 * Yields objects of 0.5 to 7 kB, and then a second revision of every fifth object. A tenth of the objects are custom resources, whose
 * kind is only in their JSON value.
 */
function* history(objects: number): Generator<KeyEvent> {
  const random = createPrng("listing");
  for (let write = 0; write < objects * 1.2; write += 1) {
    const number = write < objects ? write : random.integer(0, objects - 1);
    const metadata = { name: `object-${number}-7d9c6b5f4-x2x9z`, namespace: `team-${number % 499}` };
    const spec = Array.from({ length: random.integer(6, 100) }, (_, index) => ({
      name: `field-${index}`,
      value: "a value of a typical length for a field",
    }));
    const value = JSON.stringify({ apiVersion: "example.com/v1", kind: "Widget", metadata, spec });
    const key = `/registry/${directories[number % directories.length]}/${metadata.namespace}/${metadata.name}`;
    yield putEvent(keyValue(key, value, write + 2));
  }
}

export async function listing(bench: Bench): Promise<void> {
  const binaries = await openEtcdBinaries("3.6");
  if (binaries.kind === "skipped") return void bench.skipped.push(binaries.reason);
  const { etcdutl = "etcdutl", version } = binaries;
  bench.versions.etcd = version;
  const program = join(bench.directory, "list-objects.js");
  await build({
    entryPoints: [join(__dirname, "../list-objects.ts")],
    outfile: program,
    bundle: true,
    platform: "node",
  });
  const database = join(bench.directory, "member/snap/db");
  mkdirSync(dirname(database), { recursive: true });
  const peaks: (readonly number[])[] = [];
  for (const { label, bytes, objects, isTarget } of sizes) {
    writeHistory(database, history(objects));
    // etcd rewrites the file, so that the pages are laid out by bbolt and not by Quorate.
    await measure([etcdutl, "defrag", "--data-dir", bench.directory]);
    ok(statSync(database).size >= bytes, `the database has only ${statSync(database).size} bytes`);
    const { ours, theirs } = await alternate(bench.runs, {
      ours: () => measure([process.execPath, program, database, join(bench.directory, "list.txt")]),
      theirs: () => measure([etcdutl, "snapshot", "status", database, "-w", "json"]),
    });
    for (const { stdout } of ours) equal(JSON.parse(stdout).objects, objects);
    for (const { stdout } of theirs) equal(JSON.parse(stdout).totalKey, objects);
    const megabytes = ours.map(({ stdout }): number => JSON.parse(stdout).megabytes);
    peaks.push(megabytes);
    bench.figures.push(
      {
        name: `list the ${objects.toLocaleString("en-US")} objects in a database of ${label}`,
        unit: "s",
        ours: ours.map(({ seconds }) => seconds),
        against: { name: "etcdutl snapshot status", theirs: theirs.map(({ seconds }) => seconds) },
        ...(isTarget ? { atMost: 1.5 } : {}),
      },
      { name: `memory while listing ${label}`, unit: "MB", ours: megabytes, atMost: 250 },
    );
  }
  const [theirs = [], ours = []] = peaks;
  const against = { name: "at 200 MB", theirs };
  bench.figures.push({ name: "memory of a listing at 2 GB", unit: "MB", ours, against, atMost: 1.25 });
}
