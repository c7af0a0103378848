# shellcheck shell=sh
# The second part of the assessment: does etcd's state match the plan, and which members must be stopped, removed or restored?

PROGRESS=new
for marker in started prepared; do
  [ ! -e "$DIRECTORY/$marker" ] || PROGRESS=$marker
done
regenerate="generate a new recovery with quorate inventory --observe"
[ "$PROGRESS" = new ] || regenerate="$regenerate --earlier $DIRECTORY_WORD"
everywhere="$ETCD_HOSTS $REPLACED_ETCD"
to_stop=
to_remove=
restore_from=

named_but_healthy() {
  # guard: etcd-not-broken
  problem etcd-not-broken "$1 is listed as broken, but its etcd member is part of a quorum" \
    "correct --broken-etcd, or $regenerate; to discard that member anyway, stop its etcd first"
}

# host_of_member NAME PEER_URLS HOSTS: finds a member's host by its address, or else by the member's name.
host_of_member() {
  for candidate in $3; do
    for address in $(values address "$candidate"); do
      case $2 in *"//$address:"* | *"//[$address]:"*) echo "$candidate" && return ;; esac
    done
  done
  for candidate in $3; do
    if contains "$MEMBER_NAMES" "$candidate=$1"; then echo "$candidate" && return; fi
  done
}

report_down_survivor() {
  state="does not serve (the unit is $(fact "$1" etcd-unit))"
  if has "$1" member-id && ! has "$1" has-leader; then
    state="runs without quorum"
    advice="leave it running, because it may have the newest data; bring the other members back, or $regenerate"
  elif ! has "$1" has-data; then
    state="has no data"
    advice="do not start it; mount its data directory, or $regenerate"
  elif [ "$(fact "$1" etcd-unit)" = inactive ]; then
    advice="start etcd on $1, or $regenerate"
  else
    advice="find the cause with quorate doctor --inventory, or $regenerate"
  fi
  # guard: survivor-down
  problem survivor-down "$1 is not listed as broken, but its etcd member $state" "$advice"
}

check_survivors() {
  for host in $(having inspected "$1"); do
    if has "$host" alarm; then
      # guard: etcd-alarm
      problem etcd-alarm "etcd on $host reports the alarm $(fact "$host" alarm)" "resolve it first; quorate doctor --inventory shows how"
    elif ! has "$host" serves; then
      report_down_survivor "$host"
    fi
  done
  if [ "$(count "$(values cluster-id "$1")")" -gt 1 ]; then
    # guard: etcd-forked
    problem etcd-forked "the survivors belong to different clusters: $(values cluster-id "$1")" "run quorate doctor --inventory"
  fi
}

# check_joining SURVIVORS: the other hosts join these hosts' cluster.
check_joining() {
  check_survivors "$1"
  staying=$1
  reported=
  for host in $(without "$everywhere" "$1"); do
    if ! has "$host" serves; then
      to_stop="$to_stop $host"
    elif [ "$PROGRESS" != new ] && contains "$ETCD_HOSTS" "$host" && [ "$(fact "$host" cluster-id)" = "$(fact "$FIRST_ETCD" cluster-id)" ]; then
      staying="$staying $host"
    else
      named_but_healthy "$host"
      reported="$reported $host"
    fi
  done
  accounted_for=$(values member-id "$staying $reported")
  while read -r id health name peer_urls; do
    if [ -z "$id" ] || contains "$accounted_for" "$id"; then continue; fi
    host=$(host_of_member "$name" "$peer_urls" "$everywhere")
    if contains "$1" "$host" && ! has "$host" serves; then continue; fi
    if ! contains "$to_stop" "$host"; then
      # guard: unknown-member
      problem unknown-member "the etcd member $id ($name, $peer_urls) belongs to no host in [etcd]" \
        "add its host to the inventory, or run: etcdctl member remove $id"
    elif [ "$health" = serves ]; then
      named_but_healthy "$host"
    else
      to_remove="$to_remove $id"
    fi
  done <<END
$(fact "$FIRST_ETCD" member)
END
}

check_quorum_is_lost() {
  serving=$(having has-leader "$everywhere")
  serving=${serving:-$(values serving-address "$everywhere")}
  if [ -n "$serving" ]; then
    # guard: quorum-not-lost
    problem quorum-not-lost "etcd has a leader on $serving, and a restore would discard its data" "$regenerate"
    return
  fi
  stopped=
  for host in $(without "$(having has-data "$everywhere")" "$(having member-id "$everywhere")"); do
    case $(fact "$host" etcd-unit) in
      inactive) stopped="$stopped $host" ;;
      active)
        # guard: etcd-state-unknown
        problem etcd-state-unknown "etcd runs on $host, but etcdctl gets no answer, so it may still serve" \
          "check etcdctl and its certificates there; if the member is broken, stop it"
        ;;
      # A member that waits for quorum and a member that keeps crashing are both "activating".
      *) contains "$BROKEN_ETCD $REPLACED_ETCD" "$host" || stopped="$stopped $host" ;;
    esac
  done
  # From then on, the recovery itself stops the members.
  if has "$FIRST_ETCD" staged || has "$FIRST_ETCD" restored; then return; fi
  intact=$(count "$stopped $(having member-id "$everywhere")")
  if [ $((2 * intact)) -gt "$(count "$ETCD_HOSTS")" ]; then
    # guard: quorum-can-return
    problem quorum-can-return "a majority of the members still has data, so etcd may need no restore${stopped:+ (stopped:$stopped)}" \
      "start the stopped members and check the network between them; move the data of a damaged member aside"
  fi
}

