// `npm run bench:soak [minutes]`: runs `watch` and `backup stream` against three real etcd hosts, with a fault every three minutes.
// Prints what both sides use between the faults. Exits with 1 if that grows, if a command ends, or if the journal does not verify.

import { equal, ok } from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { openStore } from "../src/backup/repository/open-store";
import { tableLines } from "../src/core/table";
import { StreamProcess, untilReached } from "../test/real/etcd/stream-site";
import { type LabHost, openSystemdEtcdLab, type SystemdEtcdLab } from "../test/real/lab/lab";
import { Project, type RunningCommand } from "../test/real/lab/project";
import { waitUntil } from "../test/real/lab/wait-until";
import { median } from "./figure";
import { sumOverProcesses } from "./measure";
import { hostOf } from "./real-nodes";

const faultMs = 45_000;
const cycleMs = 180_000;
const sampleMs = 7000;

type Usage = Readonly<Record<string, number>>;
type Repair = () => Promise<unknown>;

/** Each fault returns its repair. `up` runs that command. */
const faults: Readonly<Record<string, (host: LabHost, up: Repair) => Promise<Repair>>> = {
  "etcd stopped": (host, up) => host.run("systemctl stop etcd").then(() => up),
  "power lost": (host) => host.powerOff().then(() => () => host.powerOn()),
  "network cut": (host) => host.cutNetwork().then(() => () => host.restoreNetwork()),
  "etcd frozen": (host) => host.run("pkill -STOP -x etcd").then(() => () => host.run("pkill -CONT -x etcd")),
  "data lost": (host, up) => host.run("systemctl stop etcd; rm -rf /var/lib/etcd/member").then(() => up),
  "sessions killed": (host) => host.ssh("pkill -KILL -f '^sshd: [a-z]*@'").then(() => async () => undefined),
  "etcd killed": (host) => host.run("pkill -KILL -x etcd").then(() => async () => undefined),
};

/** Returns what a process and its descendants use. */
function usageOf(root: string): Usage {
  const kB = (pid: string) => Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0);
  return {
    MB: sumOverProcesses(root, kB) / 1000,
    files: sumOverProcesses(root, (pid) => readdirSync(`/proc/${pid}/fd`).length),
    processes: sumOverProcesses(root, () => 1),
  };
}

/** Returns the sum over all nodes. The memory leaves out etcd and the journal, which grow with the writes and the logins. */
async function usageOfNodes({ hosts }: SystemdEtcdLab): Promise<Usage> {
  const script = `ps -eo rss=,comm= | awk '$2 !~ /^(etcd|systemd-journal)$/ { kB += $1 } END { print kB / 1000, NR }'
ls /proc/[0-9]*/fd 2>/dev/null | grep -c '^[0-9]'
find /run /dev/shm /tmp -maxdepth 1 -name 'quorate-session*' | wc -l`;
  const rows = await Promise.all(hosts.map(async (host) => (await host.run(script)).split(/\s+/).map(Number)));
  const sum = (column: number) => rows.reduce((total, row) => total + (row[column] ?? Number.NaN), 0);
  return { MB: sum(0), files: sum(2), processes: sum(1), sessions: sum(3) };
}

const named = (side: string, usage: Usage) => Object.entries(usage).map(([key, value]) => [`${side} ${key}`, value]);

/** Returns the measures that are higher in the last third than in the first. */
function growing(cycles: readonly Usage[]): readonly string[] {
  const third = Math.ceil(cycles.length / 3);
  return Object.keys(cycles[0] ?? {}).filter((key) => {
    const values = cycles.map((usage) => usage[key] ?? Number.NaN);
    const [early, late] = [values.slice(0, third), values.slice(-third)];
    if (key.endsWith("live MB")) return !(median(late) <= 1.05 * median(early) + 1);
    // The resident size includes garbage, and the number of connections depends on the last fault.
    return !(median(late) <= 1.2 * median(early) + 1);
  });
}

