# shellcheck shell=sh
# Installs KEYS, the output of read-keys.sh. A different file of the same name is moved aside.
lock_host
target=$KUBE_CERTS
[ "$SET" != etcd ] || [ "$STACKED" = yes ] || target=$ETCD_CERTS
printf '%s\n' "$KEYS" | while read -r name content; do
  [ -n "$name" ] || continue
  [ "$(read_key_file "$name" | openssl base64 -A)" != "$content" ] || continue
  (umask 022 && mkdir -p "$(dirname "$target/$name")")
  printf '%s\n' "$content" | openssl base64 -d -A >"$target/$name.partial"
  move_aside "$target/$name"
  mv "$target/$name.partial" "$target/$name"
done
for name in $(key_files "$SET"); do
  # guard: keys-not-placed
  [ -s "$target/$name" ] || [ "$name" = secrets_encryption.yaml ] || fail "$target/$name is missing, so kubespray would create a new one"
done
