// The one table of risks, and of the flags and keys that accept them.
// The keys that name a cluster, a revision, a member or a CA are also inputs of the assessment. No rule reads the others.

import { isSameVersion } from "../version";
import type { RestoreConsents } from "./restore-facts";
import { restoreRows } from "./restore-risks";
import type { Risk, RiskKind } from "./risk";

/** The consents of one run, from the command line and the declaration. */
export interface GivenConsents {
  readonly restore?: RestoreConsents | undefined;
  readonly accept?: readonly string[] | undefined;
  /** The `lasting` risks of the run's earlier plans. */
  readonly lasting?: readonly Risk[] | undefined;
  readonly repairSeveral?: boolean | undefined;
  readonly mustRun?: readonly string[] | undefined;
  readonly acceptOlder?: boolean | undefined;
  /** The next two are `etcd.acceptCluster` and `etcd.acceptRevision`, if they have selected the cluster that the plan keeps. */
  readonly keptCluster?: string | undefined;
  readonly keptRevision?: number | undefined;
  readonly replaceMemberIds?: readonly (string | undefined)[] | undefined;
  readonly acceptAuthorities?: readonly string[] | undefined;
  /** The nodes selected with `--node`. */
  readonly onlyNodes?: readonly string[] | undefined;
  /** True once this run has taken a file back. */
  readonly hasTakenBack?: boolean;
  readonly allowRollback?: readonly { pod?: string | undefined; file?: string | undefined; from: string }[] | undefined;
}

/** A flag or key that accepts risks without naming their IDs. */
interface Alias<Kind extends RiskKind> {
  /** As the operator writes it. */
  readonly name: string;
  /** Which risks of this kind it accepts, for the reference page. */
  readonly scope: string;
  covers(risk: Risk<Kind>, given: GivenConsents): boolean;
}

interface Row<Kind extends RiskKind> {
  /** What can go wrong, in full sentences. */
  readonly meaning: string;
  /** The facts that the ID covers. */
  readonly facts: string;
  readonly aliases: readonly Alias<Kind>[];
  /** Only for a risk whose facts the accepted steps change. Checks whether `risk` is what remains of `accepted`, in the same run. */
  remainsOf?(risk: Risk<Kind>, accepted: Risk): boolean;
}

/** Rules report no risk for the nodes that a run leaves out. */
const selectedNodes = {
  name: "--node",
  scope: "on the selected nodes",
  covers: (_risk: Risk, { onlyNodes = [] }: GivenConsents): boolean => onlyNodes.length > 0,
};

const fileRollback: Alias<"untested-edit" | "revert-file" | "overwrite-key"> = {
  name: "allowRollback",
  scope: "with this `file` and `from`",
  covers: ({ facts }, { allowRollback = [] }) =>
    allowRollback.some(({ file, from }) => file === facts.path && from === facts.from),
};

const ofAdoption = {
  facts: "the kept cluster, the other clusters on the nodes, and the cluster and revision in the stack's state",
  aliases: [
    {
      name: "etcd.acceptCluster",
      scope: "for the cluster that it names, which for an emptied cluster takes the new UID of kube-system",
      covers: (_risk: Risk, { keptCluster }: GivenConsents): boolean => keptCluster !== undefined,
    },
    {
      name: "etcd.acceptRevision",
      scope: "once, for a cluster that was restored by hand or has no kube-system",
      covers: (_risk: Risk, { keptRevision }: GivenConsents): boolean => keptRevision !== undefined,
    },
  ],
};

