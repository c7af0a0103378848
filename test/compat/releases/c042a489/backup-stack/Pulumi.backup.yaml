config:
  quorate:topology: backup
  quorate:nodes:
    cp-0:
      access:
        kind: local
        sudo: false
  quorate:etcd:
    runner:
      kind: systemd
      unit: quorate-test-etcd.service
      environmentFile: /tmp/quorate-etcd-0e6BCq/etcd.env
    members:
      cp-0:
        name: cp-0
        peerUrl: http://127.0.0.1:30500
        clientUrl: https://127.0.0.1:31793
    dataDirectory: /tmp/quorate-etcd-0e6BCq/cp-0/data
    client:
      ca: /tmp/quorate-etcd-0e6BCq/ca.crt
      certificate: /tmp/quorate-etcd-0e6BCq/root.crt
      key: /tmp/quorate-etcd-0e6BCq/root.key
      command:
        - /usr/local/bin/etcdctl
      fileCommand:
        - /usr/local/bin/etcdutl
  quorate:directory: /tmp/site/backups
  quorate:pkiPaths:
    - /tmp/site/pki
  quorate:passphrase:
    secure: v1:idt/390dbZcuf0FH:vx4Tw9tI8Rvisy29FWkyZ+laxOMP706Rvv6RpFaB
encryptionsalt: v1:DfpmBBZ4Op8=:v1:iUPvP3oZorqlfdR8:wd3G45mzdD/bWm5Gmp4Uh0LCAoG4vw==
