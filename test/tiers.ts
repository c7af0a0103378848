// Defines the test tiers, their files and their requirements. test/integration, test/long and each directory of test/real are
// tiers. All other files are in the fast tier.

import { readdirSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve, sep } from "node:path";

export interface Tier {
  readonly name: string;
  /** A description of the tier's requirements, in addition to Node.js. */
  readonly needs: string;
  /** The number of files to run in parallel. Tiers with real hosts run one at a time. */
  readonly jobs: number;
}

/** More jobs than cores, because many tests wait for a child process or a retry. */
const parallelJobs = availableParallelism() + 2;

/** Each job loads and optimizes the sources again, which costs seconds of CPU. With one job, mocha would not tell the files apart. */
const fastJobs = Math.min(Math.max(availableParallelism(), 2), 4);

/** In run order, cheapest first. */
export const tiers = [
  { name: "fast", needs: "only Node.js (no root, no installs, no network except loopback)", jobs: fastJobs },
  { name: "integration", needs: "only Node.js (commands, scripts and whole recoveries)", jobs: parallelJobs },
  { name: "long", needs: "only Node.js (long searches and the examples in the docs)", jobs: parallelJobs },
  { name: "host", needs: "sshd and the local shell; installs OpenSSH as root", jobs: 1 },
  {
    name: "etcd",
    needs: "etcd 3.3 to 3.7 on loopback; builds them from Go modules; S3 servers and an API server from conda-forge",
    jobs: 1,
  },
  {
    name: "lab",
    needs: "kubeadm, PKS and systemd hosts in namespaces, and root; builds Kubernetes",
    jobs: 1,
  },
  { name: "ansible", needs: "the Python of .python-version for Ansible, and the lab's hosts", jobs: 1 },
  { name: "browser", needs: "Chromium; installs it as root", jobs: 1 },
  { name: "clis", needs: "a pulumi or a bosh CLI on PATH; installs neither", jobs: 1 },
] as const satisfies readonly Tier[];

export type TierName = (typeof tiers)[number]["name"];

const testFolder = resolve(__dirname);

/** Returns the tier of a test file, given its path relative to test/. */
export function tierOf(file: string): TierName {
  const [first, second] = file.split(sep);
  if (first === "integration" || first === "long") return first;
  return (first === "real" ? tiers.find(({ name }) => name === second)?.name : undefined) ?? "fast";
}

/** CI runs these tiers whole on every commit, with a fixed seed. */
export const isAlwaysRun = (file: string): boolean => ["fast", "integration"].includes(tierOf(file));

/** Returns the sorted paths of all test files, relative to test/. */
export function allFiles(): readonly string[] {
  return readdirSync(testFolder, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".test.ts"))
    .sort();
}

export const filesOf = (tier: TierName): readonly string[] => allFiles().filter((file) => tierOf(file) === tier);

/** Converts a path relative to test/ to a path relative to the repository. */
export const specOf = (file: string): string => join("test", file);
