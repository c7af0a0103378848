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
    secure: v1:TZvyrlOxOGKpShNA:/jXvcAGwapSTxohShovW2xHi3krA+2/hOzZ38wAw0kY=
encryptionsalt: v1:aePy548vhhk=:v1:4HeubwhVigOu4gvj:0woTSTrAUh90LV/VFuAAKhH9hWUIYw==