async function soak(lab: SystemdEtcdLab, project: Project, minutes: number): Promise<void> {
  const at = (name: string) => join(project.folder, name);
  const site = ["--cwd", at("site"), "--stack", project.stack];
  const nodes = lab.hosts.flatMap(({ name }) => ["--node", `${name}=root@${name}`]);
  const backups = ["--backup-to", at("store"), "--backup-key", at("key")];
  await lab.writeKeys(1000);
  await project.succeed("init", "site", ...nodes, "--ssh-config", lab.sshConfig, ...backups);
  await project.succeed("stack", "init", project.stack, "--cwd", at("site"));
  const up = () => project.succeed("up", "--yes", ...site);
  await up();
  mkdirSync(at("tmp"));
  const start = (name: string, ...args: readonly string[]) =>
    project.start([...args, "--metrics", at(`${name}.prom`), ...site, "--json"], {
      TMPDIR: at("tmp"),
      NODE_OPTIONS: `--require ${JSON.stringify(join(__dirname, "live-heap.js"))}`,
      QUORATE_LIVE_HEAP: at(`${name}.heap`),
    });
  const liveHeapOf = async (name: string, { child }: RunningCommand) => {
    const file = at(`${name}.heap`);
    rmSync(file, { force: true });
    child.kill("SIGUSR2");
    await waitUntil(`${name} has measured its heap`, async () => existsSync(file));
    return [`${name} live MB`, Number(readFileSync(file, "utf8"))] as const;
  };
  const watch = start("watch", "watch", "--every", "20s");
  const stream = start("stream", "backup", "stream", "--backup-after", "10m");
  const events = new StreamProcess(stream.child);
  const sample = async (): Promise<Usage> =>
    Object.fromEntries([
      ...named("watch", usageOf(String(watch.child.pid))),
      ...named("stream", usageOf(String(stream.child.pid))),
      ["temporary", readdirSync(at("tmp")).length],
      ...named("nodes", await usageOfNodes(lab)),
    ]);
  try {
    await events.until("backup");
    const cycles: Usage[] = [];
    const rows: string[][] = [];
    const all = Object.entries(faults);
    for (let cycle = 0; cycle * cycleMs < minutes * 60_000; cycle += 1) {
      const endMs = Date.now() + cycleMs;
      const [name = "", inject] = all[cycle % all.length] ?? [];
      const [host, other] = [hostOf(lab, cycle % 3), hostOf(lab, (cycle + 1) % 3)];
      const write = () => lab.etcdctl(`put soak/${Date.now() % 500}`, other, "x".repeat(4000));
      const repair = await inject?.(host, up);
      await sleep(faultMs);
      await write();
      await repair?.();
      await lab.waitHealthy();
      const samples: Usage[] = [];
      do {
        await write();
        samples.push(await sample());
        await sleep(sampleMs);
      } while (Date.now() + sampleMs < endMs || samples.length < 8);
      ok(watch.child.exitCode === null && stream.child.exitCode === null, `${watch.output()}${stream.output()}`);
      // The lowest value leaves out a check or a backup that is running.
      const keys = Object.keys(samples[0] ?? {});
      const lowest = keys.map((key) => [key, Math.min(...samples.map((usage) => usage[key] ?? Number.NaN))] as const);
      const usage = [...lowest, await liveHeapOf("watch", watch), await liveHeapOf("stream", stream)];
      cycles.push(Object.fromEntries(usage));
      if (cycle === 0) rows.push(["fault", ...usage.map(([key]) => key)]);
      rows.push([
        `${name} on ${host.name}`,
        ...usage.map(([, value]) => value.toFixed(Number.isInteger(value) ? 0 : 1)),
      ]);
      process.stderr.write(`${rows.at(-1)?.join(" ")}\n`);
    }
    const exitCodes = [...watch.output().matchAll(/"exitCode":(\d+)/g)].map(([, code]) => code);
    const counts = [...new Set(exitCodes)].map((code) => `${exitCodes.filter((one) => one === code).length} × ${code}`);
    process.stdout.write(`${tableLines(rows).join("\n")}\nexit codes of the checks: ${counts.join(", ")}\n`);
    await untilReached(openStore({ kind: "directory", path: at("store") }, {}));
    process.stdout.write(await project.succeed("backup", "verify", "--journal", "--identity", at("key"), ...site));
    ok(growing(cycles).length === 0, `these have grown: ${growing(cycles).join(", ")}`);
    equal(await events.stop("SIGTERM"), 0);
  } finally {
    for (const { child } of [watch, stream]) child.kill();
    await Promise.all([watch.ended, stream.ended]);
  }
}

async function main(minutes = "60"): Promise<void> {
  const lab = await openSystemdEtcdLab();
  if ("reason" in lab) throw new Error(lab.reason);
  const project = new Project("prod");
  try {
    await soak(lab, project, Number(minutes));
  } finally {
    project.remove();
    await lab.close();
  }
}

void main(process.argv[2]);
