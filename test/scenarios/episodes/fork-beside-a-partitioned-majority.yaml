version: 1
name: fork-beside-a-partitioned-majority
title: One member starts empty while the other two are cut off from each other, so a restore is refused before it stops anything.
topology: { kind: etcd, runner: monit, members: 3, version: 3.6.5 }
restores: commands
events:
  - { kind: etcd-fault, fault: { kind: links-cut, node: cp-2, peers: [cp-0, cp-1] } }
  - { kind: etcd-fault, fault: { kind: disk-lost, node: cp-0 } }
