version: 1
name: emptied-after-an-unrecorded-restore
title: All members are emptied after a restore that the state does not know, and get one of its cluster IDs.
seed: jan1-1
topology:
  kind: etcd
  runner: monit
  members: 3
  joining: 0
  version: 3.4.23
spares: 0
consents: keys
events:
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-1
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-2
  - kind: recover
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-1
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-2
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-0
  - kind: state-outdated
