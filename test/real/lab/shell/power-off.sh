#!/bin/bash
# power-off.sh SLOT HOST: what a power cut does: every process ends at once, the network is gone, the disk stays.
set -euo pipefail
source "$(dirname "$0")/cgroups.sh"
end_groups "$1-$2"
# Closing sockets keep the namespace for a while, and it would go on refusing connections, as only a running machine does.
ip link del "q$1-$2" 2>/dev/null || true
if [ -e "/run/netns/q$1-$2" ]; then ip netns del "q$1-$2"; fi
