version: 1
name: chosen-survivor-on-an-unready-node
title: The last two members disagree, and the data directory of the correct one cannot be moved.
topology: { kind: etcd, runner: monit, members: 3, version: 3.5.9 }
events:
  - { kind: etcd-fault, fault: { kind: etcd-data-stays, node: cp-1 } }
  - { kind: machine-dies, node: cp-2 }
  - { kind: etcd-fault, fault: { kind: etcd-data-corrupt, node: cp-0 } }
