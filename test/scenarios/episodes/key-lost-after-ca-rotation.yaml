version: 1
name: key-lost-after-ca-rotation
title: A node loses its service account key, and the only backup is older than the CA.
topology: { kind: kubeadm, nodes: 1, declaresEtcd: true }
files: true
backups: true
events:
  - { kind: backup }
  - { kind: cas-rotated }
  - { kind: up }
  - { kind: node-fault, fault: { kind: file-removed, node: cp-0, path: /etc/kubernetes/pki/sa.key } }
  - { kind: node-fault, fault: { kind: reader-restarted, node: cp-0, reader: kube-apiserver } }
  - { kind: time-passes, seconds: 180 }
  - { kind: restore, filesOnly: true }
