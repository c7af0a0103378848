version: 1
name: data-moved-then-all-stopped
title: The owner has moved etcd's data and kept the old copy. Later the kubelet and all containers stop.
topology: { kind: kubeadm, nodes: 1, declaresEtcd: true }
events:
  - { kind: node-fault, fault: { kind: owner-moved-data, node: cp-0, to: /data/etcd } }
  - { kind: time-passes, seconds: 180 }
  - { kind: clients-write, revisions: 20 }
  - { kind: node-fault, fault: { kind: service-stopped, node: cp-0, service: kubelet } }
  - { kind: node-fault, fault: { kind: containers-stopped, node: cp-0 } }
