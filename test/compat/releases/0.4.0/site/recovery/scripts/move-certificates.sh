# shellcheck shell=sh
# Moves aside the etcd certificates of the hosts in OF, so that kubespray issues new ones. node-*.pem stays, because every API server
# uses the first control-plane host's file.
lock_host
for name in $OF; do
  for role in admin member; do
    move_aside "$ETCD_CERTS/$role-$name.pem" "$ETCD_CERTS/$role-$name-key.pem"
  done
done
