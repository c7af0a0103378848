version: 1
name: restore-over-hidden-cut
title: The link to a member that is down is cut too, which only the restore reveals.
seed: jan9c
topology:
  kind: etcd
  runner: monit
  members: 3
  joining: 0
  version: 3.3.27
spares: 0
consents: keys
restores: declared
events:
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-0
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-1
  - kind: etcd-fault
    fault:
      kind: links-cut
      node: cp-0
      peers:
        - cp-2
        - cp-1
