# shellcheck shell=sh
# Deletes stale Node objects, because `kubeadm join` refuses a name whose Node is still Ready. It uses etcd directly, since there may be
# no API server until kubeadm has run. NODES has words of the form NAME=SUCCESSOR. Labels and taints are saved for label-nodes.sh.
lock_host

# Reads a stored Node as decimal bytes, and prints lines of "SUCCESSOR label|taint TEXT".
# Source: the field numbers of runtime.Unknown, ObjectMeta, NodeSpec and Taint in Kubernetes' generated.proto files.
labels_and_taints() {
  awk -v node="$1" '
    function number(  value, scale, byte) {
      scale = 1
      do { byte = bytes[at++]; value += byte % 128 * scale; scale *= 128 } while (byte >= 128)
      return value
    }
    function walk(path, end,  tag, size, stop, inner) {
      while (at < end) {
        tag = number(); size = number()
        if (tag % 8 != 2) continue
        stop = at + size; inner = path "." int(tag / 8)
        if (path in kinds) while (at < stop) field[int(tag / 8)] = field[int(tag / 8)] sprintf("%c", bytes[at++])
        if (inner in kinds) {
          split("", field); walk(inner, stop)
          print node, kinds[inner], field[1] "=" field[2] (field[3] == "" ? "" : ":" field[3])
        } else if (inner ~ /^\.2(\.[12])?$/) walk(inner, stop)
        at = stop
      }
    }
    { for (i = 1; i <= NF; i++) bytes[total++] = $i + 0 }
    END {
      kinds[".2.1.11"] = "label"; kinds[".2.2.5"] = "taint"; at = 4
      # The value starts with "k8s" and a zero unless it is encrypted. etcdctl adds a newline.
      if (bytes[3] == 0) walk("", total - 1)
    }'
}

delete_node() {
  local_etcdctl get "/registry/minions/$1" --print-value-only >"$KEPT/node.partial" || return 1
  # A resumed recovery keeps what the Node had before the first run.
  if [ -s "$KEPT/node.partial" ] && [ ! -e "$KEPT/node-$1.txt" ]; then
    od -An -v -tu1 "$KEPT/node.partial" | labels_and_taints "$2" >"$KEPT/labels.partial"
    mv "$KEPT/labels.partial" "$KEPT/node-$1.txt"
  fi
  rm "$KEPT/node.partial"
  local_etcdctl del "/registry/minions/$1"
}

for node in $NODES; do
  # guard: node-not-deleted
  retry delete_node "${node%=*}" "${node#*=}" || fail "could not delete the Node ${node%=*}"
done
