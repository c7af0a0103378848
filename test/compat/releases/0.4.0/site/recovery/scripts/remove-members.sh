# shellcheck shell=sh
# Removes the members in MEMBER_IDS through this host.
lock_host

remove_member() {
  # A failed check of the other member counts only if the same check passes for this host's member.
  etcd_serves && members=$(list_members) || return 1
  urls=$(printf '%s\n' "$members" | awk -v id="$1" '$1 == id "" { print $5 }')
  [ -n "$urls" ] || return 0
  # guard: remove-serving-member
  if [ "$urls" != - ] && etcd_serves "$urls"; then fail "refusing to remove member $1: it is healthy at $urls"; fi
  local_etcdctl member remove "$1"
}

for id in $MEMBER_IDS; do
  # guard: member-not-removed
  retry remove_member "$id" || fail "could not remove member $id"
done
