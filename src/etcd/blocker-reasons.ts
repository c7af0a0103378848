// Explains every etcd blocker code: its meaning, its usual causes and the fix. A plan can only use codes that are listed here.

import type { Explanation } from "../core/blocker";

export const etcdReasons = {
  "etcd-node-unreachable": {
    meaning: "The member's node is unreachable. The member is not replaced, because it may still be running.",
    cause: "The machine is powered off, the network is down, or the SSH connection is refused.",
    act: "Bring the node back online. If it was reinstalled, accept its new host key with `quorate trust HOST`. Then run `quorate preview` again.",
    avoid: "Do not remove the member manually until you know what is running on the node.",
  },
  "etcd-unknown": {
    meaning: "There is not enough information to determine whether etcd has quorum. No changes are made to etcd.",
    cause: "Nodes do not respond, time out, or return incomplete results.",
    act: "Make the missing nodes reachable. `quorate doctor` lists likely causes for each node. Then run `quorate preview` again.",
    avoid: "Do not restore: the cluster may be healthy.",
  },
  "etcd-revision-went-back": {
    meaning: "etcd's revision is lower than the recorded revision, so writes have been lost.",
    cause: "An older snapshot was restored, or a member lost its data and started with an empty store.",
    act: "Find out who restored the cluster. If the current data is correct, accept the printed risk. Otherwise, run `quorate restore` with a source that has the correct data.",
    avoid: "Do not delete old snapshots or archives until this is resolved.",
  },
  "etcd-access-denied": {
    meaning:
      "etcd has authentication enabled, and denies Quorate's requests, so etcd is left unchanged. The members may be healthy.",
    cause:
      "There is no password and the client certificate's common name is not an etcd user, the password is wrong, or the user lacks the root role.",
    act: "Export `QUORATE_ETCD_USER` and `QUORATE_ETCD_PASSWORD`, or set `client.user` under `quorate:etcd` and run `quorate config set --secret quorate:etcdPassword`. To work without a password, grant the root role to the certificate's common name.",
  },
  "etcd-tool-failure": {
    meaning: "etcd on this node could not be queried, or a repair needs `etcdctl` on it, so no changes are made.",
    cause:
      "`etcdctl` is missing, too old, or writable by a user other than root. A repair also needs `flock` and `find`.",
    act: "Install an `etcdctl` that matches the server version on the node, or set its path in `client.command` under `quorate:etcd`.",
  },
  "etcd-timeout": {
    meaning:
      "etcd on the node did not respond in time. It may be healthy, so it is not replaced and nothing is restored.",
    cause:
      "The node is short of CPU, its disk is slow, or the member has not reached its peers since it started. `quorate up` has already retried with four times the timeout.",
    act: "Allow more time with `--probe-timeout` or `quorate:probeTimeoutSeconds`. If that does not help, check the node's load, its disk and the peer port.",
    avoid: "Do not restore, and do not remove the member: it may have the newest data.",
  },
  "etcd-join-failed": {
    meaning: "`quorate up` started a member or waited for it, but the member did not come up.",
    cause:
      "The member cannot reach its peers, its declared URLs point to another host, or one of its settings is wrong.",
    act: "Read etcd's log on the node and check the peer and client ports. Then run `quorate up`, which starts it again.",
    avoid: "Do not remove the member and add it again: the new one would fail in the same way.",
  },
  "etcd-start-failed": {
    meaning: "etcd exits on this node, and there is no evidence that its data is the cause. The member keeps its data.",
    cause: "An invalid setting, a port that is in use, a missing file, wrong permissions, or too little memory.",
    act: "Fix the error in the message, then run `quorate up`. If you confirm that the data is damaged, accept the printed risk.",
    avoid: "Do not delete its data: a new member on this node would fail in the same way.",
  },
  "etcd-endpoint-misrouted": {
    meaning: "The declared address of this member reaches a different member.",
    cause: "DNS, a load balancer or NAT redirects the connection, or two addresses are swapped in the declaration.",
    act: "Point the address at etcd on the node itself, or declare a `clientUrl` that reaches it directly.",
    avoid:
      "Do not remove a member based on `etcdctl` output from that address: the output describes a different member.",
  },
  "etcd-certificates": {
    meaning: "A member's certificates are rejected, or will be rejected as soon as it restarts.",
    cause:
      "The certificates have expired, are signed by another CA, or do not include the node's address. The node's clock may also be wrong.",
    act: "Check `date -u` on the node first. Then renew the certificates as the message describes, and run `quorate preview` again.",
    avoid:
      "Do not restart etcd, the kubelet or the node before you renew. A running member keeps its open connections, but cannot reconnect after a restart.",
  },
  "etcd-forked": {
    meaning:
      "Some members report that they belong to a cluster, and Quorate cannot verify that it is the original cluster.",
    cause:
      "Machines came back with data from before a restore, a member was started with `--force-new-cluster` or with an empty data directory, or some members were restored manually.",
    act: "Decide which cluster to keep. The message shows each choice: a risk to accept for a cluster on the nodes, or a restore from a survivor or a snapshot. If etcd was emptied, it shows the `quorate restore` command for each copy of the data.",
    avoid: "Do not write to the cluster until this is resolved: the writes to one side will be lost.",
  },
  "etcd-member-isolated": {
    meaning: "The member is running and has its data, but it has no leader.",
    cause: "The network between the control-plane nodes is partitioned. Usually the peer port 2380 is blocked.",
    act: "Restore connectivity between the control-plane nodes on that port. The member rejoins automatically.",
    avoid: "Do not replace the member: a new member would also be isolated.",
  },
  "etcd-voter-silent": {
    meaning:
      "This member cannot be added or replaced yet, because another member is not responding. etcd refuses to add members in that state.",
    cause: "Two members failed at the same time.",
    act: "Bring the unresponsive member back first. If it is permanently lost, run `quorate retire NODE`.",
  },
  "etcd-member-unknown": {
    meaning:
      "The state of this member is unknown, or it was only partly observed. Its vote is not counted when deciding whether another member can be stopped or removed.",
    cause: "The probe output was truncated, or a file or service could not be read.",
    act: "Fix the error in the message, then run `quorate preview` again.",
  },
  "etcd-member-undeclared": {
    meaning: "The cluster has a member that matches no declared node.",
    cause:
      "A node was removed from the declaration but not from etcd, or another operator is adding a member right now.",
    act: "Declare the member's node. To remove the member instead, run the `quorate retire` command that the message shows. No member is added or replaced until you do one of these.",
    avoid: "Do not remove an unstarted member unless you are sure that it is not about to join.",
  },
  "etcd-member-in-use": {
    meaning: "A retired member is not removed yet, because some clients would have no server left to connect to.",
    cause:
      "An API server's `--etcd-servers` or a kubeconfig lists only retired nodes, or the retired node runs the only ready API server.",
    act: "Point the client to a node that stays, or repair another API server. Then run `quorate up` again.",
  },
  "etcd-member-moved": {
    meaning:
      "The member's address in etcd differs from its declared address. It may still be running at the address in etcd.",
    cause: "The machine's address changed, or the member was moved to another machine.",
    act: "Declare the machine on which the member runs. If the declared machine is correct and only its address changed, make sure that etcd is not running at the old address. Then record the change with `quorate readdress`, or as the message shows.",
  },
  "etcd-corrupt-no-majority": {
    meaning: "The members have different data, and no majority agrees on one version.",
    cause: "A disk fault, or the data inconsistency bug in etcd 3.5.0 to 3.5.2.",
    act: "Run `quorate up`, which saves a copy of each member's data on this machine. Find out which copy is correct. Stop etcd on every member, then run `quorate restore --snapshot FILE` with that file.",
    avoid: "Do not replace any member: it may be the only one with correct data.",
  },
  "etcd-majority-suspect": {
    meaning: "A member was replaced because its data differed, and the new member differs from the majority again.",
    cause: "The databases of the majority were changed in the same way, or this node's disk or memory is faulty.",
    act: "Compare the `variant-*` copies that `quorate up` saved. Stop etcd on every member, then run `quorate restore --survivor NODE` with a node whose data is correct.",
    avoid: "Do not replace the member again: it may be the only one with correct data.",
  },
  "etcd-quorum-lost": {
    meaning:
      "etcd has lost quorum: too few members still have their data. A restore can lose the newest writes, so `up` does not start one on its own.",
    cause: "More than half of the members are down or have lost their data.",
    act: "Bring back every node that may still have its data. If that is impossible, run the `quorate restore` command in the message. With the Pulumi CLI, set `restore` under `quorate:etcd` instead.",
    avoid: "Do not start a member with `--force-new-cluster`, and do not delete any data directory.",
  },
  "etcd-quorum-would-be-lost": {
    meaning: "The step is blocked because etcd would lose quorum.",
    cause: "Another member is down, or was only partly observed and cannot be counted.",
    act: "Bring another voter back first. The step can then run.",
  },
  "etcd-growth-needs-learners": {
    meaning: "The member is not added, because etcd would have no quorum until the new member starts voting.",
    cause: "etcd 3.3 has no learners: a new member raises the quorum size immediately, before it has any data.",
    act: "Bring another voter back first, or upgrade etcd to 3.4.",
  },
  "etcd-restore-node": {
    meaning: "The cluster cannot be restored, because etcd cannot be stopped on one of the nodes.",
    cause: "The node is unreachable. An old member that is still running there could be mistaken for a new member.",
    act: "Make the node reachable. If it is permanently lost, run `quorate retire NODE`.",
  },
  "etcd-restore-tool": {
    meaning: "The node has no tool that can verify or restore a snapshot.",
    cause:
      "`etcdutl` (`etcdctl` before etcd 3.5) is missing, writable by a user other than root, or more than one minor version from the server; or the etcd version is unknown.",
    act: "Install the tool that matches the server version on the node, or set `version` under `quorate:etcd`.",
  },
  "etcd-restore-source": {
    meaning:
      "The declared restore source was rejected: a node has newer data, a cluster is still running, or the source may be another cluster's or needs a key.",
    cause: "Another node has newer data, the outage is over, or the wrong source was named.",
    act: "Use the source that the message suggests, or remove `restore`. To discard the newer data on purpose, or if you know that the source is this cluster's, accept the printed risk.",
    avoid: "Do not shut down the node with the newer data to bypass this check.",
  },
  "etcd-restore-used": {
    meaning: "A restore with this name has already run.",
    cause: "`restore` was left in the declaration after an earlier outage.",
    act: "To restore again, paste the config from the message, which has an unused name. Otherwise, remove `restore`.",
  },
  "etcd-still-full": {
    meaning: "The database is full of live data. Compaction and defragmentation cannot free more.",
    cause: "Too many events, or a runaway controller that keeps creating objects.",
    act: "Delete the objects that fill the database, or raise `--quota-backend-bytes` on every member, one at a time.",
    avoid: "Do not disarm the alarm before you free space: the next write raises it again.",
  },
  "etcd-disk-full": {
    meaning: "There is not enough disk space for the member, or for a new copy of its database.",
    cause: "Logs, old snapshots or archives fill the disk.",
    act: "Free up space on that disk, or enlarge it. Then run `quorate preview` again.",
    avoid:
      "Do not delete anything in etcd's `member` directory. The files in `member/wal` are etcd's data, not log files.",
  },
  "local-disk-full": {
    meaning:
      "The machine that runs Quorate has no space for a snapshot that the restore must keep. No node was changed.",
    cause: "The disk with the stored snapshots, or with `TMPDIR`, is full.",
    act: "Free up space in the directory that the message names, then run the same command again.",
  },
  "etcd-no-snapshot": {
    meaning: "No healthy voter can store a snapshot. Destructive steps do not run without a snapshot.",
    cause: "No healthy voter has enough disk space and a readable snapshot directory.",
    act: "Free up space on a voter, or set `snapshotDirectory` under `quorate:etcd` to a disk with enough space.",
  },
  "etcd-pod-undeclared": {
    meaning: "etcd runs as a static pod, but its manifest is not declared, so Quorate could not start it again.",
    cause: "The manifest is missing from the declaration directory.",
    act: "Run `quorate capture` to copy the manifest from a healthy node.",
  },
  "etcd-node-unready": {
    meaning: "The member is not restarted or replaced, because etcd could not start correctly on this node.",
    cause:
      "A disk that the repair writes to is full, read-only or not mounted, the data or the WAL is not in the declared directory, or etcd is started in a way that Quorate cannot change. Or the declared Pod has too small a quota, or another name or URL than the declared member. Or etcd has `--force-new-cluster`, an invalid `--initial-cluster-state`, a masked unit or a damaged program.",
    act: "Follow the next step in the message. Then run `quorate preview` again.",
  },
  "etcd-settings-differ": {
    meaning:
      "etcd on this node has other settings than the declaration says. A repair or a backup relies on the declaration.",
    cause: "The unit, manifest or job was changed after the capture, or the declaration has a mistake.",
    act: "Correct the declaration or the node. `quorate doctor --preflight` shows whether the difference would block a recovery.",
  },
  "etcd-peer-url-strange": {
    meaning: "No member is started, because the member list contains an invalid peer URL.",
    cause: "A member was added with a wrong URL. Every joining member would get that URL in its configuration.",
    act: "Find out who added that member. Correct its URL with `etcdctl member update`, or remove the member.",
  },
  "several-nodes-down": {
    meaning: "More than one member is down, and the remaining members still have quorum. No destructive step runs.",
    cause:
      "The failures often have a common cause, such as the network, the storage or an upgrade. That cause could take down another member during the repair.",
    act: "Find the cause. Then accept the printed risk. The members are repaired one at a time.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;
