version: 1
name: retired-leader-is-wiped
title: A retired leader loses its files before it is removed.
topology:
  kind: etcd
  runner: static-pod
  members: 3
  joining: 0
  version: 3.5.21
events:
  - kind: retire-node
    node: cp-1
  - kind: retire-node
    node: cp-0
  - kind: etcd-fault
    fault:
      kind: etcd-data-wiped
      node: cp-0
