version: 1
name: unreachable-leader-as-bridge
title: A retired leader cannot be reached over ssh, and its followers have no quorum without it.
topology: { kind: etcd, runner: systemd, members: 5, version: 3.4.35 }
events:
  - { kind: etcd-fault, fault: { kind: links-cut, node: cp-2, peers: [cp-4, cp-1] } }
  - { kind: etcd-fault, fault: { kind: unreachable, node: cp-0 } }
  - { kind: retire-node, node: cp-0 }
  - { kind: machine-dies, node: cp-3 }
