# shellcheck shell=sh
# Runs kubespray's `kubeadm reset`, which is in the arguments. action_plugins/command.py runs this script alone, without common.sh.
# A plain reset empties etcd's data directory, even if a voter runs on it and kubeadm does not manage it. It also deletes the
# encryption key and the site's static pods, which kubespray does not write again before it retries the join.
set -eu

# Prints the value of a flag in etcd's manifest.
flag() {
  sed -n "s/^ *- --$1=//p" "$MANIFESTS/etcd.yaml"
}

# A host that kubeadm sets up has etcdctl only in etcd's container.
member_etcdctl() {
  container=$(crictl ps --quiet --name '^etcd$') &&
    crictl exec "$container" etcdctl --cacert "$(flag trusted-ca-file)" --cert "$(flag peer-cert-file)" --key "$(flag peer-key-file)" \
      --endpoints https://127.0.0.1:2379 "$@"
}

# etcd refuses a removal that would cost the quorum, and any removal in the first seconds after a member has joined.
leave_cluster() {
  for _ in 1 2 3 4 5 6; do
    id=$(member_etcdctl endpoint status -w fields | sed -n 's/^"MemberID" : //p')
    if [ -n "$id" ] && member_etcdctl member remove "$(printf '%x' "$id")"; then return; fi
    sleep 5
  done
  return 1
}

restore_pods() {
  for name in etcd kube-apiserver kube-controller-manager kube-scheduler; do rm -f "$kept/manifests/$name.yaml"; done
  cp -a "$kept/manifests/." "$MANIFESTS"
}

data=
wal=
if [ -e "$MANIFESTS/etcd.yaml" ]; then
  data=$(flag data-dir)/member
  wal=$(flag wal-dir)
  # The reset stops every pod, and a stopped voter still counts for the quorum.
  if ! leave_cluster; then
    echo "quorate: refusing to run kubeadm reset: this host's etcd member could not leave the cluster; run recover.sh again" >&2
    # guard: reset-of-etcd-member
    exit 1
  fi
fi

mkdir -p "$KEPT" "$MANIFESTS"
kept=$(mktemp -d "$KEPT/reset-XXXXXX")
cp -a "$MANIFESTS/." "$kept/manifests"
trap restore_pods EXIT
# The last --cert-dir counts.
"$@" --skip-phases=remove-etcd-member --cert-dir "$kept/no-certificates"
# The next join adds a new member, which must not find these.
for directory in "$wal" "$data"; do
  [ ! -d "$directory" ] || mv "$directory" "$kept"
done
