version: 1
name: data-moved-then-manifest-lost
title: The owner has moved etcd's data. Later the only manifest that names the new directory is lost.
topology: { kind: kubeadm, nodes: 3, declaresEtcd: true }
files: true
events:
  - { kind: node-fault, fault: { kind: owner-moved-data, node: cp-1, to: /data/etcd } }
  - { kind: time-passes, seconds: 180 }
  - { kind: node-fault, fault: { kind: manifest-removed, node: cp-1, fileName: etcd.yaml } }
