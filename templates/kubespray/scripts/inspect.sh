# shellcheck shell=sh
# Prints the facts of one host, or of the certificate backup, as lines of "HOST NAME VALUE". It changes nothing and prints no key.
# ROLES: etcd, control-plane, both or neither. ETCD_ADDRESSES: the addresses of all etcd hosts.

fact() {
  [ -z "$2" ] || printf '%s %s %s\n' "$HOST" "$1" "$2"
}

# fact_if NAME COMMAND...
fact_if() {
  name=$1
  shift
  if "$@" >/dev/null 2>&1; then fact "$name" yes; fi
}

# Prints the public key of a certificate or key file. Fails if the file is missing or invalid.
public_key() {
  case $1 in
    *.key | *-key.pem) read_key_file "$1" | openssl pkey -pubout -passin pass: ;;
    *.pub) read_key_file "$1" | openssl pkey -pubin -pubout ;;
    *) read_key_file "$1" | openssl x509 -noout -pubkey ;;
  esac 2>/dev/null
}

is_pair() {
  public=$(public_key "$1") && [ "$public" = "$(public_key "$2")" ]
}

# inspect_ca SET CERTIFICATE
inspect_ca() {
  public=$(public_key "$2") || return 0
  fact "$1-ca" "$(printf '%s\n' "$public" | openssl dgst -sha256 -r | cut -c 1-16)"
  read_key_file "$2" | openssl x509 -noout -checkend 0 >/dev/null || fact "$1-ca-expired" yes
}

inspect_keys() {
  inspect_ca etcd "$ETCD_CA"
  inspect_ca kubernetes ca.crt
  fact_if etcd-keys is_pair "$ETCD_CA" "$ETCD_CA_KEY"
  is_pair ca.crt ca.key && is_pair front-proxy-ca.crt front-proxy-ca.key && is_pair sa.pub sa.key || return 0
  fact kubernetes-keys yes
  # A line from the certificate's signature, to look for in a snapshot.
  fact ca-line "$(read_key_file ca.crt | grep -E '^.{64}$' | tail -n 1)"
  fact encryption-key-names "$(read_key_file secrets_encryption.yaml | sed -n 's/^[ -]*name: *//p' | tr -d "\"'" | paste -s -d ' ' -)"
}

existing_parent() {
  parent=$1
  while [ ! -d "$parent" ]; do parent=$(dirname "$parent"); done
  printf '%s\n' "$parent"
}

# inspect_space NAME DIRECTORY
inspect_space() {
  place=$(existing_parent "$2")
  fact "$1-directory" "$2"
  fact "$1-free-kb" "$(timeout 10 df -Pk "$place" | awk 'NR == 2 { print $4 }')"
  fact_if "$1-writable" test -w "$place"
}

# Succeeds if the sudo that started this script records it: sudo then has a log open, or has put its own pipes in between.
is_logged_by_sudo() {
  [ -n "${SUDO_USER:-}" ] || return 1
  child=$$
  while parent=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$child/status") && [ "${parent:-0}" -gt 1 ]; do
    if [ "$(cat "/proc/$parent/comm")" = sudo ]; then
      [ -z "$(find "/proc/$parent/fd" -lname '*/timing')" ] || return 0
      for stream in 0 1; do
        outer=$(readlink "/proc/$parent/fd/$stream")
        case $outer in pipe:* | socket:*) [ "$outer" = "$(readlink "/proc/$child/fd/$stream")" ] || return 0 ;; esac
      done
    fi
    child=$parent
  done
  return 1
}

inspect_machine() {
  for tool in awk find flock gzip mountpoint od openssl pgrep pkill systemctl tar; do
    command -v "$tool" >/dev/null || fact missing-tool "$tool"
  done
  address=$(own_address)
  fact address "$address"
  [ -n "$address" ] || fact no-address yes
  if [ -n "$BIND_ADDRESS" ] && addresses=$(ip -o address show); then
    printf '%s\n' "$addresses" | grep -qF " $BIND_ADDRESS/" || fact foreign-address "$BIND_ADDRESS"
  fi
  if [ "$IS_ADDRESS_SET" = no ] && [ "$(routed_address)" != "$address" ]; then fact routed-address "$(routed_address)"; fi
  inspect_space kept "${KEPT%/*}"
  if is_logged_by_sudo 2>/dev/null; then fact sudo-log "$SUDO_USER"; fi
}

# kubespray always writes these listeners. A member without them would look down to these scripts, even while it serves.
inspect_listeners() {
  listeners=$(etcd_setting ETCD_LISTEN_CLIENT_URLS)
  case ,$listeners, in
    ,, | *",$LOCAL_ETCD,"* | *,https://localhost:2379,* | *,https://0.0.0.0:2379,* | *",https://[::]:2379,"*) ;;
    *) fact other-listeners "$listeners" ;;
  esac
  listeners=$(etcd_setting ETCD_LISTEN_PEER_URLS)
  case $listeners, in
    , | *:2380,*) ;;
    *) fact other-listeners "$listeners" ;;
  esac
}

