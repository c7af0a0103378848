// The rows of the table of consents for the risks of a restore.

import type { RestoreConsents, RestoreRiskFacts } from "./restore-facts";
import type { GivenConsents, Row } from "./row";
import { ofData } from "./scope";

function alias(name: string, scope: string, isSet: (restore: RestoreConsents) => boolean | undefined) {
  return { name, scope, covers: (_risk: unknown, { restore = {} }: GivenConsents): boolean => isSet(restore) === true };
}

const otherCluster = alias("--other-cluster", "all", (given) => given.isCommand && given.otherCluster);

export const restoreRows: { readonly [Kind in keyof RestoreRiskFacts]: Row<Kind> } = {
  "discard-data": {
    meaning:
      "A restore replaces data that is newer than its source, is from another cluster, or cannot be compared with the source.",
    facts: "the source, the cluster whose data is replaced, and its revision unless it has a quorum",
    outage: ofData,
    aliases: [
      {
        name: "--roll-back",
        scope: "all data that is on the nodes when the command starts",
        covers: ({ facts }, { restore }) =>
          restore?.isCommand === true && restore.replacesClusters?.includes(facts.cluster) === true,
      },
      {
        name: "etcd.restore.source.replacesClusters",
        scope: "the listed clusters, if no other one has data on the nodes",
        covers: ({ facts }, { restore }) => restore?.replacesClusters?.includes(facts.cluster) === true,
      },
      {
        name: "etcd.acceptCluster",
        scope: "the data of every other cluster",
        covers: ({ facts }, { restore }) => (restore?.keptCluster ?? facts.cluster) !== facts.cluster,
      },
      {
        name: "etcd.acceptRevision",
        scope: "newer data of the same cluster, if the source has at least this revision",
        covers: ({ details }, { restore }) => (restore?.acceptRevision ?? Infinity) <= (details?.behindAt ?? -1),
      },
      {
        name: "etcd.restore",
        scope: "what clients have written to a member since it was emptied",
        covers: ({ details }, { restore }) => restore?.isCommand !== true && details?.isRefilled === true,
      },
    ],
  },
  "repeat-restore": {
    meaning: "A rollback repeats a restore that has ended, and discards every write since then.",
    facts: "the earlier restore",
    outage: ofData,
    aliases: [],
  },
  "member-gone": {
    meaning:
      "A restore leaves out a member that is on no declared node. If it still runs, there will be two clusters. Nothing accepts this risk while its machine answers.",
    facts: "the member's peer URL",
    outage: ofData,
    aliases: [otherCluster, alias("etcd.restore.otherCluster", "all", (given) => given.otherCluster)],
  },
  "other-members": {
    meaning: "The source lists other members than the declaration or the inventory, so it may be from another cluster.",
    facts: "the source and the declared members",
    outage: ofData,
    aliases: [otherCluster, alias("otherCluster", "in a RecoveryInventory", (given) => given.otherCluster)],
  },
  "foreign-source": {
    meaning: "The source of a restore has another cluster's identity, even if it has the same members.",
    facts: "the identity of the source's cluster",
    outage: ofData,
    aliases: [otherCluster],
  },
  "unsealed-backup": {
    meaning: "An encrypted backup has no seal, so any user who can write to its directory could have replaced it.",
    facts: "the backup's record",
    outage: ["day"],
    aliases: [alias("--unsealed", "all", (given) => given.unsealed)],
  },
  "drop-settings": {
    meaning: "A restore writes the declared manifests and configuration files, although the backup has others.",
    facts: "the source and the settings that differ",
    outage: ofData,
    aliases: [
      alias("--settings declared", "all", (given) => given.isCommand && given.settings === "declared"),
      alias("etcd.restore.source.files.settings", "all", (given) => given.settings === "declared"),
    ],
  },
  "replace-files": {
    meaning:
      "A backup's CAs, keys or settings replace those on a node. `restore --files-only --replace-authorities` asks for this ID.",
    facts: "the backup; for `--replace-authorities`, also the files that the node has",
    outage: ofData,
    aliases: [
      alias("--files replace", "all", (given) => given.isCommand && given.files === "replace"),
      alias("etcd.restore.source.files.mode", "all", (given) => given.files === "replace"),
    ],
  },
  "unchecked-files": {
    meaning:
      "A restore does not check that the nodes have the CA and the keys of its data. Only the flag requests that.",
    facts: "the source",
    outage: ofData,
    aliases: [alias("--files none", "all", (given) => given.files === "none")],
  },
  "disable-etcd-auth": {
    meaning: "A restore turns off etcd's authentication. Only the flag requests that.",
    facts: "the source",
    outage: ofData,
    aliases: [alias("--disable-etcd-auth", "all", (given) => given.disableEtcdAuth)],
  },
};
