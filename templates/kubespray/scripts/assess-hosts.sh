# shellcheck shell=sh
# The first part of the preflight's assessment, which runs on the controller: access, tools, mounts and space.
# It compares FACTS, the output of inspect.sh, with the plan. The assessment prints one line for each result:
#   problem: CODE: TEXT, followed by its next step      checked: TEXT      not checked: TEXT      decision NAME VALUE, for prepare.yml

problems=0
FIRST_ETCD=${ETCD_HOSTS%% *}

# fact HOST NAME
fact() {
  printf '%s\n' "$FACTS" | awk -v prefix="$1 $2 " 'index($0, prefix) == 1 { print substr($0, length(prefix) + 1) }'
}

has() {
  [ -n "$(fact "$1" "$2")" ]
}

# values NAME HOSTS: the distinct values of a fact on these hosts.
values() {
  printf '%s\n' "$FACTS" | awk -v name="$1" -v hosts=" $2 " '$2 == name && index(hosts, " " $1 " ") && !seen[$3]++ { print $3 }' | words
}

# having NAME HOSTS: the hosts that have a fact, in the order given.
having() {
  printf '%s\n' "$FACTS" | awk -v name="$1" -v hosts="$2" '
    $2 == name { found[$1] = 1 }
    END { total = split(hosts, list, " "); for (i = 1; i <= total; i++) if (found[list[i]] && !seen[list[i]]++) print list[i] }' | words
}

# without WORDS UNWANTED
without() {
  for word in $1; do
    contains "$2" "$word" || echo "$word"
  done | words
}

words() {
  paste -s -d ' ' -
}

count() {
  echo "$1" | awk '{ print NF }'
}

# problem CODE TEXT NEXT_STEP
problem() {
  problems=$((problems + 1))
  printf 'problem: %s: %s\n  next step: %s\n' "$1" "$2" "$3"
}

decide() {
  printf 'decision %s %s\n' "$1" "$2"
}

# assess FUNCTION TEXT: runs a group of checks, and reports it as passed only if it saw every host and found no problem.
assess() {
  before=$problems
  "$1"
  if [ "$problems" = "$before" ] && [ -z "$unseen" ]; then echo "checked: $2"; fi
}

conclude() {
  if [ "$problems" = 0 ]; then
    echo "The preflight passed."
    return
  fi
  echo "The preflight failed, and changed nothing. Problems: $problems."
  exit 3
}

targets="$ETCD_HOSTS $(without "$CONTROL_PLANE_HOSTS" "$ETCD_HOSTS")"
seen=$(having inspected "$targets")
unseen=$(without "$targets" "$seen")

check_access() {
  for host in $unseen; do
    # guard: host-unreachable
    problem host-unreachable "$host could not be inspected: $(fact "$host" error)" \
      "give Ansible ssh, sudo and Python on $host; if the machine is lost, reinstall it and list it as broken, or pass --replace"
  done
  for host in $(without "$WORKERS" "$(having inspected "$WORKERS")"); do
    if [ "$FOLLOW_UP" = yes ]; then
      # guard: worker-unreachable
      problem worker-unreachable "$host is unreachable, so cluster.yml would fail" "restore access, or generate the recovery without --follow-up"
    else
      echo "not checked: the worker $host is unreachable; the recovery does not need it"
    fi
  done
  for host in $(without "$REPLACED_HOSTS" "$(having inspected "$REPLACED_HOSTS")"); do
    echo "not checked: the replaced host $host is unreachable; keep it switched off"
  done
}

