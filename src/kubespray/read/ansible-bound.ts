// The Ansible versions that each kubespray release supports. With other versions the playbook aborts or, worse, misreads conditions.
// Source: ansible_version.yml of each tag.

import { quoteWord } from "../../core/quote";
import { compareVersions, parseVersion } from "../../core/version";
import type { AnsibleBound, KubesprayTree, Violation } from "../recovery";
import { tagOf } from "./kubespray-version";

const knownBounds: readonly (readonly [fromMinor: number, min: string, below: string])[] = [
  [32, "2.19.0", "2.20.0"],
  [31, "2.18.0", "2.19.0"],
  [29, "2.17.3", "2.18.0"],
  [25, "2.16.4", "2.17.0"],
  [24, "2.15.5", "2.17.0"],
  [23, "2.14.0", "2.15.0"],
  [20, "2.11.0", "2.13.0"],
  [19, "2.9.0", "2.13.0"],
  [18, "2.9.0", "2.12.0"],
  [16, "2.9.0", "2.11.0"],
  [15, "2.9.0", "2.10.0"],
];

// kubespray releases before v2.15 declare no upper bound, but they use `include`, which later Ansible versions reject.
const oldestBound: AnsibleBound = { min: "2.8.0", below: "2.10.0" };

/** Returns the version range declared in the checkout, or else the known range for its release. */
export function ansibleBoundOf({ minor, ansibleBound }: KubesprayTree): AnsibleBound {
  const known = knownBounds.find(([fromMinor]) => minor >= fromMinor);
  return ansibleBound ?? (known === undefined ? oldestBound : { min: known[1], below: known[2] });
}

/** Describes the supported version range in one sentence. */
export function describeAnsibleBound(tree: KubesprayTree): string {
  const bound = ansibleBoundOf(tree);
  return `kubespray ${tagOf(tree)} requires ansible-core >= ${bound.min} and < ${bound.below}.`;
}

/** Returns the pip requirement for a supported Ansible. The package became ansible-base in 2.10 and ansible-core in 2.11. */
export function ansibleRequirement(tree: KubesprayTree): string {
  const { min, below } = ansibleBoundOf(tree);
  if (isBelow("2.11.0", below)) return `ansible-core>=${isBelow(min, "2.11.0") ? "2.11.0" : min},<${below}`;
  const lowest = isBelow("2.10.0", below) ? "ansible-base>=2.10.0" : `ansible>=${min}`;
  return `${lowest},<${below}`;
}

/** Returns a violation if `program` is known to be incompatible with the kubespray checkout. `found` is its `--version` output. */
export function ansibleViolation(tree: KubesprayTree, program: string, found: string): Violation | undefined {
  const version = /^ansible-playbook [^0-9\n]*(\d[\d.]*)/.exec(found)?.[1];
  if (version !== undefined && isWithin(version, ansibleBoundOf(tree))) return undefined;
  return {
    code: "ansible-version",
    message: `${program} is version ${version ?? "unknown"}; ${describeAnsibleBound(tree)}`,
    smallestChange: `install a supported version in a virtual environment: python3 -m venv DIR && DIR/bin/pip install ${quoteWord(ansibleRequirement(tree))} netaddr, then use DIR/bin/ansible-playbook`,
  };
}

function isWithin(version: string, { min, below }: AnsibleBound): boolean {
  return !isBelow(version, min) && isBelow(version, below);
}

function isBelow(left: string, right: string): boolean {
  return compareVersions(parseVersion(left) ?? [0, 0, 0], parseVersion(right) ?? [0, 0, 0]) < 0;
}
