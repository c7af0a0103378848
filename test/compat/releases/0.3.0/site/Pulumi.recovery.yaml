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
encryptionsalt: v1:sHO7VWx3xDU=:v1:S2cVtyzan9YHsqS7:DF9vC9BuccuvY0wQEF5u5o4SRosHyA==
