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
encryptionsalt: v1:jv92TodAOio=:v1:ebjpPZKThxBtLJ3w:5ryF72hU62APWJ9OZ8TH4d2+oHQLEw==
