version: 1
name: majority-cut-off-beside-emptied-member
title: A majority is cut off, and the third member starts empty. No restore stops anything.
seed: jan9b
topology:
  kind: etcd
  runner: static-pod
  members: 3
  joining: 0
  version: 3.5.21
spares: 0
consents: ids
restores: declared
events:
  - kind: etcd-fault
    fault:
      kind: links-cut
      node: cp-1
      peers:
        - cp-0
        - cp-2
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-0
