#!/bin/bash
# erase.sh MACHINES HOST FOLDER...: removes folders of a switched-off host. A mount stays, empty; containerd keeps its images alone.
set -euo pipefail
machines=$1 host=$2
shift 2
for folder in "$@"; do
  name=${folder#/}
  mounted=$machines/$host/mounts/${name//\//-}
  if [ "$folder" = /var/lib/containerd ]; then bash "$(dirname "$0")/containerd-root.sh" "$machines" "$host"
  elif [ -d "$mounted" ]; then find "$mounted" -mindepth 1 -delete
  else rm -rf "$machines/$host/disk/${name:?}"
  fi
done
