# shellcheck shell=sh
# Stops a member that does not serve, and moves its data aside.
lock_host
stop_etcd_and_archive
