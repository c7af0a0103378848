# shellcheck shell=sh
# Installs etcd's programs from RELEASE, the archive that kubespray's download role fetched.
lock_host
mkdir -p "$KEPT/release"
tar -xzf "$RELEASE" -C "$KEPT/release" --strip-components=1
(umask 022 && mkdir -p "$BIN")
for program in etcdutl etcdctl etcd; do
  [ ! -f "$KEPT/release/$program" ] || install -m 755 "$KEPT/release/$program" "$BIN/$program"
done
rm -r "$KEPT/release"
