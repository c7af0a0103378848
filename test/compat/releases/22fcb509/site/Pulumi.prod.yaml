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
    secure: v1:jadOTu9EOFyJcO4w:2gMLuUKa/efv8ZNXxIVhaKt53vUjtHYe/RqI+04ZS2I=
encryptionsalt: v1:EdbdCLnV2og=:v1:NiPSQf8Rdx1vDeRD:IjhpAYMIEy7YPnMQxVAiApIF4uTVNw==
