version: 1
name: two-disks-lost-in-turn
title: A member loses its disk while a restore is declared, and a second lost disk must not make an empty member the leader.
source: exploration with seed 0332472d5fd483ad22681691a2db4d394bec451c
topology: {kind: etcd, runner: systemd, members: 3, version: 3.5.9}
declaration: {restore: {name: explored, source: {kind: backup}}, backupAge: 1m}
faults:
  - {at: 3m, fault: {kind: disk-lost, node: cp-2}}
end: {kind: restored}
