// Explains each reason for refusing a restore, by code. The reasons that concern only etcd's members are in src/etcd.

export const restoreReasons = {
  "restore-not-needed": {
    meaning: "`quorate restore` changes nothing, because etcd has a quorum or can regain one with its own data.",
    cause:
      "The outage has another cause, such as a lost file or a stopped service. Or objects were deleted by mistake.",
    act: "Run `quorate up`. For lost files, run `quorate restore --files-only`. For deleted objects, run `quorate undelete`.",
    avoid: "Add --roll-back only if you want to discard every write since the backup.",
  },
  "restore-unfinished": {
    meaning: "A restore has begun, and the cluster is not whole yet. Every node has a record of it.",
    cause: "The run was killed, cancelled or disconnected, or one of its steps failed.",
    act: "Run `quorate restore --finish` or `quorate restore --go-back`, from any machine.",
    avoid: "The restore stops etcd and the API servers, so do not follow the advice for those symptoms first.",
  },
  "restore-none-unfinished": {
    meaning: "`quorate restore --finish` or `--go-back` changes nothing, because no restore is unfinished.",
    cause: "The cluster has served since the restore began, or its records are damaged or on nodes that do not answer.",
    act: "Run `quorate doctor`.",
  },
  "restore-ca-in-use": {
    meaning:
      "A restore would replace the CA or the encryption configuration under a running etcd member that it cannot stop first. No file is written.",
    cause:
      "A member does not respond, has expired certificates or could not be queried, so the restore cannot be planned to its end.",
    act: "Fix the other blockers, or stop etcd on every node. Then run the same command again.",
  },
  "restore-other-ca": {
    meaning: "A node has another CA than the cluster in the backup or the snapshot. Nothing is changed.",
    cause: "`kubeadm init` ran on the node and created new CAs, or the CA was rotated after the backup.",
    act: "Pass --files replace to take the backup's files. A snapshot file needs --files-from for that. To keep the node's CA, pass --files none.",
    avoid: "Do not keep an accidental CA. The workers and your users trust only the old one.",
  },
  "restore-key-missing": {
    meaning: "An API server could not decrypt the restored data. Nothing is changed.",
    cause: "Its encryption configuration is lost, lacks an older key, or is not named in the declared Pod.",
    act: "Pass --files replace to take the backup's configuration, or add the key on the node. To go on without it, pass --files none.",
  },
  "restore-settings-differ": {
    meaning: "The backup has other manifests or configuration files than the declaration. No node is changed.",
    cause:
      "Flags, files or static pods were changed on the nodes and never captured, or the declaration was edited after the backup.",
    act: "Pass --settings backup to write the backup's settings into the project, or --settings declared to drop them.",
  },
  "restore-new-machine": {
    meaning: "A node has no files in the backup, and the restore could not issue its certificates. Nothing is changed.",
    cause: "The machine has a new name. `certificates` is not declared, or the backup lacks the key of a CA.",
    act: "Set `quorate:certificates: {}`, or put the CA and its key on the node. Then run the same command again.",
  },
  "restore-files-unread": {
    meaning: "A node's files could not be compared with the backup. Nothing is changed.",
    cause: "The node lacks tar or gzip, or the connection was lost.",
    act: "Fix the error and run the same command again. To restore only etcd's data, pass --files none.",
  },
  "restore-files-only": {
    meaning: "`quorate restore --files-only` has left a repair of etcd undone.",
    cause: "A member needs more than a start, such as a replacement.",
    act: "Run `quorate up`.",
  },
  "restore-replaces-keys": {
    meaning:
      "`quorate restore --files-only --replace-authorities` would replace CAs or service account keys on a node.",
    cause: "The node's keys were generated again after the backup, by accident or on purpose.",
    act: "If it was an accident, accept the printed risk. The old files are archived on the node.",
    avoid: "Do not undo a deliberate rotation: clients that already trust only the new keys would be locked out.",
  },
  "restore-without-copy": {
    meaning: "A rollback is refused, because no snapshot of the running cluster could be saved first.",
    cause: "No member sent a snapshot, or your machine has no space for it.",
    act: "Fix the error. To roll back without that snapshot, stop etcd on every node and run the command again.",
  },
  "restore-source-behind": {
    meaning: "The chosen data directory is older than a backup or another member's directory.",
    cause: "The directory is from a follower, or from an earlier outage.",
    act: "Restore the newer source that the message names.",
  },
  "restore-source-damaged": {
    meaning: "The chosen data directory is damaged.",
    cause: "Its database or its write-ahead log cannot be read in full.",
    act: "Restore a backup, or copy the directory to your machine and run `quorate salvage` on it.",
  },
  "restore-data-changed": {
    meaning: "A rollback is refused, because the nodes no longer have the data that its preview showed.",
    cause: "While the confirmation waited, someone repaired or restarted the cluster, or etcd elected a leader.",
    act: "Ask the other operators. If the rollback is still needed, run the command again.",
  },
  "restore-other-cluster": {
    meaning:
      "The data to restore may be from another cluster, or undeclared voters could keep the old cluster running.",
    cause: "Its identity or its members are not the stack's. The machines may also have new names or addresses.",
    act: "Check the stack and the source. If they are right, accept the risk that the refusal names.",
  },
  "restore-access-denied": {
    meaning: "The snapshot has etcd's authentication enabled, and would deny Quorate's requests.",
    cause: "The declared user or client certificate does not have the root role in the snapshot.",
    act: "Declare a user of the snapshot, or pass --disable-etcd-auth.",
  },
} as const;
