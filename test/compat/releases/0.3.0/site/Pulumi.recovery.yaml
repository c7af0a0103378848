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
encryptionsalt: v1:si470K3kT+c=:v1:2JxIE4o+nBL2RxUK:Kh/5C5iKl7fOzfNhu6IxF4dmlcHpGg==
