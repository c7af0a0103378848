version: 1
name: survivor-in-an-outdated-quorum
title: Two members lose their disks and follow an outdated member, and a restore from that member is refused.
source: a variation of two-disks-lost-in-turn
topology: {kind: etcd, runner: systemd, members: 3, version: 3.5.9}
declaration: {restore: {name: night-one, source: {kind: survivor, node: cp-2}}}
faults:
  - {at: 1m, fault: {kind: links-cut, node: cp-2, peers: [cp-0]}}
  - {at: 2m, fault: {kind: etcd-data-stale, node: cp-2, revisions: 100}}
  - {at: 3m, fault: {kind: disk-lost, node: cp-1}}
  - {at: 4m, fault: {kind: disk-lost, node: cp-0}}
  - {at: 5m, fault: {kind: links-mended, node: cp-2}}
end: {kind: refused, reasons: [etcd-restore-source]}
