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
encryptionsalt: v1:0Hu1my3SL88=:v1:4UNb6jhLUoPRmB2L:spFpWCiMMF9fGHUvgsiOaDTvXcPinA==
