// Reads the version and the playbook path from a kubespray or tacoplay checkout.

import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { readUserText } from "../../core/user-file";
import { parseVersion } from "../../core/version";
import type { AnsibleBound, Flavor, KubesprayTree } from "../recovery";
import { newestMinor, parseKubesprayVersion, tagOf } from "./kubespray-version";

/** Possible paths of the recovery playbook. The first is the usual one. */
export const playbookNames: Readonly<Record<Flavor, readonly [string, ...string[]]>> = {
  kubespray: ["recover-control-plane.yml", "playbooks/recover_control_plane.yml"],
  taco: ["recover-k8s-control-plane.yml", "recover-control-plane.yml"],
};

const defaultsRoles = ["kubespray_defaults", "kubespray-defaults"];

/**
 * Detects a checkout's playbook and version. An explicit version overrides the detected version.
 * @throws RecoveryError "input" if the directory has no recovery playbook, or its version is unknown or far from the given one.
 */
export function readKubesprayTree(directory: string, flavor: Flavor, given: KubesprayTree | undefined): KubesprayTree {
  const playbook = playbookNames[flavor].find((name) => existsSync(join(directory, name)));
  if (playbook === undefined) {
    throw inputError(`${directory} is not a ${flavor} checkout: ${playbookNames[flavor][0]} not found`, {
      hint: "set --kubespray-dir to the directory that contains the playbook",
    });
  }
  const root = flavor === "taco" && existsSync(join(directory, "kubespray")) ? join(directory, "kubespray") : directory;
  if (given !== undefined && flavor === "kubespray") refuseOtherRelease(root, given);
  const version = given ?? detectedVersion(root);
  if (version === undefined) {
    throw inputError(`could not determine the kubespray version in ${root}`, {
      hint: "specify the version with --kubespray-version vX.Y.Z",
    });
  }
  const defaultsRole = defaultsRoles.find((name) => existsSync(join(root, "roles", name, "defaults")));
  const ansibleBound = statedAnsibleBound(root);
  const tree = { ...version, playbook, directory: resolve(directory), ansibleBound, ...knownFields({ defaultsRole }) };
  return flavor === "taco" && root === directory ? { ...tree, hasOwnRoles: true } : tree;
}

/** galaxy.yml can be one release off, and a fork may have its own numbers. An unreviewed checkout can only be used as the newest release. */
function refuseOtherRelease(root: string, given: KubesprayTree): void {
  const stated = collectionVersion(root);
  if (stated?.major !== given.major || Math.abs(stated.minor - given.minor) <= 1) return;
  if (given.minor === newestMinor && stated.minor > newestMinor) return;
  throw inputError(`${root} is kubespray ${tagOf(stated)}, but ${tagOf(given)} was specified`, {
    hint: "use the checkout of the release that deployed the cluster, and leave out the version",
  });
}

/** Reads the supported Ansible range from the version check playbook, or else from the collection metadata. */
function statedAnsibleBound(root: string): AnsibleBound | undefined {
  const inPlaybook = {
    min: /^\s*minimal_ansible_version:\s*["']?(\d+(?:\.\d+){1,2})/m,
    below: /^\s*maximal_ansible_version:\s*["']?(\d+(?:\.\d+){1,2})/m,
  };
  const inMetadata = {
    min: /^requires_ansible:[^#\n]*>=\s*(\d+(?:\.\d+){1,2})/m,
    below: /^requires_ansible:[^#\n]*<\s*(\d+(?:\.\d+){1,2})/m,
  };
  const places = [
    ["playbooks/ansible_version.yml", inPlaybook],
    ["ansible_version.yml", inPlaybook],
    ["meta/runtime.yml", inMetadata],
  ] as const;
  for (const [name, patterns] of places) {
    const file = join(root, name);
    if (!existsSync(file)) continue;
    const text = readUserText(file);
    const min = parseVersion(patterns.min.exec(text)?.[1] ?? "");
    const below = parseVersion(patterns.below.exec(text)?.[1] ?? "");
    if (min !== undefined && below !== undefined) return { min: min.join("."), below: below.join(".") };
  }
  return undefined;
}

/**
 * Returns the later of the nearest git tag and the version in galaxy.yml. Some releases did not update that file (v2.22.0 says 2.21.0),
 * and on the development branch it names the next release, while git still describes the last one.
 */
function detectedVersion(root: string): KubesprayTree | undefined {
  const [described, stated] = [describedVersion(root), collectionVersion(root)];
  const isPastTag = described !== undefined && stated?.major === described.major && stated.minor > described.minor;
  return isPastTag ? stated : (described ?? stated);
}

function describedVersion(root: string): KubesprayTree | undefined {
  if (!existsSync(join(root, ".git"))) return undefined;
  try {
    const text = execFileSync("git", ["-C", root, "describe", "--tags"], {
      encoding: "utf8",
      stdio: ["ignore", "pipe", "ignore"],
    });
    return parseKubesprayVersion(text);
  } catch {
    // Without git or tags, the caller falls back to galaxy.yml.
    return undefined;
  }
}

function collectionVersion(root: string): KubesprayTree | undefined {
  const file = join(root, "galaxy.yml");
  if (!existsSync(file)) return undefined;
  const version = /^version:\s*["']?([\d.]+)/m.exec(readFileSync(file, "utf8"))?.[1];
  return version === undefined ? undefined : parseKubesprayVersion(version);
}
