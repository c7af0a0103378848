version: 1
name: total-loss-beside-a-twin
title: A twin's restore has left a snapshot on the operator's machine, and then every member loses its data.
topology: { kind: kubeadm, nodes: 3, declaresEtcd: true }
files: true
backups: true
events:
  - { kind: backup }
  - kind: twin
    events:
      - { kind: clients-write, revisions: 300 }
      - { kind: etcd-fault, fault: { kind: etcd-data-damaged, node: cp-0 } }
      - { kind: etcd-fault, fault: { kind: etcd-data-damaged, node: cp-1 } }
      - { kind: restore, survivor: cp-2 }
  - { kind: etcd-fault, fault: { kind: etcd-data-damaged, node: cp-0 } }
  - { kind: etcd-fault, fault: { kind: etcd-data-damaged, node: cp-1 } }
  - { kind: etcd-fault, fault: { kind: etcd-data-damaged, node: cp-2 } }
