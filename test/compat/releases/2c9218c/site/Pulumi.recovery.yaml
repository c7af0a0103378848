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
encryptionsalt: v1:ItyGXV/X5p0=:v1:e3+hxZIAGy3hnBqj:MKSngPHpWox5UUwSwOZxlANj0kGp1w==
