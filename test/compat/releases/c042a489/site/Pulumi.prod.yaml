config:
  quorate:topology: kubeadm
  quorate:manifests: /tmp/site/manifests
  quorate:nodes:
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
  site:token:
    secure: v1:3ZDvP6Ccyd2NpG0M:cFLTp/7u1+qrdW+OBeAarG2XCYThh1YWh+25adpFrfY=
encryptionsalt: v1:ODHFqFNURyA=:v1:KkP3LA3KlDC8KSsL:jeZi6nn3rd1PKXcngDy1Qj727HeugQ==
