version: 1
name: rollback-of-keys-with-expired-certificates
title: A rollback replaces the encryption configuration while the member's certificates are expired.
topology: { kind: kubeadm, nodes: 1, declaresEtcd: true }
files: true
backups: true
events:
  - { kind: backup }
  - { kind: node-fault, fault: { kind: encryption-keys-set, node: cp-0, keys: [key2, key1] } }
  - { kind: time-passes, seconds: 2 }
  - { kind: node-fault, fault: { kind: reader-restarted, node: cp-0, reader: kube-apiserver } }
  - { kind: time-passes, seconds: 180 }
  - { kind: update-declaration }
  - { kind: up }
  - { kind: node-fault, fault: { kind: certificates-expired, node: cp-0 } }
  - { kind: restore, rollBack: true, files: replace }
