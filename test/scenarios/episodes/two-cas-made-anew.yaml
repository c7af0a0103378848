version: 1
name: two-cas-made-anew
title: Two of three nodes get CAs of their own, and the backup has the right ones.
topology: { kind: kubeadm, nodes: 3, declaresEtcd: true }
files: true
backups: true
events:
  - { kind: backup }
  - { kind: node-fault, fault: { kind: authorities-made-anew, node: cp-0 } }
  - { kind: node-fault, fault: { kind: authorities-made-anew, node: cp-1 } }
