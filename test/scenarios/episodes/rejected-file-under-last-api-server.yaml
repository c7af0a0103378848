version: 1
name: rejected-file-under-last-api-server
title: An audit policy was rejected. Later --node selects the node with the last API server, to repair its scheduler.
topology: { kind: kubeadm, nodes: 3, declaresEtcd: true }
files: true
events:
  - { kind: edit-files, from: "level: Metadata", to: "level: Everything" }
  - { kind: up }
  - { kind: node-fault, fault: { kind: manifest-removed, node: cp-1, fileName: kube-apiserver.yaml } }
  - { kind: node-fault, fault: { kind: manifest-removed, node: cp-2, fileName: kube-apiserver.yaml } }
  - kind: node-fault
    fault: { kind: manifest-edited, node: cp-0, fileName: kube-scheduler.yaml, from: scheduler.conf, to: scheduler.cnf }
  - { kind: time-passes, seconds: 180 }
  - { kind: up, nodes: [cp-0] }
  - { kind: edit-files, from: "level: Everything", to: "level: Metadata" }
