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
    secure: v1:AY2LJdIURo4IMM9r:Q8UIrVRvn971qcVpdbe468Gtv9SQ0irp8Dmi6xKT
encryptionsalt: v1:7axy2l6jrKo=:v1:X2tjrMst3jbcrm3o:rQewrqf5GaQwsOL40jGbwJmxg3RaKg==
