version: 1
name: leader-as-bridge
title: The running leader's files are deleted, and the other two members can reach only the leader.
source: random exploration
topology: {kind: etcd, runner: systemd, members: 3, version: 3.6.5}
faults:
  - {at: 1m, fault: {kind: links-cut, node: cp-1, peers: [cp-2]}}
  - {at: 2m, fault: {kind: etcd-data-wiped, node: cp-0}}
end: {kind: refused, reasons: [etcd-member-isolated]}
