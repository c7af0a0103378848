version: 1
name: follower-behind-the-leader
title: The leader is retired, while one follower can reach no other member.
topology: { kind: etcd, runner: monit, members: 4, version: 3.3.27 }
events:
  - { kind: etcd-fault, fault: { kind: links-cut, node: cp-2, peers: [cp-1, cp-3] } }
  - { kind: retire-node, node: cp-0 }
