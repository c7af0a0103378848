// The rows of the table of consents for the risks of a restore.

import type { RestoreConsents, RestoreRiskFacts } from "./restore-facts";
import type { GivenConsents, Row } from "./row";
import { ofData } from "./scope";

function request(name: string, isSet: (restore: RestoreConsents) => boolean | undefined) {
  return { name, covers: (_risk: unknown, { restore = {} }: GivenConsents): boolean => isSet(restore) === true };
}

export const restoreRows: { readonly [Kind in keyof RestoreRiskFacts]: Row<Kind> } = {
  "discard-data": {
    meaning:
      "A restore replaces data that is newer than its source, is from another cluster, or cannot be compared with the source.",
    facts: "the source, the cluster whose data is replaced, and its revision unless it has a quorum",
    outage: ofData,
    requests: [
      {
        name: "--roll-back",
        scope: "for the data that the command's own preview shows",
        covers: ({ facts }, { restore }) => restore?.replacesClusters?.includes(facts.cluster) === true,
      },
      {
        name: "etcd.restore",
        scope: "for what clients have written to a member since it was emptied",
        covers: ({ details }, { restore }) => restore?.isCommand !== true && details?.isRefilled === true,
      },
    ],
  },
  "roll-back": {
    meaning:
      "`quorate restore` replaces all data on the nodes with its source, as with `--roll-back`. The next step for an emptied cluster has this ID, so that it discards nothing once the cluster is repaired.",
    facts: "the clusters on the nodes",
    outage: ["day", "data"],
  },
  "repeat-restore": {
    meaning: "A rollback repeats a restore that has ended, and discards every write since then.",
    facts: "the earlier restore",
    outage: ofData,
  },
  "member-gone": {
    meaning:
      "A restore leaves out a member that is on no declared node. If it still runs, there will be two clusters. Nothing accepts this risk while its machine answers.",
    facts: "the member's peer URL",
    outage: ofData,
  },
  "other-members": {
    meaning: "The source lists other members than the declaration or the inventory, so it may be from another cluster.",
    facts: "the source and the declared members",
    outage: ofData,
  },
  "foreign-source": {
    meaning:
      "The source of a restore has another cluster's identity, or nothing shows that it is this cluster's. The same members prove nothing.",
    facts: "the identity of the source's cluster",
    outage: ofData,
  },
  "disputed-backup": {
    meaning:
      "A restore uses a backup of a member whose data differed from another's, with no majority for either. It may be corrupt.",
    facts: "the backup",
    outage: ["day"],
  },
  "unsealed-backup": {
    meaning: "An encrypted backup has no seal, so any user who can write to its directory could have replaced it.",
    facts: "the backup's record",
    outage: ["day"],
  },
  "drop-settings": {
    meaning: "A restore writes the declared manifests and configuration files, although the backup has others.",
    facts: "the source and the settings that differ",
    outage: ofData,
    requests: [
      request("--settings declared", (given) => given.isCommand && given.settings === "declared"),
      request("etcd.restore.source.files.settings", (given) => given.settings === "declared"),
    ],
  },
  "replace-files": {
    meaning:
      "A backup's CAs, keys or settings replace those on a node. `restore --files-only --replace-authorities` asks for this ID.",
    facts: "the backup; for `--replace-authorities`, also the files that the node has",
    outage: ofData,
    requests: [
      request("--files replace", (given) => given.isCommand && given.files === "replace"),
      request("etcd.restore.source.files.mode", (given) => given.files === "replace"),
    ],
  },
  "unchecked-files": {
    meaning:
      "A restore does not check that the nodes have the CA and the keys of its data. Only the flag requests that.",
    facts: "the source",
    outage: ofData,
    requests: [request("--files none", (given) => given.files === "none")],
  },
  "disable-etcd-auth": {
    meaning: "A restore turns off etcd's authentication. Only the flag requests that.",
    facts: "the source",
    outage: ofData,
    requests: [request("--disable-etcd-auth", (given) => given.disableEtcdAuth)],
  },
};
