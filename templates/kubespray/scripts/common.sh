# shellcheck shell=sh
# Functions for all scripts in this directory. settings.yml sends its variables, this file and one script to a shell.
set -euf
umask 077
export LC_ALL=C ETCDCTL_API=3
PATH=$PATH:$BIN
LOCAL_ETCD=https://127.0.0.1:2379
# With STACKED=yes, kubeadm runs etcd as a static pod, and its certificates are below KUBE_CERTS.
ETCD_CA=ca.pem ETCD_CA_KEY=ca-key.pem
if [ "$STACKED" = yes ]; then ETCD_CA=etcd/ca.crt ETCD_CA_KEY=etcd/ca.key; fi
COMPONENTS='kube-apiserver kube-controller-manager kube-scheduler'

# recover.sh recognises the prefix, and prints the message even when it hides task results.
fail() {
  printf 'quorate: %s: %s\n' "$HOST" "$1" >&2
  exit 1
}

# contains WORDS WORD
contains() {
  case " $1 " in
    *" $2 "*) [ -n "$2" ] ;;
    *) return 1 ;;
  esac
}

# Waits for a script that is still running after a dropped connection.
lock_host() {
  mkdir -p "$KEPT"
  exec 9>"${KEPT%/*}/recovery.lock"
  # guard: host-locked
  flock -w "$WAIT_SECONDS" 9 || fail "another recovery step is still running"
}

# Repeats a command until it succeeds, for up to WAIT_SECONDS.
retry() {
  deadline=$(($(date +%s) + WAIT_SECONDS))
  until "$@"; do
    [ "$(date +%s)" -lt "$deadline" ] || return 1
    sleep 2
  done
}

# Prints the path, with a number appended if it is taken.
unused_path() {
  candidate=$1
  number=1
  while [ -e "$candidate" ] || [ -L "$candidate" ]; do
    number=$((number + 1))
    candidate=$1.$number
  done
  printf '%s\n' "$candidate"
}

# Moves files to the same path below this recovery's directory on the host.
move_aside() {
  for moved in "$@"; do
    [ -e "$moved" ] || [ -L "$moved" ] || continue
    mkdir -p "$KEPT/files${moved%/*}"
    mv "$moved" "$(unused_path "$KEPT/files$moved")"
  done
}

# host_and_port ADDRESS PORT
host_and_port() {
  case $1 in
    *:*) printf '[%s]:%s\n' "$1" "$2" ;;
    *) printf '%s:%s\n' "$1" "$2" ;;
  esac
}

# A lookup in the routing table, which sends nothing.
routed_address() {
  ip -4 route get 198.51.100.1 | sed -n 's/.* src \([^ ]*\).*/\1/p'
}

# The address that kubespray uses for this host.
own_address() {
  if [ -n "$ADDRESS" ]; then printf '%s\n' "$ADDRESS"; else routed_address; fi
}

unit_state() {
  timeout 10 systemctl is-active "$1.service" || true
}

has_unit() {
  timeout 10 systemctl cat "$1.service" >/dev/null 2>&1
}

stop_unit() {
  # has_unit also fails if systemd does not answer, so the state is checked in any case.
  if has_unit "$1"; then systemctl stop "$1.service" || true; fi
  case $(unit_state "$1") in
    inactive | failed | unknown) ;;
    # guard: unit-not-stopped
    *) fail "could not stop $1" ;;
  esac
}

# etcdctl_within SECONDS ENDPOINT ARGUMENT...
etcdctl_within() (
  seconds=$1
  export ETCDCTL_ENDPOINTS="$2" ETCDCTL_CACERT="$ETCD_CERTS/ca.pem"
  export ETCDCTL_CERT="$ETCD_CERTS/admin-$HOST.pem" ETCDCTL_KEY="$ETCD_CERTS/admin-$HOST-key.pem"
  if [ "$STACKED" = yes ]; then
    ETCDCTL_CACERT=$KUBE_CERTS/$ETCD_CA ETCDCTL_CERT=$KUBE_CERTS/etcd/healthcheck-client.crt ETCDCTL_KEY=$KUBE_CERTS/etcd/healthcheck-client.key
  fi
  shift 2
  timeout "$seconds" "$BIN/etcdctl" "$@"
)

local_etcdctl() {
  etcdctl_within 15 "$LOCAL_ETCD" "$@"
}

# Checks that the member at an endpoint (default: this host) is part of a quorum. Unlike `endpoint health`, a read ignores a full database.
# shellcheck disable=SC2120 # Other scripts pass an endpoint.
etcd_serves() {
  etcdctl_within 15 "${1:-$LOCAL_ETCD}" get health >/dev/null 2>&1
}

# status_field STATUS NAME, for the output of `endpoint status -w fields`.
status_field() {
  printf '%s\n' "$1" | sed -n "s/^\"$2\" : //p"
}

# Prints one line for each member: ID, voter|learner|unstarted, name, peer URLs and client URLs.
list_members() {
  listed=$(local_etcdctl member list) || return 1
  printf '%s\n' "$listed" | awk -F', ' '{
    print $1, ($2 != "started" ? $2 : $6 == "true" ? "learner" : "voter"), ($3 == "" ? "-" : $3), $4, ($5 == "" ? "-" : $5)
  }'
}

