#!/bin/bash
# lifelike-images.sh KUBERNETES KUBE_PROXY COREDNS WORKLOAD DEST: archives of the images that the lifelike lab adds, in DEST.
# haproxy, keepalived and iptables are this machine's.
set -euo pipefail
kubernetes=$1 proxy=$2 coredns=$3 workload=$4 dest=$5
here=$(dirname "$0")

mkdir -p "$(dirname "$dest")"
exec 9>"$dest.lock"
flock 9
[ -d "$dest" ] && exit 0
parts=$(mktemp -d "$dest.partial.XXXXXX")
scratch=$(mktemp -d)
trap 'rm -rf "$parts" "$scratch"' EXIT

version=$("$kubernetes/kubectl" version --client -o json | jq -r .clientVersion.gitVersion)
named() { "$kubernetes/kubeadm" config images list --kubernetes-version "$version" 2>/dev/null | grep "/$1:"; }

# tree NAME FILE...: a root directory with these files and the libraries that they link.
tree() {
  local root=$scratch/$1 file libraries
  shift
  mapfile -t libraries < <(ldd "$@" | grep -oP '\s\K/\S+' | sort -u)
  for file in "$@"; do install -D "$file" "$root$file"; done
  # An image has no loader cache, so a library from elsewhere, such as a newer compiler's, must be in a default directory.
  for file in "${libraries[@]}"; do
    case $file in
      /lib* | /usr/lib*) install -D "$file" "$root$file" ;;
      *) install -D -t "$root/usr/lib" "$file" ;;
    esac
  done
  mkdir -p "$root"/{etc,run}
  echo root:x:0:0::/: >"$root/etc/passwd"
  echo root:x:0: >"$root/etc/group"
}
image() { bash "$here/image-archive.sh" "$parts/$1.tar" "${@:2}"; }

tree haproxy /usr/sbin/haproxy
image haproxy haproxy:2.6 '["haproxy", "-db", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]' "$scratch/haproxy"

tree keepalived /usr/sbin/keepalived /bin/sh /usr/bin/curl
image keepalived lab/keepalived:2.2 \
  '["keepalived", "--dont-fork", "--log-console", "--vrrp", "--use-file", "/usr/local/etc/keepalived/keepalived.conf"]' "$scratch/keepalived"

tree kube-proxy /usr/sbin/{xtables-nft-multi,conntrack} /usr/lib/*/xtables/*.so
for name in ip{,6}tables{,-save,-restore}; do ln -s xtables-nft-multi "$scratch/kube-proxy/usr/sbin/$name"; done
image kube-proxy "$(named kube-proxy)" null "$scratch/kube-proxy" "$proxy/bin/kube-proxy"

image coredns "$(named coredns)" '["coredns"]' "$coredns/coredns"
image workload lab/workload:1 '["workload"]' "$workload/workload"
chmod 755 "$parts"
mv -T "$parts" "$dest"
