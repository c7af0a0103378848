version: 1
name: restore-resumed-after-return-by-hand
title: A rollback is undone by hand. After a total loss, the same backup is restored.
seed: s1b
topology:
  kind: kubeadm
  nodes: 3
  declaresEtcd: true
spares: 0
files: true
backups: true
consents: ids
restores: commands
events:
  - kind: backup
  - kind: restore
    rollBack: true
    killed:
      step: 12
      afterEffects: 1
      script: goes-on
  - kind: repair-by-hand
    archives: true
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-0
  - kind: etcd-fault
    fault:
      kind: etcd-database-damaged
      node: cp-2
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-1
