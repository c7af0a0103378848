version: 1
name: survivor-beside-a-refilled-member
title: The first member starts empty and gets writes, so the survivor's restore needs a consent instead of advising itself.
topology: { kind: kubeadm, nodes: 3, declaresEtcd: true }
events:
  - { kind: etcd-fault, fault: { kind: disk-lost, node: cp-1 } }
  - { kind: etcd-fault, fault: { kind: disk-lost, node: cp-0 } }
  - { kind: time-passes, seconds: 180 }
  - { kind: clients-write, revisions: 5 }
