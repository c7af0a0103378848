version: 1
name: emptied-member-beside-one-without-tools
title: One member starts a new cluster on an empty disk, while another cannot be queried.
topology: { kind: etcd, runner: monit, members: 3, version: 3.4.35 }
events:
  - { kind: etcd-fault, fault: { kind: tools, node: cp-1, state: missing } }
  - { kind: etcd-fault, fault: { kind: disk-lost, node: cp-0 } }
