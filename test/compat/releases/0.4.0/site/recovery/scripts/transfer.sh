# shellcheck shell=sh
# Manages TRANSFER, a directory that only the login user LOGIN can enter, so that Ansible can stream a snapshot without become.
# ACTION is open, offer (open it with the saved snapshot) or close (keep an uploaded snapshot).
lock_host
saved=$KEPT/etcd-snapshot.db
if [ "$ACTION" = close ] && [ -f "$TRANSFER/restore.db" ]; then mv "$TRANSFER/restore.db" "$KEPT/restore.db"; fi
rm -rf "$TRANSFER"
[ "$ACTION" != close ] || exit 0
mkdir "$TRANSFER"
if [ "$ACTION" = offer ]; then
  ln "$saved" "$TRANSFER" 2>/dev/null || cp "$saved" "$TRANSFER"
  # Both directories are private.
  chmod 644 "$TRANSFER/etcd-snapshot.db"
fi
chown "$LOGIN" "$TRANSFER"
