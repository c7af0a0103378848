version: 1
name: old-member-returns-beside-restored-majority
title: After a restore, one member's old data is moved back by hand, and the stack's state is from before that restore.
seed: y2
topology: { kind: etcd, runner: static-pod, members: 3, version: 3.6.5 }
restores: declared
events:
  - { kind: etcd-fault, fault: { kind: etcd-data-damaged, node: cp-1 } }
  - { kind: etcd-fault, fault: { kind: disk-lost, node: cp-0 } }
  - { kind: time-passes, seconds: 180 }
  - { kind: restore, advised: true }
  - { kind: repair-by-hand, archives: true }
  - { kind: clients-write, revisions: 300 }
  - { kind: state-outdated }
