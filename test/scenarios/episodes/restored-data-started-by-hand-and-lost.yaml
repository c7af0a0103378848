version: 1
name: restored-data-started-by-hand-and-lost
title: A killed rollback is started by hand, and its disk is lost. The resumed restore reuses no revision.
seed: jan9a
topology:
  kind: kubeadm
  nodes: 1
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
      step: 5
      afterEffects: 0
      script: goes-on
  - kind: repair-by-hand
    nodes:
      - cp-0
    archives: false
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-0
