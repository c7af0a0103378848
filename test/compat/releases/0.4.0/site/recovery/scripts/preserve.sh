# shellcheck shell=sh
# Saves the certificates and, if WITH_SNAPSHOT is yes, a snapshot. A resumed recovery keeps the copies from before its first change.
lock_host
if [ "$WITH_SNAPSHOT" = yes ] && [ ! -e "$KEPT/etcd-snapshot.db" ]; then save_snapshot "$KEPT/etcd-snapshot.db"; fi
if [ ! -e "$KEPT/pki.tar.gz" ]; then
  for path in "$ETCD_CERTS" "$ETCD_ENV" "$KUBE"; do
    [ ! -e "$path" ] || printf '%s\n' "${path#/}"
  done | tar -czf "$KEPT/pki.partial" -C / -T -
  mv "$KEPT/pki.partial" "$KEPT/pki.tar.gz"
fi