inspect_etcd_files() {
  if [ "$STACKED" = yes ]; then fact etcd-unit "a static pod"; else fact etcd-unit "$(unit_state etcd)"; fi
  fact_if etcd-pod test -e "$MANIFESTS/etcd.yaml"
  fact_if events-unit timeout 10 systemctl is-enabled etcd-events.service
  fact_if has-data test -d "$DATA/member/wal"
  fact_if staged test -d "$(staged_data)/member"
  fact_if restored test -e "$KEPT/restored"
  if [ -x "$BIN/etcd" ] && snapshot_tool restore --help 2>&1 | grep -q -- --data-dir; then fact etcd-tools yes; fi
  configured=$(etcd_setting ETCD_DATA_DIR)
  if [ -n "$configured" ] && [ "$(readlink -m "$configured")" != "$(readlink -m "$DATA")" ]; then
    fact other-data-directory "$configured"
  fi
  fact wal-directory "$(etcd_setting ETCD_WAL_DIR)"
  if [ -f "$MANIFESTS/etcd.yaml" ]; then
    wal=$(sed -n 's/^ *- --wal-dir=//p' "$MANIFESTS/etcd.yaml")
    case $wal in "$DATA"/*) ;; *) fact wal-directory "$wal" ;; esac
  fi
  if is_archive_copied; then fact archive-kb "$(du -sk "$DATA/" | cut -f 1)"; fi
  inspect_space data "$DATA"
  [ -f "$FSTAB" ] || return 0
  awk -v data="$(readlink -m "$DATA")/" '$1 !~ /^#/ && $2 ~ /^\/./ { sub("/$", "", $2); if (index(data, $2 "/") == 1) print $2 }' "$FSTAB" |
    while read -r mount; do
      mountpoint -q "$mount" || fact not-mounted "$mount"
    done
}

inspect_member() {
  status=$(local_etcdctl endpoint status -w fields 2>/dev/null) || return 0
  fact member-id "$(printf '%x' "$(status_field "$status" MemberID)")"
  fact cluster-id "$(printf '%x' "$(status_field "$status" ClusterID)")"
  fact raft-index "$(status_field "$status" RaftIndex)"
  fact database-kb "$(($(status_field "$status" DBSize) / 1024))"
  [ "$(status_field "$status" Leader)" != 0 ] || return 0
  fact has-leader yes
  alarms=$(local_etcdctl alarm list) || return 0
  fact alarm "$(printf '%s\n' "$alarms" | sed -n '1s/.*alarm://p')"
  etcd_serves && members=$(list_members) || return 0
  fact serves yes
  printf '%s\n' "$members" | while read -r id _ name peer_urls client_urls; do
    health=down
    if [ "$client_urls" != - ] && etcd_serves "$client_urls"; then health=serves; fi
    fact member "$id $health $name $peer_urls"
  done
}

# Asks the other members too, because a host without ssh or without etcdctl may still serve. etcd's own settings also have
# the addresses that the inventory no longer has.
inspect_peers() {
  configured=$(etcd_setting ETCD_INITIAL_CLUSTER | tr , '\n' | sed -n 's#.*://\(.*\):[0-9]*$#\1#p' | tr -d '[]')
  for address in $(printf '%s\n' "$ETCD_ADDRESSES" "$configured" | tr ' ' '\n' | awk '!seen[$0]++'); do
    if etcd_serves "https://$(host_and_port "$address" 2379)"; then fact serving-address "$address"; fi &
  done
}

# A running API server does not show that one of its certificates or keys is gone.
inspect_api_files() {
  [ -f "$MANIFESTS/kube-apiserver.yaml" ] || return 0
  sed -n 's/^ *- --[a-z-]*=\(\/[^ ,]*\)$/\1/p' "$MANIFESTS/kube-apiserver.yaml" | while read -r file; do
    # Only these directories are known to have the same path in the container.
    case $file in "$ETCD_CERTS"/* | "$KUBE_CERTS"/*) [ -s "$file" ] || fact missing-api-file "$file" ;; esac
  done
}

inspect_control_plane() {
  inspect_api_files
  fact installation-fault "$(installation_fault)"
  fault=$(control_plane_fault)
  fact control-plane-fault "$fault"
  fact_if encrypts grep 'encryption-provider-config=.*/secrets_encryption.yaml' "$MANIFESTS/kube-apiserver.yaml"
  [ ! -f "$KUBE/admin.conf" ] || fact endpoint "$(sed -n 's/^ *server: *//p' "$KUBE/admin.conf" | sed -n 1p)"
  # These include a virtual address that this host holds.
  ip -o address show | awk '{ sub("/.*", "", $4); print $4 }' | while read -r own; do fact own-address "$own"; done
  [ -n "$fault" ] || fact_if endpoint-works admin_kubectl get --raw /readyz
}

inspect_keys
if contains "$ROLES" etcd || contains "$ROLES" control-plane; then inspect_machine; fi
if contains "$ROLES" etcd; then
  inspect_peers
  inspect_listeners
  inspect_etcd_files
  inspect_member
fi
if contains "$ROLES" control-plane; then inspect_control_plane; fi
wait
fact inspected yes
