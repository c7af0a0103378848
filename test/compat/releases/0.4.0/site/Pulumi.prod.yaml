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
    secure: v1:MB5Ps8MAIzd2L0mh:39+pbMuWVCfSVhsH6v3BxG+UUR7u+nAv2CI5mORCR9w=
encryptionsalt: v1:qrLJSYeEDaw=:v1:lDpFsPvqP/q2X0M7:qpR5vA0IdXOc27w07IEIEQ5xmMkv2w==
