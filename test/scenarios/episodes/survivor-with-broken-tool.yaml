version: 1
name: survivor-with-broken-tool
title: The only survivor's etcdctl is broken.
topology:
  kind: etcd
  runner: systemd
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
      kind: tools
      node: cp-1
      state: garbage
  - kind: declare-restore
    node: cp-2
    name: by-hand
