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
    secure: v1:TCulz2bqjOGBP+Oj:iJJahHnN61bQD1ecX3tlW5xuVSJUrVQWpPaP+fImwCc=
encryptionsalt: v1:Azp9RcvNQsg=:v1:fl9Y1hJCv6cR0N6Q:KUTJhuxPK9y01kkPrVWwzdIExhR6zg==
