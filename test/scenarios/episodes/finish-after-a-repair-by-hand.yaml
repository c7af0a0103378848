version: 1
name: finish-after-a-repair-by-hand
title: A rollback is abandoned, and its old command is run after a repair by hand.
topology: { kind: kubeadm, nodes: 3, declaresEtcd: true }
files: true
backups: true
events:
  - { kind: backup }
  - { kind: clients-write, revisions: 20 }
  - { kind: restore, rollBack: true, killed: { step: 7 } }
  - { kind: doctor }
  - { kind: repair-by-hand }
  - { kind: rerun, source: finish }
