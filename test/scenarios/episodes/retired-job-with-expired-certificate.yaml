version: 1
name: retired-job-with-expired-certificate
title: A retired monit job has an expired certificate.
topology:
  kind: etcd
  runner: monit
  members: 3
  joining: 0
  version: 3.5.21
events:
  - kind: recover
  - kind: recover
  - kind: recover
  - kind: retire-node
    node: cp-0
  - kind: etcd-fault
    fault:
      kind: certificates
      node: cp-0
      state: lapsed
