#!/bin/bash
# Runs on a host: updates containerd with dpkg and restarts it, as a security update does. The new package is made from the installed
# one. Its program has other bytes, but the same size and version string.
set -euo pipefail
root=$(mktemp -d)
trap 'rm -rf "$root" "$root.deb"' EXIT
chmod 755 "$root"

dpkg-query --listfiles containerd | grep -v '^/etc' | while read -r path; do
  if [ -f "$path" ]; then install -D -m "$(stat -L -c %a "$path")" "$path" "$root$path"; fi
done
program=$root/usr/bin/containerd
offset=$(grep -m 1 -abo 'high performance container runtime' "$program" | sed -n '1s/:.*//p')
printf H | dd of="$program" bs=1 seek="$offset" conv=notrunc status=none

sums=$(cd "$root" && find . -type f -printf '%P\0' | xargs -0 md5sum)
mkdir "$root/DEBIAN"
echo "$sums" >"$root/DEBIAN/md5sums"
dpkg-query --show --showformat \
  'Package: containerd\nVersion: ${Version}+lab1\nArchitecture: ${Architecture}\nMaintainer: the lab\nDescription: an update\n' \
  containerd >"$root/DEBIAN/control"
dpkg-deb -Znone --build "$root" "$root.deb"
dpkg --install "$root.deb"
systemctl daemon-reload
systemctl restart containerd
