// Every reason not to change etcd, by its code: what it means, where it comes from, what to do. A plan can give no reason that is not here.

import type { Explanation } from "../core/blocker";

export const etcdReasons = {
  "etcd-node-unreachable": {
    meaning: "The node of this member cannot be reached, so that the member is not replaced: it may still run.",
    cause: "The machine is off, the network is cut, or ssh is refused.",
    act: "Bring the node back. If it was set up anew, accept its new key with `quorate trust HOST`. Then run `quorate preview` again.",
    avoid: "Do not remove the member by hand while nobody knows what runs there.",
  },
  "etcd-unknown": {
    meaning: "Too little was seen to know whether there is a quorum. Nothing of etcd is changed.",
    cause: "Nodes do not answer, answer too late, or show only a part of what they have.",
    act: "Reach the missing nodes. `quorate doctor` names causes for each. Then run `quorate preview` again.",
    avoid: "Do not restore: the cluster may be well.",
  },
  "etcd-revision-went-back": {
    meaning: "etcd serves an older state than one that was recorded before: writes are missing.",
    cause: "Somebody restored an older snapshot, or a member lost its data and began anew.",
    act: "Find out who restored it. If what is served now is right, declare `acceptRevision` below `quorate:etcd`. If not, declare `restore` with the right data.",
    avoid: "Do not delete old snapshots or archives before this is settled.",
  },
  "etcd-tool-failure": {
    meaning: "etcd on the node could not be asked, so that nothing of it is changed.",
    cause: "`etcdctl` is missing there, or is of a version that does not fit.",
    act: "Put a working `etcdctl` of the server's version on the node, or name it in `client.command` below `quorate:etcd`.",
  },
  "etcd-timeout": {
    meaning:
      "etcd on the node did not answer in time. It may be healthy, so it is not replaced and nothing is restored.",
    cause:
      "The node is short of CPU, its disk is slow, or the member has not reached its peers since it started. `quorate up` has already retried with four times the timeout.",
    act: "Allow more time with `--probe-timeout` or `quorate:probeTimeoutSeconds`. If that does not help, check the node's load, its disk and the peer port.",
    avoid: "Do not restore, and do not remove the member: it may hold the newest data.",
  },
  "etcd-join-failed": {
    meaning: "`quorate up` started a member or waited for it, and it did not come up.",
    cause: "It cannot reach its peers, its declared URLs lead elsewhere, or one of its settings is wrong.",
    act: "Read etcd's log on the node and check the peer and client ports. Then run `quorate up`, which starts it again.",
    avoid: "Do not remove the member and add it again: the new one would fail in the same way.",
  },
  "etcd-start-failed": {
    meaning: "etcd exits on this node, and nothing shows that its data is the cause. The member keeps its data.",
    cause: "An invalid setting, a port that is in use, a missing file, wrong permissions, or too little memory.",
    act: "Fix the error in the message, then run `quorate up`. Only if you find that the data is damaged, list the member's ID in `replaceMemberIds` below `quorate:etcd`.",
    avoid: "Do not delete its data: a new member on this node would fail in the same way.",
  },
  "etcd-endpoint-misrouted": {
    meaning: "The declared address of this member leads to another member.",
    cause:
      "DNS, a load balancer or an address translation stands between, or two addresses are swapped in the declaration.",
    act: "Let the address lead to etcd on the node itself, or declare a `clientUrl` that does.",
    avoid: "Do not remove a member by what `etcdctl` says through that address: it speaks of another one.",
  },
  "etcd-certificates": {
    meaning: "Certificates keep a member out, or would keep it out as soon as it restarts.",
    cause: "They have expired, are of another authority, do not name the node's address, or the node's clock is wrong.",
    act: "Look at `date -u` on the node first. Then renew the certificates in the way that the message names, and run `quorate preview` again.",
    avoid: "Restart no etcd, no kubelet and no node before. A member that runs on is not let in again after a restart.",
  },
  "etcd-forked": {
    meaning: "Members answer as a cluster that is not known to be the true one.",
    cause:
      "Machines came back with the cluster from before a restore, a member was started with `--force-new-cluster` or over an empty directory, or one side was restored by hand.",
    act: "Decide which cluster to keep. The message has the lines for each choice: `acceptCluster` for one that serves, `restore` for a survivor or a snapshot.",
    avoid: "Do not write to the cluster until this is settled: one side's writes will be lost.",
  },
  "etcd-member-isolated": {
    meaning: "The member runs with its data and sees no leader.",
    cause: "The network between the masters is cut, most often the peer port 2380.",
    act: "Let the masters reach each other on that port. The member comes back by itself.",
    avoid: "Do not replace it: a new member would be cut off as well.",
  },
  "etcd-voter-silent": {
    meaning:
      "This member is not added or replaced yet, because another listed member does not answer. etcd adds no member then.",
    cause: "Two faults at once.",
    act: "Bring the silent one back first. If it is gone for good, run `quorate retire NODE`.",
  },
  "etcd-member-unknown": {
    meaning:
      "The state of this member is not known, or only a part of it was seen. It counts as no vote when another is taken away.",
    cause: "The output of the probe was cut off, or a file or a service could not be read.",
    act: "Fix the error in the message, then run `quorate preview` again.",
  },
  "etcd-member-undeclared": {
    meaning: "The cluster lists a member that no declared node accounts for.",
    cause: "A node was taken out of the declaration and its member was left, or somebody is adding a member right now.",
    act: "Declare its node. If it is to leave the cluster, run the `quorate retire` command that the message shows. No member is added or replaced until then.",
    avoid: "Do not remove a member that has not started yet, unless you know that nobody is joining it.",
  },
  "etcd-member-in-use": {
    meaning: "A retired member is not removed yet, because clients would lose their last server.",
    cause:
      "An API server's `--etcd-servers` or a kubeconfig names only retired nodes, or the retired node runs the only API server that is ready.",
    act: "Point the client to a node that stays, or repair another API server. Then run `quorate up` again.",
  },
  "etcd-member-moved": {
    meaning: "The member is listed at another address than the declared one, and may run there.",
    cause: "A machine changed its address, or the member was moved to another machine.",
    act: "Declare the machine where it runs. If the declared one is right and has a new address, make sure that nothing runs at the old one. Then declare that with `quorate readdress`, or as the message shows.",
  },
  "etcd-corrupt-no-majority": {
    meaning: "The members' data differ, and no version of it has a majority.",
    cause: "A fault of a disk, or of etcd 3.5.0 to 3.5.2.",
    act: "Run `quorate up`, which keeps a copy of each member's data on this machine. Find out which is right. Stop etcd on every member, then declare `restore` with that file, below `quorate:etcd`.",
    avoid: "Do not replace any member: it may be the one whose data is right.",
  },
  "etcd-majority-suspect": {
    meaning: "A member was replaced because its data differed, and the new member differs from the majority again.",
    cause: "The databases of the majority were changed in the same way, or this node's disk or memory is faulty.",
    act: "Compare the copies `variant-*.db` that `quorate up` kept. Stop etcd on every member, then declare `restore` with a survivor whose data is right, below `quorate:etcd`.",
    avoid: "Do not replace the member again: it may be the only one whose data is right.",
  },
  "etcd-quorum-lost": {
    meaning:
      "Too few members have their data. Nothing is restored without your word, since the newest writes may be lost.",
    cause: "More than half of the members are down or have lost their data.",
    act: "Bring back every node that may still have its data. Only if that cannot be, declare `restore` below `quorate:etcd`, with the source that the message names.",
    avoid: "Do not start a member with `--force-new-cluster`, and delete no data folder.",
  },
  "etcd-quorum-would-be-lost": {
    meaning: "The step would take away a vote that the quorum needs, so that it is not done.",
    cause: "Another member is down, or is not seen well enough to be counted.",
    act: "Bring another voter back first. The step then becomes possible.",
  },
  "etcd-growth-needs-learners": {
    meaning: "A member is not added, because the quorum would be lost until it votes.",
    cause: "etcd 3.3 has no learners: a new member counts at once, before it has its data.",
    act: "Bring another voter back first, or upgrade etcd to 3.4.",
  },
  "etcd-restore-node": {
    meaning: "The cluster is not rebuilt while a node cannot be stopped.",
    cause: "The node cannot be reached. An old member that runs on there could not be told from a new one.",
    act: "Make the node reachable. If it is gone for good, run `quorate retire NODE`.",
  },
  "etcd-restore-tool": {
    meaning: "Nothing on the node can restore a snapshot.",
    cause: "`etcdutl` is not there (before etcd 3.5: `etcdctl`), or the version of etcd is not known.",
    act: "Put the tool of the server's version on the node, or declare `version` below `quorate:etcd`.",
  },
  "etcd-restore-source": {
    meaning:
      "The declared source of the restore is refused: it is older than what a node has, or a cluster still serves.",
    cause: "Another node has newer data, or the outage is over.",
    act: "Take the source that the message names, or take `restore` out. To give up newer data on purpose, declare `acceptRevision`.",
    avoid: "Do not switch off the node with the newer data to get past this.",
  },
  "etcd-restore-used": {
    meaning: "A restore of this name was carried out before.",
    cause: "`restore` was left in the declaration after an earlier outage.",
    act: "If a new restore is meant, paste the lines that the message offers: they have an unused name. Otherwise take `restore` out.",
  },
  "etcd-still-full": {
    meaning: "The database is full of live data. Compaction and defragmentation cannot free more.",
    cause: "Events, or the objects of one controller that does not stop.",
    act: "Delete what fills it, or raise `--quota-backend-bytes` on every member, one after the other.",
    avoid: "Do not clear the alarm before there is room: it comes back at the next write.",
  },
  "etcd-disk-full": {
    meaning: "The disk has no room for the member, or for the new copy of its database.",
    cause: "Logs, old snapshots or archives fill the disk.",
    act: "Free space outside the data folder. Then run `quorate preview` again.",
    avoid: "Delete nothing in the data folder. The files in `member/wal` are no logs to read.",
  },
  "etcd-no-snapshot": {
    meaning: "No healthy voter can keep a snapshot. Nothing is taken away without one.",
    cause: "There is no room on any of them, or their snapshot folder cannot be read.",
    act: "Free space on one, or declare a `snapshotDirectory` below `quorate:etcd` on a disk that has it.",
  },
  "etcd-pod-undeclared": {
    meaning: "etcd is a static pod, and its manifest is not declared. It could not be started again.",
    cause: "The manifest is missing in the declaration's folder.",
    act: "Run `quorate capture`, which writes it from a healthy node.",
  },
  "etcd-node-unready": {
    meaning: "The member is left as it is, because a new one could not take its place on this node.",
    cause:
      "A read-only disk, data in another folder than the declared one, or an etcd that is started in a way that cannot be changed from here.",
    act: "Do what the message names. Then run `quorate preview` again.",
  },
  "etcd-peer-url-strange": {
    meaning: "No member is started, because one is listed at an address that is none.",
    cause: "Somebody added a member with a wrong address. Every member that joins would be given it.",
    act: "Find out who runs that member. Correct its address with `etcdctl member update`, or remove it.",
  },
  "several-nodes-down": {
    meaning: "More than one member is down, and the others still hold the quorum. Nothing is taken apart.",
    cause: "Often one cause for all: a network, a storage, an upgrade. It may reach the next one during the repair.",
    act: "Find the cause. Then set `quorate:repairSeveral: true`. They are repaired one after the other.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;
