# shellcheck shell=sh
# Issues an etcd client certificate for each of WORKERS that has none here. kubespray reads them all, but with --limit it issues none.
lock_host
for worker in $WORKERS; do
  file=$ETCD_CERTS/node-$worker
  if [ -s "$file.pem" ] && [ -s "$file-key.pem" ]; then continue; fi
  move_aside "$file.pem" "$file-key.pem"
  echo "extendedKeyUsage = clientAuth, serverAuth" >"$KEPT/usage.conf"
  openssl req -new -newkey rsa:2048 -nodes -keyout "$file-key.pem" -subj "/CN=etcd-node-${worker%%.*}" |
    openssl x509 -req -CA "$ETCD_CERTS/ca.pem" -CAkey "$ETCD_CERTS/ca-key.pem" -set_serial "0x$(openssl rand -hex 16)" \
      -days "$DAYS" -extfile "$KEPT/usage.conf" -out "$file.partial"
  mv "$file.partial" "$file.pem"
done
