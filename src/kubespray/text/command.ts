// Builds a recovery's ansible-playbook commands and their extra variables.

import { dirname, join, resolve } from "node:path";
import { quoteWord } from "../../core/quote";
import type { Situation } from "../derive/situation";
import type { InventoryHost, Site } from "../inventory";
import { playbookNames } from "../read/kubespray-tree";
import type { RecoveryRequest } from "../recovery";
import { fromProgram, pathWord } from "./program-paths";

/** Retries for joining a member. kubespray's default of 4 is too low when a member must copy data first. */
const etcdRetries = 10;

/** The playbook that keeps `kubeadm reset` away from etcd's data, in every run that includes it. */
export const resetGuard = "guard-reset.yml";

/** Commands and variables of a recovery. */
export type RecoveryCommand = Readonly<ReturnType<typeof recoveryCommand>>;

/** Builds the commands. */
export function recoveryCommand({ request, site, traits, hasQuorum, isStacked, controlPlaneHosts }: Situation) {
  const { program, source } = request;
  const isTaco = request.flavor === "taco";
  // tacoplay's documented command names the snapshot. The playbook reads it only if [broken_etcd] lists a host.
  const snapshot = (isTaco || request.withBrokenGroups) && !hasQuorum && source.kind === "snapshot" ? source.path : "";
  const documented = [
    ...(snapshot === ""
      ? []
      : [
          {
            name: "etcd_snapshot",
            value: (request.withBrokenGroups ? undefined : fromProgram(program, snapshot)) ?? snapshot,
          },
        ]),
    { name: "etcd_retries", value: etcdRetries },
  ];
  const variables = [...(isTaco ? [] : documented), ...siteDirectories(request, site, controlPlaneHosts[0])];
  const base = ["ansible-playbook", "-b"];
  for (const path of site.variablesSources ?? [])
    base.push("-i", pathWord(program, join(dirname(request.inventoryAs), path)));
  base.push("-i", pathWord(program, request.inventoryAs));
  for (const file of site.extraVars) base.push("-e", pathWord(program, file.path, "@"));
  if (variables.length > 0) base.push("-e", pathWord(program, request.recoveryVarsAs, "@"));
  const followUp = isTaco ? "kubespray/cluster.yml" : "cluster.yml";
  // The recovery playbook adds nothing if kubeadm runs etcd, and would point each API server away from its local member.
  const recovery = isStacked ? followUp : (request.tree?.playbook ?? playbookNames[request.flavor][0]);
  const playbook = [quoteWord(recovery), "--limit", quoteWord(`etcd,${traits.controlPlaneGroup}`)];
  if (isTaco) playbook.push(...documented.flatMap(inlineVariable), "--skip-tags=external-provisioner");
  const guard = pathWord(program, join(dirname(request.inventoryAs), resetGuard));
  const inScript = [...base, `"$here/${resetGuard}"`];
  return {
    /** The recovery playbook, as printed. Older releases reset only a half-installed host, and prepare.yml leaves none. */
    playbook: [...base, ...(traits.resetsAfterFailedJoin || request.withBrokenGroups ? [guard] : []), ...playbook].join(
      " ",
    ),
    /** The same in recover.sh, where it is always guarded: a fork may have taken the reset from a later release. */
    inScript: [...inScript, ...playbook].join(" "),
    /** The command for prepare.yml and verify.yml, without the playbook path. */
    preparation: base.join(" "),
    /** Fills kubespray's fact cache. */
    facts: [...base, isTaco ? "kubespray/playbooks/facts.yml" : "playbooks/facts.yml"].join(" "),
    /** The follow-up run of cluster.yml in recover.sh, without `--limit`. */
    followUp: [...inScript, followUp].join(" "),
    /** The paths of the kubespray playbooks to run, as passed to Ansible. */
    playbooks: [recovery, ...(request.withFollowUp ? [followUp] : [])],
    /** The content of recovery-vars.yml. tacoplay's documented procedure passes its own variables on the command line. */
    variables,
  };
}

/** Returns the directory that a host's `inventory_dir` names in the site, for an inventory in the recovery directory. */
export function siteDirectoryOf({ program }: RecoveryRequest, { position }: InventoryHost): string {
  const file = resolve(position.file);
  const inner = fromProgram(program, file);
  return inner === undefined
    ? dirname(file)
    : `{{ inventory_file | dirname }}/${program?.fromOutput}/${dirname(inner)}`;
}

/** Keeps `inventory_dir` at the site, where its ssh keys, credentials and patches are. */
function siteDirectories(request: RecoveryRequest, { inventory }: Site, first: string | undefined) {
  const main = inventory.hosts.find(({ name }) => name === first);
  if (main === undefined || request.isRelocated) return [];
  const value = siteDirectoryOf(request, main);
  const others = inventory.hosts
    .map((host) => [host.name, siteDirectoryOf(request, host)] as const)
    .filter(([, directory]) => directory !== value);
  if (others.length === 0) return [{ name: "inventory_dir", value }];
  return [
    { name: "quorate_site", value },
    { name: "quorate_other_sites", value: Object.fromEntries(others) },
    { name: "inventory_dir", value: "{{ quorate_other_sites[inventory_hostname] | default(quorate_site) }}" },
  ];
}

/** Ansible splits `-e name=value` like a shell command line, so values with special characters are passed as JSON. */
function inlineVariable({ name, value }: { readonly name: string; readonly value: string | number }) {
  const isPlain = /^[A-Za-z0-9_@%+:,./-]+$/.test(String(value));
  return ["-e", isPlain ? `${name}=${value}` : quoteWord(JSON.stringify({ [name]: value }))];
}
