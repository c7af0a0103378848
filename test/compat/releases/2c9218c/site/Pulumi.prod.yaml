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
    secure: v1:Q6qWdzVEAqKFoZv+:39WYm0qErNee7ePJJKBK1OWg8i2sccZuOnDeQYN9hqw=
encryptionsalt: v1:hLP4olmuEDs=:v1:z8fbAwgMpDvdDJ6O:M04ifVfctXVH0AG4w+Kce5R0Qjs67Q==
