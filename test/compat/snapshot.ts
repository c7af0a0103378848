// The snapshot of the public surface: what each release had, and what was added since.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { documentFacts } from "./facts";
import { releases, releasesDirectory } from "./site";

export const unreleasedFile = path.join(__dirname, "unreleased-surface.txt");
/** Each file contains only the facts that no earlier file has. */
const files = [...releases.map((release) => path.join(releasesDirectory, release, "surface.txt")), unreleasedFile];

/** Facts of 2c9218c that c042a489 contradicts. docs/upgrading.md explains each. Do not add to this list: restore the fact. */
const conflicts: readonly RegExp[] = [
  /^json inventory-proven \.command: string$/,
  /^exit inventory-refused = 1$/,
  /^exit doctor-unreachable = 2$/,
  /^json (preview|preview-recovery|preview-expecting-none|up|refresh|destroy) \.steps\[\]/,
  /^json rehearse-runs \.steps: object$/,
  /^observation \.leftovers\b/,
  /^observation \.etcd\.value\.(data\.isCondemned|snapshots(\[\]|: array)|definition\.state = parked)/,
  /^code duplicate-host$/,
];

export const removedConsents =
  /\b(allowRollback|repairSeveral|otherCluster|replacesClusters|replaceMemberIds|accept(Authorities|Cluster|Revision)|etcdAccepted\w+|RollbackArgs)\b|--(accept-older|other-cluster|unsealed)\b/;

/** What was removed on purpose. `step` is the text that gives the upgrade step, in both CHANGELOG.md and docs/upgrading.md. */
export const removals: readonly { readonly facts: RegExp; readonly step: string }[] = [
  {
    facts:
      /^(config backup |(input|output) ControlPlaneBackup |export (ControlPlaneBackup\w+|BackupNode\w*|NewestBackup)$)/,
    step: "#replace-a-backup-stack",
  },
  { facts: /^command restore-pki\b/, step: "#replace-restore-pki" },
  { facts: removedConsents, step: "#replace-the-older-consents" },
  { facts: /^observation \.host\.value\.move\.isFormerAnswering\b/, step: "isFormerAnswering" },
];

function linesOf(file: string): readonly string[] {
  return fs.readFileSync(file, "utf8").split("\n").filter(Boolean);
}

/** Returns the name of the command case that a fact is about; undefined for a fact that needs no command. */
export function caseOf(fact: string): string | undefined {
  return /^(?:json|exit) (?!code )(\S+)/.exec(fact)?.[1];
}

/** Returns the facts of a command's result. */
export function answerFacts(name: string, exitCode: number, stdout: string): readonly string[] {
  return [`exit ${name} = ${exitCode}`, ...documentFacts(name, JSON.parse(stdout))];
}

/** Returns the recorded facts that `today` lacks. `isCovered` selects the facts to compare. */
export function lostFacts(today: readonly string[], isCovered: (fact: string) => boolean): readonly string[] {
  const present = new Set(today);
  const [first = [], ...later] = files.map(linesOf);
  const recorded = [...first.filter((fact) => !conflicts.some((conflict) => conflict.test(fact))), ...later.flat()];
  const covered = recorded.filter((fact) => isCovered(fact) && !removals.some(({ facts }) => facts.test(fact)));
  expect(covered, "recorded facts").to.not.be.empty;
  return covered.filter((fact) => !present.has(fact));
}

/** Fails if a recorded fact is lost. With QUORATE_TEST_GOLDEN=update it records new facts; it never deletes one. */
export function expectNothingLost(today: readonly string[], isCovered: (fact: string) => boolean): void {
  if (process.env.QUORATE_TEST_GOLDEN === "update") {
    const recorded = new Set(files.flatMap(linesOf));
    const added = new Set([...linesOf(unreleasedFile), ...today.filter((fact) => !recorded.has(fact))]);
    fs.writeFileSync(unreleasedFile, `${[...added].sort().join("\n")}\n`);
  }
  const lost = lostFacts(today, isCovered);
  expect(
    lost,
    `users may rely on these; keep them, or list them in \`removals\` with an upgrade step:\n${lost.join("\n")}\n`,
  ).to.deep.equal([]);
}
