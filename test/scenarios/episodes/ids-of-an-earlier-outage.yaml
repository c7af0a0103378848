version: 1
name: ids-of-an-earlier-outage
title: The IDs for two machines that were off are passed again, when those machines are only partitioned.
topology: { kind: etcd, runner: systemd, members: 3, version: 3.5.21 }
events:
  - { kind: etcd-fault, fault: { kind: power-lost, node: cp-1 } }
  - { kind: etcd-fault, fault: { kind: power-lost, node: cp-2 } }
  - { kind: restore, survivor: cp-0, withoutProject: true }
  - { kind: abandon }
  - { kind: recover }
  - { kind: etcd-fault, fault: { kind: links-cut, node: cp-0, peers: [cp-1, cp-2] } }
  - { kind: etcd-fault, fault: { kind: unreachable, node: cp-1 } }
  - { kind: etcd-fault, fault: { kind: unreachable, node: cp-2 } }
  - { kind: reuse-ids }
  - { kind: restore, survivor: cp-0, withoutProject: true }
