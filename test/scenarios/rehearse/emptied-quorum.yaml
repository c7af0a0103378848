version: 1
name: emptied-quorum
title: An empty voter is cut off from the leader, the third member may lose its disk too, and a restore is requested.
source: random exploration
topology: {kind: etcd, runner: static-pod, members: 3, version: 3.3.27}
declaration: {restore: {name: explored, source: {kind: backup}}, backupAge: 1m}
faults:
  - {at: 1m, fault: {kind: disk-lost, node: cp-1}}
  - {at: 2m, fault: {kind: links-cut, node: cp-0, peers: [cp-1]}}
end: {kind: refused, reasons: [etcd-member-isolated]}
