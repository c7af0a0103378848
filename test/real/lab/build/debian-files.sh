#!/bin/bash
# debian-files.sh DEST PACKAGE...: the files of Debian packages, without their dependencies, as a tree to copy over a host's /usr.
# Installing them on this machine would change the hosts of every lab. DEST appears whole or not at all.
set -euo pipefail
dest=$1
shift

mkdir -p "$(dirname "$dest")"
exec 9>"$dest.lock"
flock 9
[ -d "$dest" ] && exit 0
parts=$(mktemp -d "$dest.partial.XXXXXX")
trap 'rm -rf "$parts"' EXIT

cd "$parts"
apt-get download -q "$@" || { apt-get update -q && apt-get download -q "$@"; }
for package in *.deb; do dpkg-deb --extract "$package" root; done
for merged in bin sbin lib; do
  if [ -d "root/$merged" ]; then cp -an "root/$merged" root/usr/; fi
done
rm -rf root/usr/share/{doc,man}
mv -T root/usr "$dest"
