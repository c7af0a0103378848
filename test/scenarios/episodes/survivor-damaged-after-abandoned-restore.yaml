version: 1
name: survivor-damaged-after-abandoned-restore
title: A restore is given up after it has saved the survivor's snapshot on the node. Then the survivor's data is damaged too.
topology: { kind: etcd, runner: monit, members: 3, version: 3.4.23 }
consents: ids
events:
  - { kind: etcd-fault, fault: { kind: etcd-database-damaged, node: cp-1 } }
  - { kind: etcd-fault, fault: { kind: disk-lost, node: cp-2 } }
  - { kind: restore, survivor: cp-0, killed: { step: 5, afterEffects: 0, script: dies } }
  - { kind: abandon }
  - { kind: etcd-fault, fault: { kind: etcd-data-damaged, node: cp-0 } }
