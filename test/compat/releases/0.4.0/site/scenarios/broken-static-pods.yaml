version: 1
name: broken-static-pods
title: "Static pod manifests on a kubeadm node break three times: a misspelled command, a wrong kubeconfig and a wrong hostPath"
source: notes from a kubeadm troubleshooting exercise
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
  - "The notes have no timestamps, only pod ages. The drill assumes nine minutes between faults."
  - "A restarted scheduler or controller manager becomes leader immediately. In a real cluster, an unreleased lease adds up to 15 s."
advice:
  - {when: "a static pod crash-loops", what: "read the container's log and compare the manifest with the declaration; a manual edit broke it", command: "quorate preview"}
  - {when: "the scheduler or the controller manager is down", what: "leave etcd and the API server alone; running pods are not affected, and only new pods and replicas must wait"}
  - {when: "nothing happens after a manifest is fixed", what: "the kubelet may have missed the change; quorate restarts the kubelet and nothing else", command: "quorate up"}
  - {when: "an empty directory is left at the wrong hostPath", what: "the kubelet created it (DirectoryOrCreate); remove it by hand once the pod is running", command: "rmdir /etc/kubernetes/WRONG-PKI-DIRECTORY"}
