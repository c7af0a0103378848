version: 1
name: seed-002
title: "A kubeadm control plane breaks three times by its static pods: a misspelt executable, a kubeconfig, a hostPath"
source: seed 002
topology: {kind: kubeadm, nodes: 1}
faults:
  - at: 1m
    fault: {kind: manifest-set, node: cp-0, fileName: kube-scheduler.yaml, path: [spec, containers, 0, command, 0], value: kube-schedulerrrr}
  - at: 10m
    fault:
      kind: manifest-edited
      node: cp-0
      fileName: kube-controller-manager.yaml
      from: "--kubeconfig=/etc/kubernetes/controller-manager.conf"
      to: "--kubeconfig=/etc/kubernetes/controller-manager-XXXX.conf"
  - at: 20m
    fault:
      kind: manifest-set
      node: cp-0
      fileName: kube-controller-manager.yaml
      path: [spec, volumes, 3, hostPath, path]
      value: /etc/kubernetes/WRONG-PKI-DIRECTORY
operator:
  - {after: redundancy-partial, action: {kind: quorate-up}}
  - {at: 14m, action: {kind: quorate-up}}
  - {at: 24m, action: {kind: quorate-up}}
objective:
  rto: {api: 0s, scheduling: 10m, controllers: 10m}
  rpoWrites: 0
assumptions:
  - "The seed's clock shows ages only: nine minutes between its faults are assumed."
  - "A scheduler or controller manager that starts is taken to lead at once; a lease that was not given back costs up to 15 s more."
advice:
  - {when: "a static pod crash-loops", what: "read what the container says of itself and compare the manifest with the declared one; editing by hand is what broke it", command: "quorate preview"}
  - {when: "the scheduler or the controller manager is down", what: "leave etcd and the API server alone: what runs goes on running, and only new pods and replicas wait"}
  - {when: "a manifest was put right and nothing happens", what: "the kubelet may have missed it: quorate restarts it, and only it", command: "quorate up"}
  - {when: "an empty directory is left under a wrong hostPath", what: "the kubelet made it (DirectoryOrCreate); remove it by hand once the pod runs", command: "rmdir /etc/kubernetes/WRONG-PKI-DIRECTORY"}
