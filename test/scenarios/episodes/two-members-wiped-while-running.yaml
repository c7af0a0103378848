version: 1
name: two-members-wiped-while-running
title: Two of three members lose their files while they run, and restart empty.
topology:
  kind: etcd
  runner: systemd
  members: 3
  joining: 0
  version: 3.4.35
events:
  - kind: declare-node
    node: cp-6
  - kind: etcd-fault
    fault:
      kind: etcd-data-wiped
      node: cp-1
  - kind: etcd-fault
    fault:
      kind: disk-slow
      node: cp-2
  - kind: etcd-fault
    fault:
      kind: etcd-data-wiped
      node: cp-2
spares: 4
