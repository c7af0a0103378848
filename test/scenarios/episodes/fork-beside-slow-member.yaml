version: 1
name: fork-beside-slow-member
title: A wiped bootstrap member forks while another member is slow.
topology:
  kind: etcd
  runner: monit
  members: 3
  joining: 0
  version: 3.3.27
events:
  - kind: etcd-fault
    fault:
      kind: node-slow
      node: cp-1
      seconds: 3600
      isEtcdOnly: true
  - kind: etcd-fault
    fault:
      kind: disk-lost
      node: cp-0
