version: 1
name: twins-snapshot-beside-stopped-survivor
title: A twin has stored a newer snapshot. It stays foreign once the survivor is stopped.
seed: jan9b
topology:
  kind: etcd
  runner: static-pod
  members: 3
  joining: 0
  version: 3.3.27
spares: 0
consents: keys
restores: declared
events:
  - kind: twin
    events:
      - kind: clients-write
        revisions: 5
      - kind: etcd-fault
        fault:
          kind: etcd-database-damaged
          node: cp-0
      - kind: etcd-fault
        fault:
          kind: etcd-files-overwritten
          node: cp-2
      - kind: time-passes
        seconds: 180
      - kind: restore
        survivor: cp-1
      - kind: recover
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-2
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-0
  - kind: restore
    survivor: cp-1
    withoutProject: true
