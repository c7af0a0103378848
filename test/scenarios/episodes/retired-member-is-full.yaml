version: 1
name: retired-member-is-full
title: A retired member that cannot be reached keeps raising the alarm. It is removed before the alarm is disarmed.
seed: w4
topology:
  kind: etcd
  runner: static-pod
  members: 5
  joining: 0
  version: 3.5.21
spares: 0
restores: commands
events:
  - kind: retire-node
    node: cp-4
  - kind: etcd-fault
    fault:
      kind: etcd-full
      node: cp-4
  - kind: etcd-fault
    fault:
      kind: unreachable
      node: cp-4
