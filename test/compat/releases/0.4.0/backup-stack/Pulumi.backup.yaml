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
    secure: v1:kRl0Am/UYzghLswZ:2RUF8CiKxoONGJ60ZHk5kICeRh98Yfn7j7tkVYXg
encryptionsalt: v1:Rm/iJVNazEI=:v1:GJ32D+hYjsb7FADA:rhwTVmj3l8dQPeDj8S3wPOZdC4eTTQ==
