version: 1
name: survivor-with-bad-certificates
title: The only survivor's certificates are from another CA.
topology:
  kind: etcd
  runner: static-pod
  members: 3
  joining: 0
  version: 3.6.5
events:
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-2
  - kind: etcd-fault
    fault:
      kind: etcd-data-damaged
      node: cp-0
  - kind: etcd-fault
    fault:
      kind: certificates
      node: cp-1
      state: foreign
