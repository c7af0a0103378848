version: 1
name: old-majority-returns-to-outdated-state
title: The members that a restore has left out come back, and the stack's state is from before that restore.
topology: { kind: etcd, runner: systemd, members: 3, version: 3.5.9 }
restores: commands
events:
  - { kind: machine-dies, node: cp-0 }
  - { kind: machine-dies, node: cp-1 }
  - { kind: recover }
  - { kind: clients-write, revisions: 5 }
  - { kind: machine-returns, node: cp-0 }
  - { kind: machine-returns, node: cp-1 }
  - { kind: declare-node, node: cp-0 }
  - { kind: declare-node, node: cp-1 }
  - { kind: state-outdated }