check_machines() {
  for host in $(having missing-tool "$seen"); do
    # guard: tool-missing
    problem tool-missing "$host does not have: $(values missing-tool "$host")" "install these programs"
  done
  for host in $(without "$(having sudo-log "$seen")" "$(having accepts-sudo-log "$seen")"); do
    # guard: sudo-log
    problem sudo-log "sudo on $host records input or output, and its log would get the cluster's keys" \
      "add 'Defaults:$(fact "$host" sudo-log) !log_input, !log_output' to its sudoers file; if the log may hold the keys, set quorate_accept_sudo_log=true in the inventory, and generate the recovery again"
  done
  for host in $(having no-address "$seen"); do
    # guard: address-unknown
    problem address-unknown "$host has no ip in the inventory, and no default route" "set ip for $host in the inventory"
  done
  for host in $(having foreign-address "$seen"); do
    # guard: address-differs
    problem address-differs "$host does not have its inventory address, $(fact "$host" foreign-address)" \
      "give the machine that address, or correct ip and ansible_host in the inventory"
  done
  for host in $(having routed-address "$seen"); do
    # guard: address-not-routed
    problem address-not-routed "$host has no ip in the inventory, so kubespray would use $(fact "$host" routed-address), not $(fact "$host" address | tail -n 1)" \
      "set ip for $host in the inventory, and generate the recovery again"
  done
  # A host's last address is its own. The one before may be an ssh gateway's.
  for address in $(for host in $seen; do fact "$host" address | tail -n 1; done | awk 'seen[$0]++ == 1'); do
    # guard: address-shared
    problem address-shared "several etcd or control-plane hosts have the address $address, so they may be one machine" \
      "correct --replace, or ip and ansible_host in the inventory"
  done
}

# need_space HOST kept|data KILOBYTES
need_space() {
  free=$(fact "$1" "$2-free-kb")
  if ! has "$1" "$2-writable"; then
    # guard: read-only
    problem read-only "$1: $(fact "$1" "$2-directory") is not writable" "repair the file system and mount it read-write"
  elif [ "${free:-0}" -lt "$3" ]; then
    # guard: disk-space
    problem disk-space "$1: $(fact "$1" "$2-directory") has $((${free:-0} / 1024)) MiB free, but needs $(($3 / 1024)) MiB" "free some space"
  fi
}

check_storage() {
  database=$(fact "$FIRST_ETCD" database-kb)
  if [ -f "$SNAPSHOT" ]; then database=$(($(wc -c <"$SNAPSHOT") / 1024)); fi
  # A snapshot and the database may share a disk, and etcd allocates two WAL files of 64 MB.
  room=$((2 * ${database:-0} + 131072))
  for host in $seen; do
    archive=
    if contains "$BROKEN_ETCD" "$host"; then archive=$(fact "$host" archive-kb); fi
    if [ "$host" = "$FIRST_ETCD" ]; then need_space "$host" kept "$room"; else need_space "$host" kept $((10240 + ${archive:-0})); fi
    contains "$ETCD_HOSTS" "$host" || continue
    if has "$host" other-listeners; then
      # guard: listeners-differ
      problem listeners-differ "$host: etcd listens on $(fact "$host" other-listeners | paste -s -d , -), but kubespray needs 127.0.0.1:2379 and peer port 2380" \
        "add those listeners to /etc/etcd.env, or recover etcd with quorate up or quorate restore"
    fi
    if has "$host" other-data-directory; then
      # guard: data-directory-differs
      problem data-directory-differs "$host: etcd uses $(fact "$host" other-data-directory), but etcd_data_dir is $(fact "$host" data-directory)" \
        "set etcd_data_dir in the inventory, or pass the site's variables with --extra-vars"
    fi
    [ "$RESTORES" = yes ] || contains "$BROKEN_ETCD" "$host" || continue
    need_space "$host" data "$room"
    if has "$host" not-mounted; then
      # guard: not-mounted
      problem not-mounted "$host: $(values not-mounted "$host") is in /etc/fstab, but is not mounted" "mount it; the member's data may still be there"
    fi
    if has "$host" wal-directory; then
      # guard: wal-directory
      problem wal-directory "$host: etcd has a separate WAL directory, $(fact "$host" wal-directory), which this recovery does not move" \
        "stop etcd there, move that directory to member/wal in the data directory, and remove the setting from /etc/etcd.env or etcd.yaml, and from etcd_extra_vars"
    fi
  done
  if [ "$(df -Pk "$DIRECTORY" | awk 'NR == 2 { print $4 }')" -lt "${database:-0}" ]; then
    # guard: controller-space
    problem controller-space "$DIRECTORY has no space for a snapshot of $((database / 1024)) MiB" "free some space on this machine"
  fi
}

assess check_access "every etcd and control-plane host is reachable"
assess check_machines "they have their addresses, and the programs that the preparation runs"
assess check_storage "the data directories are mounted and writable, and have enough space"
