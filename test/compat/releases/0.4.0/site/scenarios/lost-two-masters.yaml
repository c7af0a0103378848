version: 1
name: lost-two-masters
title: "Two of three etcd members lose their data; quorum is lost, and the cluster is restored from the survivor"
topology: {kind: etcd, runner: static-pod, members: 3, version: 3.5.21}
declaration: {repairSeveral: true, restore: {name: drill, source: {kind: survivor, node: cp-2}}, backupAge: 10m}
faults:
  - {at: 10s, fault: {kind: etcd-data-damaged, node: cp-0}}
  - {at: 20s, fault: {kind: etcd-data-damaged, node: cp-1}}
objective:
  rto: {writes: 15m, redundancy: 30m}
  rpoWrites: 0
advice:
  - {when: "immediately", what: "stop the API servers and do not touch any data directory; the survivor has the only copy of the data"}
  - {when: "you are sure that both members are lost", what: "set the survivor in the declaration (etcd.restore), then run `quorate up`"}
