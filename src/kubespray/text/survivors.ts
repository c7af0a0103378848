// Builds the `quorate restore` that regains the quorum of an etcd that kubeadm runs, and the inventory that names only its hosts.

import { dirname, join } from "node:path";
import { quoteWord } from "../../core/quote";
import type { Situation } from "../derive/situation";
import { type Inventory, inventoryFileName } from "../inventory";
import { siteDirectoryOf } from "./command";
import { fromProgram } from "./program-paths";

export const afterFirstRestore =
  'Once it prints "etcd was restored", go on with recover.sh, which also repairs an endpoint on a lost master (endpoint-unreachable).';

const neededToConnect = /^(ansible_(ssh_)?(user|port|private_key_file|common_args|extra_args)|etcd_deployment_type)$/;

/** Returns undefined unless the restore is needed. */
export function firstRestore({ site, request, brokenEtcd, isRestoredFirst }: Situation) {
  if (!isRestoredFirst || request.source.kind === "none") return undefined;
  const survives = ({ name }: { readonly name: string }): boolean => !brokenEtcd.includes(name);
  // `quorate restore` takes no extra variables.
  const extra = site.extraVars
    .flatMap(({ variables = [] }) => variables)
    .filter(({ name }) => neededToConnect.test(name));
  const hosts = site.inventory.hosts.filter(survives).map((host) => {
    const directory = { name: "inventory_dir", value: siteDirectoryOf(request, host), position: host.position };
    const all = [...host.variables, ...extra, ...(request.isRelocated ? [] : [directory])];
    return { ...host, variables: [...new Map(all.map((variable) => [variable.name, variable])).values()] };
  });
  const groups = site.inventory.groups.map((group) => ({ ...group, hosts: group.hosts.filter(survives) }));
  const inventory: Inventory = { ...site.inventory, hosts, groups, comments: [] };
  const path = inventoryFileName(inventory.format).replace("hosts", "survivors");
  const sources = [...(site.variablesSources ?? []), path].map((name) => join(dirname(request.inventoryAs), name));
  const { source } = request;
  const words = [
    ...["quorate", "restore", ...sources.flatMap((file) => ["--inventory", file])],
    ...(source.kind === "survivor" ? ["--survivor", source.host] : ["--snapshot", source.path]),
  ];
  const text = (all: readonly string[]): string => all.map(quoteWord).join(" ");
  return {
    path,
    inventory,
    command: text(words),
    commandInProgram: text(words.map((word) => fromProgram(request.program, word) ?? word)),
  };
}
