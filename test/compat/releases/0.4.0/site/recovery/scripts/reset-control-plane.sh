# shellcheck shell=sh
# Moves aside what is left of a broken control plane, because kubespray skips kubeadm on a host where kubeadm has already run.
# With KEEPS_KEYS=yes, the CAs stay for `kubeadm init`.
lock_host

read_node() {
  node=$(local_kubectl get node "$NODE_NAME" --show-labels --ignore-not-found)
}

# kubeadm labels the Node near the end of its work.
has_joined() {
  # guard: node-unreadable
  retry read_node || fail "could not read the Node $NODE_NAME"
  printf '%s\n' "$node" | grep -qE 'node-role.kubernetes.io/(control-plane|master)='
}

if [ -z "$(control_plane_fault)" ]; then
  if [ "$PROGRESS" != new ] && has_joined; then exit 0; fi
  # guard: reset-working-control-plane
  [ -e "$KEPT/reset" ] || fail "refusing to reset the control plane: it works; run recover.sh again to keep it"
fi
touch "$KEPT/reset"
stop_unit kubelet
move_aside "$KUBELET/config.yaml" "$KUBELET/pki"
for component in $COMPONENTS; do
  move_aside "$MANIFESTS/$component.yaml"
  kill_components "$component"
done
for name in admin super-admin kubelet bootstrap-kubelet controller-manager scheduler; do
  move_aside "$KUBE/$name.conf"
done
if [ "$STACKED" = yes ]; then move_aside "$KUBE_CERTS/etcd"; fi
for name in apiserver apiserver-kubelet-client apiserver-etcd-client front-proxy-client; do
  move_aside "$KUBE_CERTS/$name.crt" "$KUBE_CERTS/$name.key"
done
if [ "$KEEPS_KEYS" = no ]; then
  for name in $(key_files kubernetes); do move_aside "$KUBE_CERTS/$name"; done
fi
