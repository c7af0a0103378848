version: 1
name: finish-after-archives-put-back
title: The archives are put back by hand in the middle of a restore, which is then finished.
seed: s1b
topology:
  kind: kubeadm
  nodes: 3
  declaresEtcd: true
spares: 0
files: true
backups: true
consents: ids
restores: declared
events:
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-1
  - kind: etcd-fault
    fault:
      kind: etcd-log-overwritten
      node: cp-0
  - kind: time-passes
    seconds: 180
  - kind: restore
    advised: true
    killed:
      step: 16
      afterEffects: 0
      script: dies
  - kind: doctor
  - kind: repair-by-hand
    archives: true
  - kind: rerun
    source: finish
