// Maps changed files to the tests to run in addition to the fast and integration tiers. Used by `--changed` and `--within`.
// The rules are shown in docs/development/tests.md.

import { reachedFrom } from "../imports";
import { allFiles, isAlwaysRun, specOf, tierOf } from "../tiers";

export interface ChangeRule {
  /** Path prefixes, relative to the repository. */
  readonly change: readonly string[];
  /** Path prefixes of test files, relative to test/. */
  readonly run: readonly string[];
  /** Additional manual steps. */
  readonly note?: string;
}

export const changeRules: readonly ChangeRule[] = [
  {
    change: [
      "src/adapters/open-ssh-node",
      "src/adapters/session",
      "src/adapters/script-run.ts",
      "templates/control-plane",
      "src/adapters/run-process.ts",
    ],
    run: ["real/host/", "real/lab/access", "real/lab/kill"],
  },
  {
    change: ["src/adapters", "src/control-plane/converge", "src/control-plane/text", "src/core", "templates/core"],
    run: ["real/host/", "real/lab/contract", "real/lab/broken-static-pods"],
    note: "`npm run bench` if a probe or a step does more work",
  },
  {
    change: ["src/nodes", "templates/nodes", "src/control-plane", "templates/control-plane"],
    run: ["real/host/", "real/lab/contract", "real/lab/pks-lost-etcd-data", "real/lab/broken-static-pods"],
    note: "`npm run bench:readers` if a probe's output changes",
  },
  {
    change: ["src/causes", "templates/nodes/diagnostics"],
    run: ["real/lab/causes", "real/lab/outages", "real/lab/preflight"],
    note: "a new cause needs a case in test/causes and an outage in test/real/lab/causes",
  },
  {
    change: ["src/etcd", "templates/etcd", "src/simulator/rehearsal"],
    run: ["real/etcd/", "real/lab/etcd-", "real/lab/pks-lost-etcd-data"],
    note: "`npm run explore -- --minutes 10` (save a failing seed as a scenario); before a release, `npm run bench:million`",
  },
  {
    change: ["src/simulator"],
    run: ["real/etcd/contract", "real/etcd/step-contract", "real/lab/contract"],
    note: "each kind of step needs a row in `test/simulator/contract.ts` or `test/etcd/simulated/step-contract.ts`; if the simulator differs from the real component, fix the simulator; behavior without a real test must cite its upstream source in `test/simulator/upstream-sources.ts`",
  },
  {
    change: ["src/bosh", "templates/bosh"],
    run: ["real/lab/bosh-", "real/lab/pks-lost-job-directory", "real/clis/bosh"],
    note: "with a `bosh` CLI on PATH",
  },
  {
    change: [
      "src/engine",
      "src/stack",
      "src/fleet",
      "src/cli/fleet",
      "src/provider",
      "src/runs",
      "src/wire",
      "src/resources",
      "stacks",
      "Pulumi.yaml",
      "bin",
      "test/conformance",
    ],
    run: ["real/clis/", "real/lab/remote-stack"],
    note: "with a `pulumi` CLI on PATH",
  },
  {
    change: ["src/nodes/observation.ts"],
    run: [],
    note: "`QUORATE_TEST_GOLDEN=update` rewrites schemas/node-observation.schema.json: review the diff; a change in meaning needs a new version",
  },
  {
    change: ["src/provider/declared-resources.ts"],
    run: ["real/clis/package"],
    note: "after any change to an input schema, `QUORATE_TEST_GOLDEN=update` rewrites src/resources/generated.ts and schemas/: review the diff",
  },
  { change: ["src/certificates", "templates/certificates"], run: ["real/lab/backup", "real/lab/restore"] },
  {
    change: [
      "src/backup",
      "templates/backup",
      "src/cli/backup",
      "src/cli/restore",
      "src/runs/backup",
      "src/runs/restore",
    ],
    run: [
      "real/lab/backup",
      "real/lab/restore",
      "real/etcd/backup-",
      "real/etcd/s3-",
      "real/etcd/age-",
      "real/etcd/verify-",
    ],
  },
  {
    change: ["src/etcd-data", "src/cli/salvage"],
    run: ["real/etcd/snapshot-data", "real/etcd/salvage", "real/lab/salvage"],
  },
  {
    change: ["src/objects", "src/cli/undelete", "src/runs/undelete"],
    run: ["real/etcd/undelete", "real/etcd/verify-", "real/lab/undelete", "real/lab/backup-inspect"],
  },
  {
    change: ["src/reports", "templates/reports"],
    run: ["real/browser/"],
    note: "check a report in light mode, dark mode, on a phone and in print",
  },
  {
    change: ["src/kubespray", "templates/kubespray"],
    run: ["real/ansible/"],
    note: "`QUORATE_TEST_GOLDEN=update` rewrites golden files: review the diff",
  },
  { change: ["src/adapters/proxy", "src/bosh/director"], run: ["real/host/bosh-proxy"] },
  { change: ["src/cli/trust"], run: ["real/host/trust"] },
  { change: ["src/cli/undo", "src/runs/undo"], run: ["real/host/undo"] },
  { change: ["src/cli/capture", "src/cli/init", "src/project"], run: ["real/host/bundle", "real/lab/adopt"] },
  {
    change: ["package.json", "package-lock.json", ".npmrc"],
    run: ["real/host/", "real/browser/", "real/clis/"],
    note: "if a package is added, removed or updated",
  },
];

