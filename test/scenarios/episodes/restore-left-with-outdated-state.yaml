version: 1
name: restore-left-with-outdated-state
title: A restored etcd 3.3 loses its quorum again. The restore is still declared, and the state is from before it.
source: exploration with seed quorate
seed: quorate
topology:
  kind: etcd
  runner: monit
  members: 5
  joining: 0
  version: 3.3.27
spares: 0
consents: ids
events:
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-0
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-3
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-4
  - kind: recover
  - kind: clients-write
    revisions: 5
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-0
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-3
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-2
  - kind: state-outdated
