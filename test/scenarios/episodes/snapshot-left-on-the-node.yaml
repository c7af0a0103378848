version: 1
name: snapshot-left-on-the-node
title: The only member is damaged, and a repair left a snapshot on its node.
topology:
  kind: etcd
  runner: monit
  members: 1
  joining: 0
  version: 3.4.23
events:
  - kind: etcd-fault
    fault:
      kind: etcd-full
      node: cp-0
  - kind: recover
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-0
  - kind: declare-node
    node: cp-2
  - kind: recover
spares: 2
