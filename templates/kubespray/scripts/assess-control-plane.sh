# shellcheck shell=sh
# The last part of the assessment: the control-plane hosts, and where the cluster's keys come from. "(backup)" stands for the archive.

surviving=$(without "$CONTROL_PLANE_HOSTS" "$BROKEN_CONTROL_PLANE")
lost="$BROKEN_CONTROL_PLANE $REPLACED_CONTROL_PLANE"
lost_addresses="$lost $(values address "$lost") $(values api-address "$lost")"

# Without a load balancer, the cluster's endpoint is the address that its first master had. The inventory may no longer have it.
if [ -n "$BROKEN_CONTROL_PLANE" ] && [ -z "$(having has-balancer "$surviving")$(having endpoint-works "$surviving")" ]; then
  known="$lost_addresses $(values address "$surviving") $(values own-address "$surviving") $(values declared-endpoint "$surviving")"
  for address in $(values endpoint "$surviving" | tr ' ' '\n' | sed -n "s#^https://\([0-9.]*\):$API_PORT\$#\1#p; s#^https://\[\(.*\)\]:$API_PORT\$#\1#p"); do
    contains "$known 127.0.0.1 ::1" "$address" && continue
    echo "not checked: the endpoint $address is on no surviving master, so it counts as a lost master's former address; if it is a load balancer, set loadbalancer_apiserver (after kubespray v2.32: kube_apiserver_endpoint)"
    lost_addresses="$lost_addresses $address"
  done
fi

is_lost_endpoint() {
  for address in $lost_addresses; do
    case $1 in "https://$(host_and_port "$address" "")"*) return 0 ;; esac
  done
  return 1
}

check_control_plane() {
  # Without quorum no API server works, and an interrupted run may have just restarted one. Only the installation counts then.
  fault="installation-fault"
  if [ "$PROGRESS" = new ] && [ -n "$(having serves "$ETCD_HOSTS")" ]; then fault="control-plane-fault"; fi
  for host in $(having inspected "$lost"); do
    if [ "$PROGRESS" = new ] && ! has "$host" "$fault"; then
      # guard: control-plane-not-broken
      problem control-plane-not-broken "$host is listed as broken, but its control plane is intact" \
        "correct --broken-control-plane; to rebuild $host anyway, stop its kubelet first"
    fi
  done
  for host in $surviving; do
    if has "$host" "$fault"; then
      # guard: control-plane-down
      problem control-plane-down "$host is not listed as broken, but $(fact "$host" "$fault")" \
        "repair it, or generate the recovery with $host in --broken-control-plane"
    elif [ "$PROGRESS" = new ] && [ "$RESTORES" = yes ] && has "$host" missing-api-file; then
      # guard: api-file-missing
      problem api-file-missing "the API server on $host could not start after the restore without $(values missing-api-file "$host")" \
        "copy these files from a backup or another host that has them, or stop the kubelet on $host and generate the recovery with $host in --broken-control-plane"
    elif has "$host" endpoint && ! has "$host" control-plane-fault && ! has "$host" endpoint-works && ! is_lost_endpoint "$(fact "$host" endpoint)"; then
      # guard: endpoint-down
      problem endpoint-down "the API server on $host works, but the cluster's endpoint $(fact "$host" endpoint) does not" \
        "make the load balancer send requests to $host"
    fi
  done
}

# find_keys SET WITNESSES CANDIDATES: sets $source to the first candidate with the keys of the CA that the intact hosts trust.
find_keys() {
  source=
  trusted=$(values "$1-ca" "$2")
  trusted=${trusted:-$(fact '(backup)' "$1-ca")}
  trusted=${trusted:-$(values "$1-ca" "$3")}
  if [ "$(count "$trusted")" -gt 1 ]; then
    # guard: ca-differs
    problem ca-differs "the hosts trust different $1 CAs: $(for host in $(having "$1-ca" "$2 $3"); do echo "$host=$(fact "$host" "$1-ca")"; done | words)" \
      "move the wrong CA aside, and list its hosts as broken"
    return
  fi
  for host in $(having "$1-keys" "$3"); do
    if [ -z "$source" ] && [ "$(fact "$host" "$1-ca")" = "$trusted" ]; then source=$host; fi
  done
  if [ -z "$source" ]; then
    # guard: ca-missing
    problem ca-missing "no host or backup has all keys of this cluster's $1 CA, so kubespray would create a new CA" \
      "pass a backup of this cluster with --files-from or --pki-backup"
  elif has "$source" "$1-ca-expired"; then
    # guard: ca-expired
    problem ca-expired "the $1 CA on $source has expired" "renew the CA certificate with the same key"
  fi
  decide "$1" "$source"
}

check_encryption() {
  names=$(fact "$source" encryption-key-names)
  if [ -z "$(having encryption-enabled "$CONTROL_PLANE_HOSTS")" ]; then
    if [ -n "$(having encrypts "$surviving")" ] || { [ -z "$surviving" ] && [ -n "$names" ]; }; then
      # guard: encryption-disabled
      problem encryption-disabled "the cluster encrypts Secrets, but kube_encrypt_secret_data is not set" \
        "set it in the inventory, or pass the site's variables with --extra-vars"
    fi
  elif [ -z "$names" ] && [ -z "$(having encryption-token "$CONTROL_PLANE_HOSTS")" ]; then
    # guard: encryption-key-missing
    problem encryption-key-missing "$source has no secrets_encryption.yaml, so kubespray would create a key that reads no Secret" \
      "restore that file, or put the site's credentials directory next to the inventory"
  elif [ -n "$names" ] && [ "$names" != key ]; then
    # guard: encryption-keys-rotated
    problem encryption-keys-rotated "secrets_encryption.yaml on $source has the keys '$names', and kubespray would replace them with one named 'key'" \
      "copy it to another name on every control-plane host, set encryption-provider-config to that copy, and turn off kube_encrypt_secret_data"
  fi
}

# Kubernetes publishes its CA in every namespace, with this description.
check_snapshot_origin() {
  if ! grep -aqF 'Contains a CA bundle that can be used to verify' "$SNAPSHOT"; then
    echo "not checked: whether the snapshot belongs to this cluster, because it has no readable CA certificate"
  elif ! grep -aqF -- "$(fact "$source" ca-line)" "$SNAPSHOT"; then
    # guard: snapshot-foreign
    problem snapshot-foreign "$SNAPSHOT belongs to a cluster with another CA certificate than $source" "use a snapshot of this cluster"
  fi
}

check_keys() {
  find_keys etcd "$(without "$ETCD_HOSTS" "$BROKEN_ETCD") $surviving" "$ETCD_HOSTS (backup)"
  find_keys kubernetes "$surviving $WORKERS $(without "$ETCD_HOSTS" "$BROKEN_ETCD $CONTROL_PLANE_HOSTS")" "$surviving (backup) $BROKEN_CONTROL_PLANE"
  [ -n "$source" ] || return 0
  check_encryption
  if [ -f "$SNAPSHOT" ]; then check_snapshot_origin; fi
}

assess check_control_plane "the control-plane hosts are in the state that the plan expects"
assess check_keys "the CAs, the service account key and any encryption key are available"
decide lost "$lost_addresses"
endpoint=$(fact "${CONTROL_PLANE_HOSTS%% *}" api-address)
decide endpoint "${endpoint:-$(fact "${CONTROL_PLANE_HOSTS%% *}" address | tail -n 1)}"
conclude
