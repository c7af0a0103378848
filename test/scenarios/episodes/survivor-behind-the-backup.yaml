version: 1
name: survivor-behind-the-backup
title: An emptied member serves, and the only survivor is behind the backup. That is known before the first change.
seed: u2
topology:
  kind: kubeadm
  nodes: 3
  declaresEtcd: true
spares: 0
files: true
backups: true
restores: declared
events:
  - kind: backup
  - kind: restore
    rollBack: true
    killed:
      step: 6
      afterEffects: 0
      script: goes-on
  - kind: repair-by-hand
    nodes:
      - cp-0
      - cp-1
    archives: true
  - kind: backup
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-0
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-1
