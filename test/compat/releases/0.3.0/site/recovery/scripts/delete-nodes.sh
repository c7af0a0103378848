# shellcheck shell=sh
# Deletes the Node objects in NODES, because `kubeadm join` refuses a name whose Node is still Ready. It uses etcd directly, since there
# may be no API server until kubeadm has run.
for node in $NODES; do
  # guard: node-not-deleted
  retry local_etcdctl del "/registry/minions/$node" || fail "could not delete the Node $node"
done
