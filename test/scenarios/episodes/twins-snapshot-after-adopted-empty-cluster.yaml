version: 1
name: twins-snapshot-after-adopted-empty-cluster
title: An emptied cluster is adopted. The snapshot of its twin is not offered.
seed: jan9c
topology:
  kind: etcd
  runner: static-pod
  members: 3
  joining: 0
  version: 3.3.27
spares: 0
consents: ids
restores: declared
events:
  - kind: twin
    events:
      - kind: clients-write
        revisions: 20
      - kind: etcd-fault
        fault:
          kind: disk-lost
          node: cp-2
      - kind: etcd-fault
        fault:
          kind: disk-lost
          node: cp-0
      - kind: time-passes
        seconds: 180
      - kind: restore
        survivor: cp-1
      - kind: recover
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-2
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-0
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-1
