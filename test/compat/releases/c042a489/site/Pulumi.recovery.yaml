config:
  quorate:topology: kubespray
  quorate:inventory: /tmp/site/kubespray/hosts.ini
  quorate:output: /tmp/site/recovery
  quorate:kubesprayVersion: v2.31.0
  quorate:brokenEtcd:
    - m1
  quorate:brokenControlPlane:
    - m1
  quorate:run: false
encryptionsalt: v1:5wIoB1IR3vM=:v1:jAjUDVPYxGbl4l39:ViGrtLn1QKjOpZ1pXPbgRvaENZMrgA==
