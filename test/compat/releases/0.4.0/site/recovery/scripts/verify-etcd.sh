# shellcheck shell=sh
# Checks that this host's member serves, in a cluster of exactly MEMBER_COUNT voters. Prints the cluster ID.
# guard: verify-member
retry etcd_serves || fail "the etcd member does not serve"
alarms=$(local_etcdctl alarm list)
# guard: verify-alarm
[ -z "$alarms" ] || fail "etcd has an alarm: $alarms"
all_vote() {
  members=$(list_members) || exit
  printf '%s\n' "$members" | awk -v wanted="$MEMBER_COUNT" '$2 == "voter" { voters++ } END { exit !(voters == wanted && NR == wanted) }'
}
# A new member is listed as unstarted until it has caught up and published its name.
if ! retry all_vote; then
  # guard: verify-voters
  fail "expected $MEMBER_COUNT etcd voters, found: $(printf '%s\n' "$members" | cut -d ' ' -f 2,3 | paste -s -d , -)"
fi
status=$(local_etcdctl endpoint status -w fields)
status_field "$status" ClusterID
