version: 1
name: survivors-of-two-clusters
title: One member has the restored data and another the old data, and neither refusal sends the operator back to the other.
topology: { kind: etcd, runner: static-pod, members: 3, version: 3.5.21 }
restores: commands
events:
  - { kind: etcd-fault, fault: { kind: disk-lost, node: cp-1 } }
  - { kind: etcd-fault, fault: { kind: etcd-files-overwritten, node: cp-2 } }
  - { kind: restore, survivor: cp-0 }
  - { kind: repair-by-hand, archives: true }
