version: 1
name: restored-twice-with-outdated-state
title: The state knows neither of two restores, and the serving cluster is offered before the snapshot that the second has left.
topology: { kind: kubeadm, nodes: 3, declaresEtcd: true }
files: true
backups: true
events:
  - { kind: backup }
  - { kind: restore, rollBack: true, killed: { step: 12 } }
  - { kind: restore, survivor: cp-0 }
  - { kind: state-outdated }
