#!/bin/bash
# upgrade.sh VERSION ETCD DEST: kubeadm of a Kubernetes release and archives of its control-plane images, in DEST. The Kubernetes
# programs come from conda-forge; ETCD is a directory with the etcd programs.
set -euo pipefail
version=$1 etcd=$2 dest=$3
here=$(dirname "$0")

mkdir -p "$(dirname "$dest")"
exec 9>"$dest.lock"
flock 9
[ -d "$dest" ] && exit 0
parts=$(mktemp -d "$dest.partial.XXXXXX")
scratch=$(mktemp -d)
trap 'rm -rf "$parts" "$scratch"' EXIT

micromamba create --yes --quiet --prefix "$scratch/env" --override-channels --channel conda-forge "kubernetes-server=$version"
cp "$scratch/env/bin/kubeadm" "$parts/"
images=$("$parts/kubeadm" config images list --kubernetes-version "v$version")
for program in kube-apiserver kube-controller-manager kube-scheduler; do
  bash "$here/image-archive.sh" "$parts/$program.tar" "$(grep "/$program:" <<<"$images")" null "$scratch/env/bin/$program"
done
bash "$here/image-archive.sh" "$parts/etcd.tar" "$(grep /etcd: <<<"$images")" null "$etcd"/*
mv -T "$parts" "$dest"
