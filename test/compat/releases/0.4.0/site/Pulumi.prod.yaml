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
    secure: v1:jbwDXPqJtwJLquJw:mXQ5IwodWRGeF1uWGwE7Zk3c5mKy1iB4RfUE7/mU16U=
encryptionsalt: v1:5R8pCufielU=:v1:x4dyD1lub4VePs58:pZ9vv/qYKbY7PF0GS0DQvn6pCUnquQ==
