// The one table of risks. Only a risk's ID accepts it, unless an option requests that very outcome.

import { restoreRows } from "./restore-risks";
import type { RiskKind } from "./risk";
import type { Row } from "./row";
import { ofMachines } from "./scope";

const ofAdoption = {
  facts: "the kept cluster, the other clusters on the nodes, and the cluster and revision in the stack's state",
  outage: ["day"] as const,
};

export const riskTable: { readonly [Kind in RiskKind]: Row<Kind> } = {
  ...restoreRows,
  "no-reason": {
    meaning: "A step disturbs something that works, although no fault, edit or drift calls for it.",
    facts: "the process, VM or data as it is now",
    outage: ofMachines,
  },
  "several-down": {
    meaning:
      "Members of etcd are repaired one at a time while several are down. Their common cause could take down another one, and the quorum with it. The consent lasts to the end of the run, unless another member fails.",
    facts: "the failed members, with their IDs and data or their VMs",
    outage: ofMachines,
    requests: [
      {
        name: "etcd.restore",
        scope: "in the cluster that it restored",
        covers: ({ facts }) => facts.follows === "restore",
      },
      {
        name: "adoption",
        scope: "in the run that adopts a cluster, so that the other nodes rejoin it",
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
    outage: ofMachines,
    remainsOf: ({ where, facts }, first) =>
      first.kind === "defeated-remedy" && first.where === where && first.facts.code === facts.code,
  },
  "failed-trial": {
    meaning: "A repair that did not help one BOSH VM is tried on the next. The first VM goes last.",
    facts: "the instance that was not helped, and its VM",
    outage: ofMachines,
  },
  "needed-vote": {
    meaning:
      "A BOSH VM is rebooted or replaced, although its member may vote and the group has no quorum without it. Its persistent disk is kept.",
    facts: "the VM and the step; for a reboot, also the last task that repaired an instance",
    outage: ["day"],
    remainsOf: ({ where, facts }, first) =>
      first.kind === "needed-vote" && first.where === where && first.facts.incarnation === facts.incarnation,
  },
  "unexplained-stop": {
    meaning:
      "A BOSH instance that an unfinished task left stopped is started, although a later task may have been meant to keep it stopped.",
    facts: "the instance and both tasks",
    outage: [],
    requests: [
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
    facts: "the newest backup and the recorded revision",
    outage: ["day", "data"],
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
    outage: ["day"],
  },
  "replace-member": {
    meaning:
      "An etcd member is replaced without proof that its data is damaged, or without a copy of data that differs.",
    facts: "the member's ID, and the revision at which it fails to start",
    outage: ofMachines,
    remainsOf: ({ facts }, first) => first.kind === "replace-member" && first.facts.memberId === facts.memberId,
  },
  "former-host": {
    meaning: "A working manifest, file or certificate is changed to name a host that is no longer an etcd member.",
    facts: "the file and when it was changed, the hosts, and etcd's member list",
    outage: ofMachines,
  },
  "former-address": {
    meaning:
      "A member moves to a new address, although a copy of its node may still have the old one. That copy would vote as the same member.",
    facts: "both addresses, and whether a machine answers at the old one",
    outage: ofMachines,
  },
  "last-copy": {
    meaning: "A step stops the last working copy of a service that normally has several.",
    facts: "the running process or VM",
    outage: ofMachines,
  },
  "data-switch": {
    meaning: "etcd starts on another directory than the one that it last used, which may have newer data.",
    facts: "both directories, and when the manifest was changed",
    outage: [],
  },
  "unproven-manifest": {
    meaning: "A running pod gets a manifest that has failed on another node, or may have.",
    facts: "the running container, and the other node",
    outage: ofMachines,
  },
  unverified: {
    meaning: "A manifest or encryption configuration that was found in a broken cluster replaces one that works.",
    facts: "the running container",
    outage: ofMachines,
  },
  "rejected-file": {
    meaning: "A file is written again, although its reader failed with it and it was taken back.",
    facts: "the failed attempt",
    outage: [],
  },
  "restart-without-peers": {
    meaning: "A working program restarts to load a file, while another node could not take over.",
    facts: "the file, the unhealthy node, and the running processes",
    outage: ofMachines,
  },
  "untested-edit": {
    meaning:
      "An edit of the kubelet or the runtime goes to a further node. It can break pods, which `up` does not test.",
    facts: "the live file and the edit",
    outage: [],
  },
  "revert-setting": {
    meaning: "A pod goes back to an older version, or loses a flag that stored data or issued tokens depend on.",
    facts: "both values, and when the manifest was changed",
    outage: [],
  },
  "guessed-setting": {
    meaning:
      "A pod that has lost its manifest starts with an undeclared version or flag that it is not known to have had. A newer minor version cannot be taken back.",
    facts: "the version, or the node and the flag",
    outage: ofMachines,
  },
  "revert-file": {
    meaning: "A working file is reverted that an upgrade, a change of members or a person has rewritten.",
    facts: "the live file",
    outage: [],
  },
  "revert-change": {
    meaning:
      "A working manifest, or the tighter mode or owner of a node's files, is reverted. The change may be deliberate, and `up` cannot check what depends on it.",
    facts: "the manifest or the files, and when each was changed",
    outage: [],
    remainsOf: ({ where, facts }, first) =>
      first.kind === "revert-change" &&
      first.where === where &&
      facts.changed.every((one) => first.facts.changed.includes(one)),
  },
  "sudo-log": {
    meaning:
      "sudo copies what Quorate transfers to its I/O log or to a log server. Readers of that log get the private keys, etcd's data and the passwords.",
    facts: "the machine, by its host name and machine ID",
    outage: [],
  },
  "overwrite-key": {
    meaning: "A valid key, CA or encryption configuration is replaced by the declared one.",
    facts: "the live file",
    outage: [],
  },
};
