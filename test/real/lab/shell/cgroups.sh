# shellcheck shell=bash
# Sourced. Each host has its own cgroup, quorate-lab-SLOT-HOST. Everything in these cgroups was started by the lab.
# With v1, there is one in every hierarchy, below the cgroup that the lab was opened from. With v2, it is at the top, because a cgroup
# with processes cannot pass controllers on.

cgroup_type=$(stat -f -c %T /sys/fs/cgroup)
is_v2() { [ "$cgroup_type" = cgroup2fs ]; }

# join_groups SLOT-HOST: moves this process into the host's cgroups.
join_groups() {
  local own controller path mounted group
  if is_v2; then
    # This fails in most containers. Only a kubelet needs the controllers.
    echo '+cpu +cpuset +memory +pids' 2>/dev/null >/sys/fs/cgroup/cgroup.subtree_control || true
    mkdir -p "/sys/fs/cgroup/quorate-lab-$1"
    echo $$ >"/sys/fs/cgroup/quorate-lab-$1/cgroup.procs"
    return
  fi
  # Read in one go: it changes while we move.
  own=$(cat /proc/self/cgroup)
  while IFS=: read -r _ controller path; do
    mounted=/sys/fs/cgroup/${controller#name=}
    if [ -z "$controller" ] || [ ! -d "$mounted" ]; then continue; fi
    group=$mounted${path%/}/quorate-lab-$1
    mkdir -p "$group"
    if [ "$controller" = cpuset ]; then
      cat "${group%/*}/cpuset.cpus" >"$group/cpuset.cpus"
      cat "${group%/*}/cpuset.mems" >"$group/cpuset.mems"
    fi
    echo $$ >"$group/cgroup.procs"
  done <<<"$own"
}

# mount_groups DIRECTORY: mounts the cgroups of this cgroup namespace.
mount_groups() {
  local controllers controller hierarchy
  if is_v2; then
    mount -t cgroup2 cgroup2 "$1"
    return
  fi
  mount -t tmpfs -o mode=755 cgroups "$1"
  # Read in one go: its length changes with every cgroup that is made meanwhile.
  controllers=$(cat /proc/cgroups)
  while read -r controller hierarchy _; do
    if [ "${controller:0:1}" = "#" ] || [ "$hierarchy" = 0 ]; then continue; fi
    mkdir "$1/$controller"
    mount -t cgroup -o "$controller" cgroup "$1/$controller"
  done <<<"$controllers"
  mkdir "$1/systemd"
  mount -t cgroup -o none,name=systemd cgroup "$1/systemd"
}

# freezer_of SLOT-HOST: prints the cgroup that freezes a running host.
if is_v2; then
  freezer_of() { find /sys/fs/cgroup -maxdepth 1 -name "quorate-lab-$1"; }
  freeze() { echo 1 >"$1/cgroup.freeze"; }
  thaw() { echo 0 >"$1/cgroup.freeze"; }
  is_frozen() { grep -qx 'frozen 1' "$1/cgroup.events"; }
else
  freezer_of() { groups_of "$1" | grep -x "/sys/fs/cgroup/freezer.*/quorate-lab-$1" || true; }
  freeze() { echo FROZEN >"$1/freezer.state"; }
  thaw() { echo THAWED >"$1/freezer.state"; }
  is_frozen() { grep -qx FROZEN "$1/freezer.state"; }
fi

# groups_of PATTERN: the groups called quorate-lab-PATTERN and all below them, the deepest first.
groups_of() {
  find /sys/fs/cgroup/ -depth -type d \( -path "*/quorate-lab-$1" -o -path "*/quorate-lab-$1/*" \) 2>/dev/null || true
}

# end_groups PATTERN: kills all that runs in these groups and removes them.
end_groups() {
  local group process deadline=$((SECONDS + 20))
  while [ -n "$(groups_of "$1")" ]; do
    if [ $SECONDS -ge $deadline ]; then
      echo "processes of $1 do not end" >&2
      return 1
    fi
    for group in $(groups_of "$1"); do
      # With v1, a frozen process dies only when it is thawed.
      if [ -w "$group/freezer.state" ]; then thaw "$group" || true; fi
      while read -r process; do kill -KILL "$process" 2>/dev/null || true; done <"$group/cgroup.procs" || true
      rmdir "$group" 2>/dev/null || true
    done 2>/dev/null
  done
}
