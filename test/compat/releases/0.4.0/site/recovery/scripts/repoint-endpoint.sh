# shellcheck shell=sh
# Runs on the surviving control-plane hosts. Without a load balancer, the cluster's endpoint is the first host's address. If that is one of
# LOST_ADDRESSES, this script changes it to ENDPOINT_ADDRESS. After a restore (RESTORES=yes), it also restarts the control plane.
lock_host
endpoint=$(host_and_port "$ENDPOINT_ADDRESS" "$API_PORT")

# A resumed run no longer finds the former address in admin.conf.
[ ! -f "$KEPT/lost" ] || LOST_ADDRESSES="$LOST_ADDRESSES $(cat "$KEPT/lost")"
[ -f "$KEPT/lost" ] || echo "$LOST_ADDRESSES" >"$KEPT/lost"
lost=$(for address in $LOST_ADDRESSES; do host_and_port "$address" "$API_PORT"; done | sed 's/[].[]/\\&/g' | paste -s -d '|' -)
# Also matches inside a JSON string.
pattern="(server: https://|controlPlaneEndpoint: ['\\\\\"]*)(${lost:-none:0})"

repoint() {
  sed -E "s#$pattern#\\1$endpoint#g"
}

# repoint_configmap NAMESPACE NAME
repoint_configmap() {
  object=$(local_kubectl -n "$1" get configmap "$2" --ignore-not-found -o json) || return 1
  printf '%s\n' "$object" | grep -qE "$pattern" || return 0
  printf '%s\n' "$object" >"$KEPT/$2.json"
  printf '%s\n' "$object" | repoint | local_kubectl replace -f -
}

for file in "$KUBE/admin.conf" "$KUBE/super-admin.conf" "$HOME/.kube/config" "$KUBE/kubelet.conf" "$KUBE/controller-manager.conf" \
  "$KUBE/scheduler.conf"; do
  grep -sqE "$pattern" "$file" || continue
  case $file in */kubelet.conf | */controller-manager.conf | */scheduler.conf) touch "$KEPT/must-restart" ;; esac
  cp -p "$file" "$(unused_path "$KEPT/${file##*/}")"
  cp -p "$file" "$file.partial"
  repoint <"$file" >"$file.partial"
  mv "$file.partial" "$file"
done

# The API server's caches hold data from before the restore.
if [ "$RESTORES" = yes ] && { [ ! -e "$KEPT/restarted" ] || ! api_is_ready; }; then
  touch "$KEPT/must-restart"
  kill_components kube-apiserver
fi
if [ -e "$KEPT/must-restart" ]; then
  kill_components kube-controller-manager kube-scheduler
  # This also ends the kubelet's back-off of up to five minutes.
  systemctl restart kubelet.service
  mv "$KEPT/must-restart" "$KEPT/restarted"
fi
# guard: api-server-down
retry api_is_ready || fail "the API server is not ready, so no host can join: run quorate doctor --inventory"

for configmap in kube-public/cluster-info kube-system/kubeadm-config kube-system/kube-proxy; do
  # guard: endpoint-not-changed
  retry repoint_configmap "${configmap%/*}" "${configmap#*/}" || fail "could not change the endpoint in the ConfigMap $configmap"
done
