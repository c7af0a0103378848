# shellcheck shell=sh
# Replaces this host's data with the staged restore, and starts etcd. A blank host first gets a certificate, settings and a unit, which
# kubespray later replaces with its own.
lock_host
address=$(own_address)
peer_url=https://$(host_and_port "$address" 2380)

# Issues the member or admin certificate, unless a valid one exists.
ensure_certificate() {
  base=$ETCD_CERTS/$1-$HOST
  if [ -s "$base-key.pem" ] && openssl verify -CAfile "$ETCD_CERTS/ca.pem" "$base.pem" >/dev/null 2>&1; then return; fi
  move_aside "$base.pem" "$base-key.pem"
  case $address in
    *:*) kind=IP ;;
    *[!0-9.]*) kind=DNS ;;
    *) kind=IP ;;
  esac
  printf 'extendedKeyUsage=clientAuth,serverAuth\nsubjectAltName=DNS:localhost,IP:127.0.0.1,%s\n' \
    "$kind:$address${BIND_ADDRESS:+,IP:$BIND_ADDRESS}" >"$KEPT/extensions"
  openssl req -new -nodes -newkey rsa:2048 -keyout "$base-key.pem" -subj "/CN=etcd-$1-${HOST%%.*}" -out "$KEPT/request"
  openssl x509 -req -in "$KEPT/request" -CA "$ETCD_CERTS/ca.pem" -CAkey "$ETCD_CERTS/ca-key.pem" -days 36500 \
    -set_serial "0x$(openssl rand -hex 8)" -extfile "$KEPT/extensions" -out "$base.pem"
}

temporary_settings() {
  cat <<END
QUORATE_TEMPORARY=1
ETCD_DATA_DIR=$DATA
ETCD_QUOTA_BACKEND_BYTES=8589934592
ETCD_ADVERTISE_CLIENT_URLS=https://$(host_and_port "$address" 2379)
ETCD_LISTEN_CLIENT_URLS=https://$(host_and_port "${BIND_ADDRESS:-$address}" 2379),$LOCAL_ETCD
ETCD_INITIAL_ADVERTISE_PEER_URLS=$peer_url
ETCD_LISTEN_PEER_URLS=https://$(host_and_port "${BIND_ADDRESS:-$address}" 2380)
END
  for prefix in ETCD ETCD_PEER; do
    echo "${prefix}_TRUSTED_CA_FILE=$ETCD_CERTS/ca.pem"
    echo "${prefix}_CERT_FILE=$ETCD_CERTS/member-$HOST.pem"
    echo "${prefix}_KEY_FILE=$ETCD_CERTS/member-$HOST-key.pem"
    echo "${prefix}_CLIENT_CERT_AUTH=true"
  done
}

write_settings() {
  {
    if [ -s "$ETCD_ENV" ]; then
      grep -vE '^ETCD_(NAME|INITIAL_CLUSTER|INITIAL_CLUSTER_STATE|FORCE_NEW_CLUSTER)=' "$ETCD_ENV"
    else
      temporary_settings
    fi
    echo "ETCD_NAME=$MEMBER_NAME"
    echo "ETCD_INITIAL_CLUSTER=$MEMBER_NAME=$peer_url"
    echo "ETCD_INITIAL_CLUSTER_STATE=existing"
  } >"$ETCD_ENV.partial"
  mv "$ETCD_ENV.partial" "$ETCD_ENV"
}

write_unit() {
  cat >"$UNITS/etcd.service" <<END
[Service]
Type=notify
EnvironmentFile=$ETCD_ENV
ExecStart=$BIN/etcd
Restart=always

[Install]
WantedBy=multi-user.target
END
  chmod 644 "$UNITS/etcd.service"
}

staged=$(staged_data)
if [ -d "$staged/member" ]; then
  ensure_certificate admin
  stop_etcd_and_archive
  ensure_certificate member
  write_settings
  has_unit etcd || write_unit
  mkdir -p "$DATA"
  chown -R --reference="$DATA" "$staged"
  touch "$KEPT/restored"
  mv -T "$staged/member" "$DATA/member"
  rmdir "$staged"
fi
if [ ! -e "$KEPT/restored" ] || [ ! -d "$DATA/member" ]; then
  # guard: nothing-restored
  fail "refusing to start etcd: the restored data is missing"
fi
systemctl daemon-reload
systemctl enable etcd.service
systemctl start --no-block etcd.service
# guard: restored-member-down
retry etcd_serves || fail "the restored member does not serve: see journalctl -u etcd"
