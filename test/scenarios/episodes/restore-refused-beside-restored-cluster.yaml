version: 1
name: restore-refused-beside-restored-cluster
title: A restore is refused while a restored cluster that the state lacks serves again.
source: exploration with seed consent
seed: consent
topology:
  kind: kubeadm
  nodes: 3
  declaresEtcd: true
spares: 0
files: true
backups: true
restores: commands
events:
  - kind: backup
  - kind: restore
    rollBack: true
  - kind: state-outdated
  - kind: node-fault
    fault:
      kind: containers-stopped
      node: cp-0
  - kind: node-fault
    fault:
      kind: containers-stopped
      node: cp-1
