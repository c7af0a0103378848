version: 1
name: two-variants-without-majority
title: Two voters hold different data, and the third is dead.
topology:
  kind: etcd
  runner: systemd
  members: 3
  joining: 0
  version: 3.6.5
events:
  - kind: etcd-fault
    fault:
      kind: etcd-data-corrupt
      node: cp-2
  - kind: etcd-fault
    fault:
      kind: links-cut
      node: cp-0
      peers:
        - cp-1
  - kind: machine-dies
    node: cp-1
