# shellcheck shell=sh
# Checks that this host's control plane works for clients.

works() {
  fault=$(control_plane_fault)
  [ -z "$fault" ]
}

fault=$(installation_fault)
# guard: verify-installation
[ -z "$fault" ] || fail "$fault"
# guard: verify-components
retry works || fail "$fault"
# guard: verify-endpoint
retry admin_kubectl get --raw /readyz >/dev/null || fail "the endpoint in admin.conf does not work"
# guard: verify-secrets
retry local_kubectl get secrets --all-namespaces >/dev/null || fail "the API server cannot read the Secrets: check its encryption key"
