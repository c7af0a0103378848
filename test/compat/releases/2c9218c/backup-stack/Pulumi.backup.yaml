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
    secure: v1:UwhG/jhu3LhRRdzR:DdtCByCCoQHksLUSVtCVmqtolUVd2CmVQF8Y5ZZC
encryptionsalt: v1:iw6AlxBcLbg=:v1:k9Gr2bRTN0GkVV0V:2fv7JEheFeoMao5gnfLxOosxTMPqQw==
