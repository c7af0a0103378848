# shellcheck shell=sh
# Restores a single-member cluster into a new directory, before any member is stopped. FROM is snapshot (uploaded) or member (this host).
lock_host
staged=$(staged_data)
trap 'rm -rf "$KEPT/restore.db" "$staged.partial"' EXIT
if [ "$FROM" = member ]; then save_snapshot "$KEPT/restore.db"; fi
url=https://$(host_and_port "$(own_address)" 2380)
set --
if snapshot_tool restore --help 2>&1 | grep -q bump-revision; then set -- --bump-revision 1000000000 --mark-compacted; fi
rm -rf "$staged.partial"
# guard: restore-failed
snapshot_tool restore "$KEPT/restore.db" --name "$MEMBER_NAME" --initial-cluster "$MEMBER_NAME=$url" --initial-cluster-token "quorate-$ID" \
  --initial-advertise-peer-urls "$url" --data-dir "$staged.partial" "$@" >&2 || fail "could not restore the snapshot; no member was stopped"
rm -rf "$staged"
mv "$staged.partial" "$staged"
