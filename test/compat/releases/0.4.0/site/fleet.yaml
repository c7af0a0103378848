defaults:
  topology: kubeadm
  manifests: /tmp/site/manifests
clusters:
  seoul:
    nodes:
      cp-0:
        access:
          kind: simulated
          world: /tmp/site/world.json
        values:
          address: 10.0.0.11
      cp-1:
        access:
          kind: simulated
          world: /tmp/site/world.json
        values:
          address: 10.0.0.12
      cp-2:
        access:
          kind: simulated
          world: /tmp/site/world.json
        values:
          address: 10.0.0.13
