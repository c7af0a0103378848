version: 1
name: follower-reaches-only-the-leader
title: The leader is retired, and one follower can reach no other member. Its removal waits for the network.
seed: w3
topology:
  kind: etcd
  runner: monit
  members: 4
  joining: 0
  version: 3.3.27
spares: 0
restores: declared
events:
  - kind: etcd-fault
    fault:
      kind: links-cut
      node: cp-2
      peers:
        - cp-1
        - cp-0
  - kind: retire-node
    node: cp-3
  - kind: etcd-fault
    fault:
      kind: disk-full
      node: cp-0
