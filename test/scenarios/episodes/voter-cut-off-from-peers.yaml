version: 1
name: voter-cut-off-from-peers
title: A rejoined voter cannot reach all of its peers.
topology:
  kind: etcd
  runner: systemd
  members: 5
  joining: 0
  version: 3.5.21
events:
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-0
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-2
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-1
  - kind: etcd-fault
    fault:
      kind: links-cut
      node: cp-0
      peers:
        - cp-4
        - cp-2
        - cp-1
