# shellcheck shell=sh
# Restarts etcd if it still runs with the temporary settings of start-restored.sh.
pid=$(systemctl show --property MainPID etcd.service)
grep -sqa QUORATE_TEMPORARY=1 "/proc/${pid#*=}/environ" || exit 0
lock_host
# guard: restart-without-peers
retry local_etcdctl endpoint health --cluster || fail "refusing to restart etcd: another member is unhealthy"
systemctl restart etcd.service
