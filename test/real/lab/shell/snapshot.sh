#!/bin/bash
# snapshot.sh SLOT MACHINES HOST...: copies the disks of all hosts as of one instant, with everything in them stopped.
# Left out: what containers and their runtime keep, which a host makes anew from its images at the next start.
set -euo pipefail
slot=$1 machines=$2
shift 2
source "$(dirname "$0")/cgroups.sh"

mapfile -t groups < <(for host in "$@"; do freezer_of "$slot-$host"; done)
thaw_all() { local group; for group in "${groups[@]}"; do thaw "$group"; done; }
trap thaw_all EXIT
for group in "${groups[@]}"; do freeze "$group"; done
deadline=$((SECONDS + 20))
for group in "${groups[@]}"; do
  until is_frozen "$group"; do
    if [ $SECONDS -ge $deadline ]; then echo "$group does not freeze" >&2; exit 1; fi
  done
done
for host in "$@"; do
  kept=$machines/snapshot/$host
  rm -rf "$kept"
  mkdir -p "$kept/mounts"
  cp -a "$machines/$host/disk" "$kept/disk"
  if [ -d "$machines/$host/mounts/var-lib-kubelet" ]; then
    cp -a "$machines/$host/mounts/var-lib-kubelet" "$kept/mounts/var-lib-kubelet"
    rm -rf "$kept"/mounts/var-lib-kubelet/pods "$kept"/disk/var/log/{pods,containers}/* "$kept"/disk/var/lib/cni/networks
  fi
done
