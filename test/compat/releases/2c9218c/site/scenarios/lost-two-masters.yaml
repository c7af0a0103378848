version: 1
name: lost-two-masters
title: "Two masters of three lose their data: quorum is lost, and the survivor is named as the source"
topology: {kind: etcd, runner: static-pod, members: 3, version: 3.5.21}
declaration: {repairSeveral: true, restore: {name: drill, source: {kind: survivor, node: cp-2}}, backupAge: 10m}
faults:
  - {at: 10s, fault: {kind: etcd-data-damaged, node: cp-0}}
  - {at: 20s, fault: {kind: etcd-data-damaged, node: cp-1}}
objective:
  rto: {writes: 15m, redundancy: 30m}
  rpoWrites: 0
advice:
  - {when: "at once", what: "stop what writes, touch no data directory: one survivor holds all that is left"}
  - {when: "you are sure that the two are gone", what: "name the survivor in the declaration (etcd.restore), then quorate up"}
