version: 1
name: backup-newer-than-the-quorum
title: Two members lose their disks and follow an outdated member, and a newer backup is restored over them.
source: a variation of two-disks-lost-in-turn
topology: {kind: etcd, runner: systemd, members: 3, version: 3.5.9}
declaration: {restore: {name: night-one, source: {kind: backup}}, backupAge: 1m}
faults:
  - {at: 1m, fault: {kind: links-cut, node: cp-2, peers: [cp-0]}}
  - {at: 2m, fault: {kind: etcd-data-stale, node: cp-2, revisions: 100}}
  - {at: 3m, fault: {kind: disk-lost, node: cp-1}}
  - {at: 4m, fault: {kind: disk-lost, node: cp-0}}
  - {at: 5m, fault: {kind: links-mended, node: cp-2}}
end: {kind: restored}