snapshot_tool() {
  if [ -x "$BIN/etcdutl" ]; then
    "$BIN/etcdutl" snapshot "$@"
  else
    "$BIN/etcdctl" snapshot "$@"
  fi
}

save_snapshot() {
  # guard: snapshot-not-saved
  etcdctl_within 600 "$LOCAL_ETCD" snapshot save "$1.partial" >&2 || fail "could not save a snapshot"
  # guard: snapshot-unreadable
  snapshot_tool status "$1.partial" >&2 || fail "the saved snapshot is unreadable"
  mv "$1.partial" "$1"
}

# Prints the value of a variable in etcd's environment file.
etcd_setting() {
  [ ! -f "$ETCD_ENV" ] || sed -n "s/^$1=//p" "$ETCD_ENV" | tail -n 1 | tr -d "\"'"
}

# Prints a path on the data's own file system, so that a move is a rename: next to the data directory, or inside it if it is a mount point.
beside_data() {
  real=$(readlink -m "$DATA")
  if mountpoint -q "$real"; then
    printf '%s/%s\n' "$real" "$1"
  else
    printf '%s.%s\n' "$real" "$1"
  fi
}

staged_data() {
  beside_data "quorate-$ID-staged"
}

# Checks whether the old data must leave its file system.
is_archive_copied() {
  [ "$STACKED" = yes ] && mountpoint -q "$(readlink -m "$DATA")"
}

stop_etcd_and_archive() {
  # guard: stop-serving-member
  if etcd_serves; then fail "refusing to stop etcd: the member is part of a quorum"; fi
  if [ "$STACKED" = yes ]; then
    stop_unit kubelet
    move_aside "$MANIFESTS/etcd.yaml"
    kill_components etcd
  fi
  stop_unit etcd
  # After a reboot, a member without data could start an empty cluster.
  if has_unit etcd; then systemctl disable etcd.service; fi
  # `kubeadm join` needs an empty data directory. Earlier archives and a separate WAL may be in it too.
  if [ "$STACKED" = yes ]; then set -- ! -name lost+found; else set -- -name member; fi
  [ -d "$DATA" ] && [ -n "$(find "$DATA/" -mindepth 1 -maxdepth 1 "$@")" ] || return 0
  if is_archive_copied; then archive=$KEPT/etcd; else archive=$(beside_data "quorate-$ID"); fi
  archive=$(unused_path "$archive")
  mkdir "$archive"
  find "$DATA/" -mindepth 1 -maxdepth 1 "$@" -exec mv -t "$archive" {} +
}

# Runs kubectl through the endpoint in admin.conf.
admin_kubectl() {
  timeout 120 "$BIN/kubectl" --kubeconfig "$KUBE/admin.conf" --request-timeout=10s "$@"
}

# Runs kubectl against this host's own API server.
local_kubectl() {
  admin_kubectl --server "https://$(host_and_port "$API_ADDRESS" "$API_PORT")" "$@"
}

api_is_ready() {
  local_kubectl get --raw /readyz >/dev/null 2>&1
}

# The kernel keeps 15 characters of a process name.
process_name() {
  printf '%.15s\n' "$1"
}

# Kills the control plane's containers. A running kubelet starts them again.
kill_components() {
  for component in "$@"; do
    pkill -KILL -x "$(process_name "$component")" || true
  done
}

# Prints what keeps this host's control plane from starting, even with a healthy etcd.
installation_fault() {
  for needed in "$MANIFESTS/kube-apiserver.yaml" "$MANIFESTS/kube-controller-manager.yaml" "$MANIFESTS/kube-scheduler.yaml" \
    "$KUBE/admin.conf" "$KUBE/kubelet.conf" "$KUBELET/config.yaml" "$BIN/kubectl"; do
    if [ ! -s "$needed" ]; then
      echo "$needed is missing"
      return
    fi
  done
  [ "$(unit_state kubelet)" = active ] || echo "the kubelet is not running"
}

# Prints why this host's control plane does not work, or nothing if it works.
control_plane_fault() {
  if installation_fault | grep .; then return; fi
  for component in $COMPONENTS; do
    if ! pgrep -x "$(process_name "$component")" >/dev/null; then
      echo "$component is not running"
      return
    fi
  done
  api_is_ready || echo "the API server is not ready"
}

# key_files etcd|kubernetes: the files that identify the cluster. kubespray and kubeadm issue all others again.
key_files() {
  case $1 in
    etcd) echo "$ETCD_CA" "$ETCD_CA_KEY" ;;
    *) echo ca.crt ca.key front-proxy-ca.crt front-proxy-ca.key sa.key sa.pub secrets_encryption.yaml ;;
  esac
}

# Prints one of those files, from this host or from the tar.gz in ARCHIVE. Prints nothing if it is missing.
read_key_file() {
  case $1 in
    *.pem) directory=$ETCD_CERTS usual=etc/ssl/etcd/ssl ;;
    *) directory=$KUBE_CERTS usual='etc/kubernetes/(ssl|pki)' ;;
  esac
  if [ -z "${ARCHIVE:-}" ]; then
    [ ! -f "$directory/$1" ] || cat "$directory/$1"
    return
  fi
  entry=$(tar -tzf "$ARCHIVE" | grep -E "(^|/)(${directory#/}|$usual)/$1\$" | sed -n 1p)
  [ -z "$entry" ] || tar -xzOf "$ARCHIVE" "$entry"
}
