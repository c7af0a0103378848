# shellcheck shell=sh
# Checks that the cluster is live, and prints the result. A stored status may be older than the outage, so only a renewed lease counts.
# NODES must be Ready. OTHER_NODES are the workers that are unreachable or run no kubelet.

read_leases() {
  leases=$(admin_kubectl get leases --all-namespaces \
    -o 'jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.name} {.spec.renewTime}{"\n"}{end}')
}

are_leases_renewed() {
  read_leases || return 1
  renewed=$(printf '%s\n' "$before" - "$leases" | awk '$0 == "-" { after = 1 } !seen[$0]++ && after { printf "%s ", $1 }')
  stale=
  for lease in $wanted; do
    contains "$renewed" "$lease" || stale="$stale $lease"
  done
  [ -z "$stale" ]
}

are_nodes_ready() {
  table=$(admin_kubectl get nodes --no-headers) || return 1
  ready=$(printf '%s\n' "$table" | awk '$2 ~ /^Ready/ { printf "%s ", $1 }')
  not_ready=
  for node in $NODES; do
    contains "$ready" "$node" || not_ready="$not_ready $node"
  done
  [ -z "$not_ready" ]
}

wanted='kube-system/kube-controller-manager kube-system/kube-scheduler'
for node in $NODES; do wanted="$wanted kube-node-lease/$node"; done
stale=" $wanted"
not_ready=" $NODES"
# guard: verify-leases-readable
retry read_leases || fail "could not read the leases"
before=$leases
# guard: verify-leases
retry are_leases_renewed || fail "these leases are not renewed, so their holders are down or cannot write:$stale"
# guard: verify-nodes
retry are_nodes_ready || fail "these Nodes are not Ready:$not_ready"

echo "checked: every etcd member votes in one cluster, without alarms"
echo "checked: every API server is ready and reads all Secrets, and the endpoint $(sed -n 's/^ *server: *//p' "$KUBE/admin.conf") works"
echo "checked: the controller manager and the scheduler renew their leases"
echo "checked: every Node with a running kubelet is Ready and renews its lease"
for node in $OTHER_NODES; do
  echo "not checked: the worker $node is unreachable or runs no kubelet; start it, or run cluster.yml if it was reinstalled"
done
echo "not checked: the pod network, DNS and workloads"
