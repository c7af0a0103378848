config:
  quorate:topology: kubeadm
  quorate:manifests: /tmp/site/manifests
  quorate:nodes:
    cp-0:
      access:
        kind: simulated
        world: /tmp/site/etcd-world.json
      values:
        address: 10.0.0.11
    cp-1:
      access:
        kind: simulated
        world: /tmp/site/etcd-world.json
      values:
        address: 10.0.0.12
    cp-2:
      access:
        kind: simulated
        world: /tmp/site/etcd-world.json
      values:
        address: 10.0.0.13
  quorate:etcd:
    runner:
      kind: static-pod
    members:
      cp-0:
        name: cp-0
        peerUrl: https://10.0.0.11:2380
        clientUrl: https://10.0.0.11:2379
      cp-1:
        name: cp-1
        peerUrl: https://10.0.0.12:2380
        clientUrl: https://10.0.0.12:2379
      cp-2:
        name: cp-2
        peerUrl: https://10.0.0.13:2380
        clientUrl: https://10.0.0.13:2379
  quorate:files: /tmp/site/files
encryptionsalt: v1:sqbnxhL4GeM=:v1:NGQS5rnG6MgK6S96:4eUPpLWY6z32iPAhENTCLVnV/RBIOA==
