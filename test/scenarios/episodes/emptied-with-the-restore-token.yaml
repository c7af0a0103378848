version: 1
name: emptied-with-the-restore-token
title: All members are emptied after a restore, get another of its cluster IDs, and pass the recorded revision.
seed: a
topology:
  kind: etcd
  runner: monit
  members: 3
  joining: 0
  version: 3.3.27
spares: 0
events:
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-0
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-2
  - kind: recover
  - kind: clients-write
    revisions: 3
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-0
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-2
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-1
  - kind: time-passes
    seconds: 60
  - kind: clients-write
    revisions: 5000