export const riskTable: { readonly [Kind in RiskKind]: Row<Kind> } = {
  ...restoreRows,
  "no-reason": {
    meaning: "A step disturbs something that works, although no fault, edit or drift calls for it.",
    facts: "the process, VM or data as it is now",
    aliases: [],
  },
  "several-down": {
    meaning:
      "Members of etcd are repaired one at a time while several are down. Their common cause could take down another one, and the quorum with it. The consent lasts to the end of the run, unless another member fails.",
    facts: "the failed members, their IDs and data (on BOSH: the last task that repaired an instance), and the month",
    aliases: [
      { name: "repairSeveral", scope: "in every outage", covers: (_, { repairSeveral }) => repairSeveral === true },
      {
        name: "etcd.restore",
        scope: "in the cluster that it restored",
        covers: ({ facts }) => facts.follows === "restore",
      },
      {
        name: "etcd.acceptCluster",
        scope: "until the other nodes have rejoined",
        covers: ({ facts }) => facts.follows === "adoption",
      },
    ],
    remainsOf: ({ facts }, { kind, facts: first }) =>
      kind === "several-down" &&
      facts.cluster === first.cluster &&
      facts.members.length <= first.members.length + (first.joining?.length ?? 0) &&
      facts.members.every((member) => first.members.includes(member) || first.joining?.includes(member)),
  },
  "defeated-remedy": {
    meaning:
      "A BOSH VM is rebooted or replaced, although the diagnosis says that this will not help. It is tried on one VM first.",
    facts: "the cause and the VMs",
    aliases: [],
    remainsOf: ({ where, facts }, first) =>
      first.kind === "defeated-remedy" && first.where === where && first.facts.code === facts.code,
  },
  "failed-trial": {
    meaning: "A repair that did not help one BOSH VM is tried on the next. The first VM goes last.",
    facts: "the instance that was not helped, and its VM",
    aliases: [],
  },
  "needed-vote": {
    meaning:
      "A BOSH VM is rebooted or replaced, although its member may vote and the group has no quorum without it. Its persistent disk is kept.",
    facts: "the VM and the step; for a reboot, also the last task that repaired an instance",
    aliases: [],
    remainsOf: ({ where, facts }, first) =>
      first.kind === "needed-vote" && first.where === where && first.facts.incarnation === facts.incarnation,
  },
  "unexplained-stop": {
    meaning:
      "A BOSH instance that an unfinished task left stopped is started, although a later task may have been meant to keep it stopped.",
    facts: "the instance and both tasks",
    aliases: [
      {
        name: "mustRun",
        scope: "for the listed instances",
        covers: ({ where }, { mustRun }) => mustRun?.includes(where) === true,
      },
    ],
  },
  "backup-of-older-data": {
    meaning:
      "etcd is backed up although it has less data than before. That backup becomes the newest, and retention can later remove those with the lost data.",
    facts: "the cluster, the newest backup and the recorded revision",
    aliases: [
      {
        name: "--accept-older",
        scope: "in that `backup create`",
        covers: (_, { acceptOlder }) => acceptOlder === true,
      },
    ],
  },
  "adopt-cluster": {
    meaning:
      "The stack adopts an etcd cluster with another ID, such as one that kubespray has recovered. It may lack data.",
    ...ofAdoption,
  },
  "adopt-emptied": {
    meaning: "The stack adopts an etcd that has started empty. Workers that connect to it stop their pods.",
    ...ofAdoption,
  },
  "adopt-revision": {
    meaning: "The stack adopts its cluster at a lower revision. The writes above that revision stay lost.",
    ...ofAdoption,
  },
  "keep-cluster": {
    meaning:
      "The nodes disagree about the cluster, and one side is kept. The other members archive their data and rejoin.",
    ...ofAdoption,
  },
  "adopt-keys": {
    meaning:
      "The stack adopts a new CA or service account key. Kubeconfigs, workers and tokens that depend on the old one stop working.",
    facts: "the new keys and the recorded ones",
    aliases: [
      {
        name: "certificates.acceptAuthorities",
        scope: "for the keys that it lists",
        covers: ({ facts }, { acceptAuthorities = [] }) => facts.keyIds.every((id) => acceptAuthorities.includes(id)),
      },
    ],
  },
  "replace-member": {
    meaning:
      "An etcd member is replaced without proof that its data is damaged, or without a copy of data that differs.",
    facts: "the member's ID and the month",
    aliases: [
      {
        name: "etcd.replaceMemberIds",
        scope: "for the members that it lists",
        covers: ({ facts }, { replaceMemberIds = [] }) => replaceMemberIds.includes(facts.memberId),
      },
    ],
  },
  "former-host": {
    meaning: "A working manifest, file or certificate is changed to name a host that is no longer an etcd member.",
    facts: "the file, the hosts and etcd's member list",
    aliases: [],
  },
  "last-copy": {
    meaning: "A step stops the last working copy of a service that normally has several.",
    facts: "the running process or VM",
    aliases: [
      {
        name: "--node",
        scope: "on the selected nodes, except for the API server",
        covers: (risk, given) => selectedNodes.covers(risk, given) && risk.facts.subject !== "kube-apiserver",
      },
    ],
  },
  "data-switch": {
    meaning: "etcd starts on another directory than the one that it last used, which may have newer data.",
    facts: "both directories, and when the manifest was changed",
    aliases: [],
  },
  "unproven-manifest": {
    meaning: "A running pod gets a manifest that has failed on another node, or may have.",
    facts: "the running container, and the other node",
    aliases: [selectedNodes],
  },
  unverified: {
    meaning: "A manifest or encryption configuration that was found in a broken cluster replaces one that works.",
    facts: "the running container",
    aliases: [],
  },
  "rejected-file": {
    meaning: "A file is written again, although its reader failed with it and it was taken back.",
    facts: "the failed attempt",
    aliases: [
      {
        name: "--node",
        scope: "once in a run, and not under the last working API server of several",
        covers: (risk, given) =>
          selectedNodes.covers(risk, given) && !given.hasTakenBack && risk.facts.lastApiServer === undefined,
      },
    ],
  },
  "restart-without-peers": {
    meaning: "A working program restarts to load a file, while another node could not take over.",
    facts: "the file, the unhealthy node, and the running processes",
    aliases: [selectedNodes],
  },
  "untested-edit": {
    meaning:
      "An edit of the kubelet or the runtime goes to a further node. It can break pods, which `up` does not test.",
    facts: "the live file and the edit",
    aliases: [fileRollback, selectedNodes],
  },
  "revert-setting": {
    meaning: "A pod goes back to an older version, or loses a flag that stored data or issued tokens depend on.",
    facts: "both values, and when the manifest was changed",
    aliases: [
      {
        name: "allowRollback",
        scope: "with this `pod` and `from`",
        covers: ({ facts }, { allowRollback = [] }) =>
          allowRollback.some(
            ({ pod, from }) => pod === facts.pod && (from === facts.from || isSameVersion(from, facts.from)),
          ),
      },
    ],
  },
  "revert-file": {
    meaning: "A working file is reverted that an upgrade, a change of members or a person has rewritten.",
    facts: "the live file",
    aliases: [fileRollback],
  },
  "revert-change": {
    meaning:
      "A working manifest, or the tighter mode or owner of a node's files, is reverted. That may weaken access control or auditing, or have an effect that `up` cannot check.",
    facts: "the manifest or the files, and when each was changed",
    aliases: [],
    remainsOf: ({ where, facts }, first) =>
      first.kind === "revert-change" &&
      first.where === where &&
      facts.changed.every((one) => first.facts.changed.includes(one)),
  },
  "overwrite-key": {
    meaning: "A valid key, CA or encryption configuration is replaced by the declared one.",
    facts: "the live file",
    aliases: [fileRollback],
  },
};
