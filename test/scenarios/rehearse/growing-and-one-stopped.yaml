version: 1
name: growing-and-one-stopped
title: Two of six declared are still to join, one of the four is stopped; without a quorum nobody tells that they are four
source: found by exploring
topology: {kind: etcd, runner: monit, members: 4, joining: 2, version: 3.6.5}
faults:
  - {at: 1m, fault: {kind: etcd-stopped, node: cp-0}}
end: {kind: restored}
