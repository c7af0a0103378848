version: 1
name: emptied-member-started-in-restore
title: A restore is killed, and the emptied member is started by hand. The advice leads on.
seed: t1
topology:
  kind: kubeadm
  nodes: 1
  declaresEtcd: true
spares: 0
files: true
backups: true
consents: ids
restores: declared
events:
  - kind: backup
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-0
  - kind: restore
    advised: true
    killed:
      step: 5
      afterEffects: 0
      script: goes-on
  - kind: repair-by-hand
    archives: true
