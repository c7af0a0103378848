version: 1
name: restored-cluster-with-outdated-state
title: A restored cluster serves, and the state is from before the restore.
source: exploration with seed quorate
seed: quorate
topology:
  kind: etcd
  runner: systemd
  members: 5
  joining: 0
  version: 3.5.9
spares: 0
consents: keys
events:
  - kind: machine-dies
    node: cp-3
  - kind: machine-dies
    node: cp-2
  - kind: machine-dies
    node: cp-0
  - kind: declare-restore
    node: cp-1
    name: by-hand
  - kind: recover
  - kind: delete-restore
  - kind: state-outdated
