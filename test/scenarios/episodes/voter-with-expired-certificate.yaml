version: 1
name: voter-with-expired-certificate
title: A member is lost while a voter's certificate has expired.
topology:
  kind: etcd
  runner: monit
  members: 5
  joining: 0
  version: 3.5.9
events:
  - kind: retire-node
    node: cp-2
  - kind: etcd-fault
    fault:
      kind: etcd-data-stays
      node: cp-2
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-3
  - kind: retire-node
    node: cp-0
  - kind: etcd-fault
    fault:
      kind: certificates
      node: cp-1
      state: lapsed