check_source_survivor() {
  if ! has "$FIRST_ETCD" member-id; then
    # guard: source-down
    problem source-down "etcd on $FIRST_ETCD does not answer, so no snapshot can be saved there" \
      "choose another survivor, or make a snapshot from its data directory with quorate salvage and pass it with --snapshot"
    return
  fi
  for host in $(having has-data "$everywhere"); do
    if ! has "$host" raft-index; then
      echo "not checked: whether $host has newer data than $FIRST_ETCD, because its etcd does not answer; its data is moved aside"
    elif [ "$(fact "$host" cluster-id)" = "$(fact "$FIRST_ETCD" cluster-id)" ] &&
      [ "$(fact "$host" raft-index)" -gt "$(fact "$FIRST_ETCD" raft-index)" ]; then
      # guard: source-behind
      problem source-behind "$host has newer data than $FIRST_ETCD" "generate the recovery with --survivor $host"
    fi
  done
}

check_restore() {
  check_quorum_is_lost
  has "$FIRST_ETCD" inspected || return 0
  to_stop=$(without "$everywhere" "$FIRST_ETCD")
  if has "$FIRST_ETCD" staged && ! has "$FIRST_ETCD" member-id; then
    restore_from=staged
  elif has "$FIRST_ETCD" restored || [ "$PROGRESS" = prepared ]; then
    check_repeated_restore
  elif [ -n "$SNAPSHOT" ]; then
    restore_from=snapshot
    for host in $(having has-data "$everywhere"); do
      echo "not checked: whether $host has newer data than the snapshot; its data is moved aside"
    done
  else
    restore_from=member
    check_source_survivor
  fi
  if ! has "$FIRST_ETCD" etcd-tools && ! has "$FIRST_ETCD" can-install-etcd; then
    # guard: etcd-tools-missing
    problem etcd-tools-missing "$FIRST_ETCD has no etcd, and only kubespray's download role with etcd_deployment_type: host can provide it" \
      "install etcd, etcdctl and etcdutl in bin_dir on $FIRST_ETCD"
  fi
}

# The source is restored only once, because the restored cluster may have accepted writes since.
check_repeated_restore() {
  if has "$FIRST_ETCD" restored && has "$FIRST_ETCD" has-data && [ -z "$(having has-data "$to_stop")" ]; then
    if has "$FIRST_ETCD" member-id; then
      # kubespray added the second voter and was interrupted before it started that member.
      restore_from=member
    elif [ "$PROGRESS" = started ]; then
      restore_from=staged
    fi
  fi
  if [ -z "$restore_from" ]; then
    # guard: new-outage
    problem new-outage "this recovery has already restored etcd, and quorum is lost again" "start any stopped members, or $regenerate"
  fi
}

check_etcd() {
  if [ -e "$DIRECTORY/finished" ]; then
    # guard: already-finished
    problem already-finished "this recovery has already finished" "for a new outage, run quorate inventory with a new output directory"
  fi
  events=$(having events-unit "$ETCD_HOSTS")
  events=${events:-$(having events-enabled "$ETCD_HOSTS")}
  if [ -n "$events" ] && [ -n "$BROKEN_ETCD" ]; then
    # guard: etcd-events
    problem etcd-events "there is a separate etcd-events cluster on $events, which kubespray does not recover" "$EVENTS_ADVICE"
  fi
  pods=$(having etcd-pod "$ETCD_HOSTS")
  if [ "$STACKED" = no ] && [ -n "$pods" ]; then
    # guard: etcd-is-stacked
    problem etcd-is-stacked "kubeadm runs etcd on $pods, but the inventory does not say so" \
      "set etcd_deployment_type: kubeadm or pass it with --extra-vars, and $regenerate"
  elif [ "$RESTORE_FIRST" = yes ] && [ -z "$(having serves "$ETCD_HOSTS")" ]; then
    # guard: restore-first
    problem restore-first "etcd has no quorum" "run the quorate restore command in $DIRECTORY/PROOF.md, and then recover.sh again"
  elif [ "$RESTORES" = no ]; then
    check_joining "$(without "$ETCD_HOSTS" "$BROKEN_ETCD")"
  elif has "$FIRST_ETCD" restored && has "$FIRST_ETCD" serves; then
    check_joining "$FIRST_ETCD"
  else
    check_restore
  fi
}

if [ "$PROGRESS" != new ]; then
  assess check_etcd "etcd is in a state from which this recovery can continue"
elif [ "$RESTORES" = yes ]; then
  assess check_etcd "etcd has lost quorum, and $FIRST_ETCD can be restored"
else
  assess check_etcd "the etcd members listed as broken are down, and the others form a quorum"
fi
decide progress "$PROGRESS"
decide stop "$(having inspected "$to_stop")"
decide remove "${to_remove# }"
decide restore "$restore_from"
