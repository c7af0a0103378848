version: 1
name: two-members-with-unreadable-files
title: The files of two members are overwritten, and the third is restored.
topology: { kind: etcd, runner: systemd, members: 3, version: 3.5.21 }
restores: commands
events:
  - { kind: etcd-fault, fault: { kind: etcd-files-overwritten, node: cp-0 } }
  - { kind: etcd-fault, fault: { kind: etcd-files-overwritten, node: cp-1 } }
