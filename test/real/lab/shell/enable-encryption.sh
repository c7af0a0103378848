#!/bin/bash
# Turns on encryption at rest for Secrets on a kubeadm node by hand: a configuration file, a flag, a mount and a volume.
set -eu
directory=/etc/kubernetes/enc
mkdir -p "$directory"
cat >"$directory/enc.yaml" <<CONFIG
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - aescbc: {keys: [{name: key1, secret: $(head -c 32 /dev/urandom | base64)}]}
  - identity: {}
CONFIG
sed -e "s#^    - kube-apiserver\$#&\n    - --encryption-provider-config=$directory/enc.yaml#" \
  -e "s#^    volumeMounts:#&\n    - {name: enc, mountPath: $directory, readOnly: true}#" \
  -e "s#^  volumes:#&\n  - {name: enc, hostPath: {path: $directory, type: DirectoryOrCreate}}#" \
  /etc/kubernetes/manifests/kube-apiserver.yaml >/etc/kubernetes/kube-apiserver.new
mv /etc/kubernetes/kube-apiserver.new /etc/kubernetes/manifests/kube-apiserver.yaml
