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
    secure: v1:QRF2TOc/bhSMmogp:jhoIaDMf+QS/bZmCuQuu1p5DgsGlEDP/O4LdENLtPOI=
encryptionsalt: v1:FmpZTns4FpI=:v1:BXmAAHkAxBKp2fIQ:2eNKJCndreF5NqLbqP1K7zsxFm652w==
