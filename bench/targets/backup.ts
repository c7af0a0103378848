// Backs up an etcd database of 200 MB and of 2 GB into a directory, compressed and encrypted, and the larger one also into S3.

import { equal } from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { quoteWord } from "../../src/core/quote";
import { openEtcdBinaries } from "../../test/real/etcd/loopback-cluster";
import { S3Server } from "../../test/real/etcd/s3-server";
import { SingleMemberSite } from "../../test/real/etcd/single-member-site";
import { freePort } from "../../test/real/free-port";
import { backupTools, installBackupTool } from "../../test/real/lab/binaries";
import { alternate, type Bench, findProgram, measure, quorate } from "../measure";

const sizes = [
  { label: "200 MB", bytes: 200e6, isTarget: false },
  { label: "2 GB", bytes: 2e9, isTarget: true },
];
const keysPerTransaction = 128;

/** Returns a value of 7 kB that gzip shrinks to about a seventh, because most of it is repeated field names, as in a Pod. */
function podLikeValue(): string {
  const random = randomBytes(768).toString("hex");
  const fields = Array.from({ length: 64 }, (_, index) => ({
    name: `field-${index % 16}`,
    "f:terminationMessagePolicy": {},
    "f:imagePullPolicy": {},
    value: random.slice(24 * index, 24 * (index + 1)),
  }));
  return JSON.stringify({ apiVersion: "v1", kind: "Pod", fields });
}

export async function backup(bench: Bench): Promise<void> {
  const binaries = await openEtcdBinaries("3.6");
  if (binaries.kind === "skipped") return void bench.skipped.push(binaries.reason);
  const installed = await installBackupTool("age");
  if (installed.kind === "skipped") return void bench.skipped.push(installed.reason);
  const age = join(installed.directory, "bin/age");
  if (!findProgram(bench, "gzip", ["gzip", "--version"])) return;
  // This build of age prints no version.
  bench.versions.age = backupTools.age.replace("age=", "");
  bench.versions.etcd = binaries.version;
  const site = await SingleMemberSite.open(binaries);
  bench.defer(() => site.close());
  const database = join(site.cluster.member("cp-0").dataDirectory, "member/snap/db");
  let keys = 0;
  const peaks: (readonly number[])[] = [];
  for (const { label, bytes, isTarget } of sizes) {
    while (statSync(database).size < bytes) {
      const names = Array.from({ length: keysPerTransaction }, (_, index) => `/registry/pods/shop/pod-${keys + index}`);
      await site.put(names.map((name) => [name, podLikeValue()]));
      keys += keysPerTransaction;
    }
    const { ours, theirs } = await alternate(bench.runs, {
      ours: () => createBackup(site, keys),
      theirs: () => saveByHand(bench, site, age),
    });
    peaks.push(ours.map(({ megabytes }) => megabytes));
    bench.figures.push(
      {
        name: `back up ${label}, compressed and encrypted`,
        unit: "s",
        ours: ours.map(({ seconds }) => seconds),
        against: { name: "etcdctl, gzip and age", theirs: theirs.map(({ seconds }) => seconds) },
        ...(isTarget ? { atMost: 1.2 } : {}),
      },
      {
        name: `memory during the ${label} backup, all processes`,
        unit: "MB",
        ours: peaks.at(-1) ?? [],
        atMost: 250,
      },
    );
  }
  const [theirs = [], ours = []] = peaks;
  const against = { name: "at 200 MB", theirs };
  bench.figures.push({ name: "memory of a backup at 2 GB", unit: "MB", ours, against, atMost: 1.25 });
  await backUpToS3(bench, site, keys);
}

/** Measures memory only: the S3 server competes for the same cores, and the baseline has no upload. */
async function backUpToS3(bench: Bench, site: SingleMemberSite, keys: number): Promise<void> {
  const installed = await installBackupTool("minio");
  if (installed.kind === "skipped") return void bench.skipped.push(installed.reason);
  const server = new S3Server("minio", installed.directory, await freePort());
  bench.defer(() => server.close());
  await server.start();
  const ours: number[] = [];
  for (let run = 0; run < bench.runs; run++) {
    site.declare({ s3: await server.newBucket() });
    ours.push((await createBackup(site, keys)).megabytes);
  }
  bench.figures.push({ name: "memory during the 2 GB backup to S3, all processes", unit: "MB", ours, atMost: 250 });
}

async function createBackup({ project, storeDirectory }: SingleMemberSite, keys: number) {
  const command = [...quorate, "backup", "create", "--stack", project.stack, "--json"];
  const result = await measure(command, { cwd: project.folder, env: project.environment, samplesMemory: true });
  equal(JSON.parse(result.stdout).details.backup.totalKeys, keys);
  rmSync(storeDirectory, { recursive: true, force: true });
  return result;
}

/** `etcdctl snapshot save` cannot write to a pipe, because it renames its file at the end. */
async function saveByHand({ directory }: Bench, site: SingleMemberSite, age: string) {
  const script = `${site.etcdctl.map(quoteWord).join(" ")} --command-timeout=10m snapshot save snapshot.db
gzip < snapshot.db | ${quoteWord(age)} --recipient ${site.recipient} > snapshot.db.gz.age
sync snapshot.db.gz.age
rm snapshot.db`;
  const result = await measure(["bash", "-eo", "pipefail", "-c", script], { cwd: directory });
  rmSync(join(directory, "snapshot.db.gz.age"));
  return result;
}
