// Defines the test tiers, their files and their requirements. Each directory of test/real is a tier. All other files are in the fast
// tier, unless they are listed in longFiles.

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

/** In run order, cheapest first. */
export const tiers = [
  { name: "fast", needs: "only Node.js (no root, no installs, no network except loopback)", jobs: parallelJobs },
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
  { name: "ansible", needs: "Ansible in a virtual environment, and the lab's hosts", jobs: 1 },
  { name: "browser", needs: "Chromium; installs it as root", jobs: 1 },
  { name: "clis", needs: "a pulumi or a bosh CLI on PATH; installs neither", jobs: 1 },
] as const satisfies readonly Tier[];

/** How long `npm test` may take on two idle cores. A slower run does not fail. */
export const fastTierBudgetSeconds = 360;

export type TierName = (typeof tiers)[number]["name"];

const testFolder = resolve(__dirname);

/** The long tier: searches, rehearsals, long scenarios, slow commands that prove no guard, repeated builds, fleets and the examples in the docs. */
export const longFiles: readonly string[] = [
  "simulator/rehearsal/rehearse.test.ts",
  "pages/simulated-pages.test.ts",
  "simulator/rehearsal/broken-converges.test.ts",
  "pages/tutorial.test.ts",
  "simulator/rehearsal/broken-planners.test.ts",
  "property/converge.test.ts",
  "etcd/plan/recovery.test.ts",
  "simulator/episode/explore.test.ts",
  "cli/rehearse.test.ts",
  "control-plane/plan/changes/rehearsed.test.ts",
  "simulator/rehearsal/incidents.test.ts",
  "simulator/rehearsal/explore.test.ts",
  "property/etcd-plan.property.test.ts",
  "bosh/plan/deployment-property.test.ts",
  "bosh/simulated/exploration.test.ts",
  "simulator/drill/zone-outage.test.ts",
  "cli/fleet.test.ts",
  "cli/own-program.test.ts",
  "stacks/examples.test.ts",
  "scenarios/kubelet-keeps-etcd.test.ts",
  "stack/resource-options.test.ts",
  "resources/input-types.test.ts",
  "compat/types.test.ts",
  "bin/compiled.test.ts",
  "cli/init-deployment.test.ts",
  "control-plane/converge/members.test.ts",
  "control-plane/converge/address.test.ts",
  "provider/rehearsal.test.ts",
  "readers/cuts.test.ts",
  "bin/package-types.test.ts",
  "cli/printed-commands.test.ts",
  "conformance/recorded-plugin.test.ts",
  "scenarios/recorded-drift.test.ts",
  "scenarios/outdated-declaration.test.ts",
  "cli/watch/run.test.ts",
  "cli/capture-update/run.test.ts",
  "cli/screen.test.ts",
  "cli/restore.test.ts",
  "simulator/rehearsal/live-subject.test.ts",
  "simulator/rehearsal/live-files.test.ts",
  "etcd/plan/restore.test.ts",
  "control-plane/plan/limit.test.ts",
  "simulator/rehearsal/director-exploration.test.ts",
  "explore.test.ts",
  "etcd/plan/lost-quorum.test.ts",
  "cli/one-screen.test.ts",
  "engine/deployment.test.ts",
  "cli/node-files.test.ts",
  "cli/example-stack.test.ts",
  "simulator/drill/planned-drills.test.ts",
  "cli/up-report.test.ts",
  "control-plane/plan/changes/live-versions.test.ts",
  "cli/program-advice.test.ts",
  "cli/undo/etcd.test.ts",
  "cli/outage-output.test.ts",
  "cli/next-step.test.ts",
  "cli/refusal-text.test.ts",
  "provider/control-plane-backup.test.ts",
  "inputs/limits.test.ts",
  "simulator/drill/etcd-drills.test.ts",
  "resources/inputs.property.test.ts",
  "engine/interruption.test.ts",
  "cli/recoverability.test.ts",
  "cli/foundation.test.ts",
  "simulator/rehearsal/roll-back.test.ts",
  "cli/bad-input.test.ts",
  "cli/drill.test.ts",
  "bosh/simulated/practice.test.ts",
  "simulator/rehearsal/damaged-data.test.ts",
  "stacks/every-key.test.ts",
  "cli/command-groups.test.ts",
  "cli/probe-timeout.test.ts",
  "property/inventory.test.ts",
  "property/recoverability.test.ts",
  "simulator/drill/long-drill.test.ts",
];

/** Returns the tier of a test file, given its path relative to test/. */
export function tierOf(file: string): TierName {
  if (longFiles.includes(file)) return "long";
  const [folder, tier] = file.split(sep);
  return (folder === "real" ? tiers.find(({ name }) => name === tier)?.name : undefined) ?? "fast";
}

/** Returns the sorted paths of all test files, relative to test/. */
export function allFiles(): readonly string[] {
  return readdirSync(testFolder, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".test.ts"))
    .sort();
}

export const filesOf = (tier: TierName): readonly string[] => allFiles().filter((file) => tierOf(file) === tier);

/** Converts a path relative to test/ to a path relative to the repository. */
export const specOf = (file: string): string => join("test", file);