/** Paths that need only the fast and integration tiers. A test checks that every file is listed here or in a rule. */
export const fastTierOnly: readonly string[] = [
  ...[".ci", ".gitignore", ".mocharc.json", ".python-version", "biome.json", "knip.json", "tsconfig.json"],
  ...["CHANGELOG.md", "CONTRIBUTING.md", "LICENSE", "README.md", "SECURITY.md", "docs", ".github"],
  ...["bench", "scenarios", "schemas", "src/cli", "src/watch", "templates/completion"],
];

/** Excluded because nearly every real test imports them, and the fast tests cover them. */
const forEveryTier = /^test\/(matrix\.ts|skip\.ts|runner\/)/;

/** Returns the tests beyond the fast and integration tiers to run for the changed files, as paths relative to test/. */
export function filesFor(changed: readonly string[]): readonly string[] {
  const rules = changeRules.filter(({ change }) =>
    change.some((place) => changed.some((file) => file.startsWith(place))),
  );
  const wanted = rules.flatMap(({ run }) => run);
  const own = changed.filter((file) => file.startsWith("test/") && !forEveryTier.test(file));
  const modules = own.filter((file) => file.endsWith(".ts"));
  // Any test of a tier may read the tier's data files (scripts, host files, recordings).
  const data = own.filter((file) => !/\.(ts|md)$/.test(file)).map((file) => tierOf(file.replace(/^test\//, "")));
  return allFiles()
    .filter((file) => !isAlwaysRun(file))
    .filter(
      (file) =>
        wanted.some((prefix) => file.startsWith(prefix)) ||
        data.includes(tierOf(file)) ||
        (modules.length > 0 && [...reachedFrom(specOf(file))].some((one) => modules.includes(one))),
    )
    .sort();
}

/** Renders the table for docs/development/tests.md. */
export function renderChangeRules(): string {
  const code = (all: readonly string[]) => all.map((one) => `\`${one}\``).join(", ");
  const rows = changeRules.map(({ change, run, note }) => {
    const files = run.length === 0 ? [] : [`test/{${run.map((one) => `${one}*`).join(",")}}`];
    return `| ${code(change)} | ${[code(files), note].filter((one) => one !== undefined && one !== "").join("; ")} |`;
  });
  return ["| If you change | Run this in addition to the fast and integration tiers |", "|---|---|", ...rows].join(
    "\n",
  );
}
