version: 1
name: two-masters-gone
title: Two of three machines are gone for good, and two new ones take their place.
topology: { kind: etcd, runner: systemd, members: 3, version: 3.5.21 }
spares: 2 # cp-3 and cp-4
events:
  - { kind: machine-dies, node: cp-1 }
  - { kind: machine-dies, node: cp-2 }
  - { kind: recover }
  - { kind: declare-node, node: cp-3 }
  - { kind: declare-node, node: cp-4 }
