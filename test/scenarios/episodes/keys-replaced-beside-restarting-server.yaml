version: 1
name: keys-replaced-beside-restarting-server
title: A rollback replaces the keys of an API server that is between two starts.
seed: jan9c
topology:
  kind: kubeadm
  nodes: 3
  declaresEtcd: true
spares: 0
files: true
backups: true
consents: keys
restores: commands
events:
  - kind: backup
  - kind: node-fault
    fault:
      kind: encryption-keys-set
      node: cp-2
      keys:
        - key1
        - key2
  - kind: node-fault
    fault:
      kind: reader-restarted
      node: cp-2
      reader: kube-apiserver
  - kind: node-fault
    fault:
      kind: encryption-keys-set
      node: cp-0
      keys:
        - key2
        - key1
  - kind: node-fault
    fault:
      kind: reader-restarted
      node: cp-0
      reader: kube-apiserver
  - kind: time-passes
    seconds: 180
  - kind: node-fault
    fault:
      kind: reader-restarted
      node: cp-2
      reader: kube-apiserver
  - kind: node-fault
    fault:
      kind: reader-restarted
      node: cp-1
      reader: kube-apiserver
  - kind: restore
    rollBack: true
    files: replace
    killed:
      step: 13
      afterEffects: 2
      script: goes-on
  - kind: up
    nodes:
      - cp-0
      - cp-1
      - cp-2
