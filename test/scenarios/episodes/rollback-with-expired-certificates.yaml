version: 1
name: rollback-with-expired-certificates
title: A rollback to an older CA is requested while the running member's certificates are expired.
topology: { kind: kubeadm, nodes: 1, declaresEtcd: true }
files: true
backups: true
events:
  - { kind: backup }
  - { kind: cas-rotated }
  - { kind: up }
  - { kind: node-fault, fault: { kind: certificates-expired, node: cp-0 } }
  - { kind: restore, rollBack: true, files: replace }
