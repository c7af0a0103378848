# shellcheck shell=sh
# Gives the Nodes that have joined again the labels and taints in SAVED, the lines that delete-nodes.sh has written.
for node in $REBUILT; do
  printf '%s\n' "$SAVED" | grep -qF "$node label " ||
    echo "not checked: no earlier Node of $node could be read; add the labels and taints that the inventory does not set"
done
while read -r node kind text; do
  case $kind:$text in
    taint:node.kubernetes.io/unschedulable=*) echo "not checked: $node was cordoned before the outage, and is not any more" ;;
    # These describe the state of the lost machine.
    taint:node.kubernetes.io/* | taint:node.cloudprovider.kubernetes.io/* | taint:node.cilium.io/* | taint:*ClusterAutoscaler=*) ;;
    taint:*)
      # guard: node-not-tainted
      retry local_kubectl taint node "$node" "$text" --overwrite >&2 || fail "could not give $node the taint $text"
      ;;
    label:*)
      # guard: node-labels-unreadable
      labels=$(retry local_kubectl get node "$node" --show-labels --no-headers) || fail "could not read the Node $node"
      # What the kubelet or the inventory has set wins.
      case ,${labels##* } in *",${text%%=*}="*) continue ;; esac
      # guard: node-not-labelled
      retry local_kubectl label node "$node" "$text" >&2 || fail "could not give $node the label $text"
      ;;
  esac
done <<END
$SAVED
END
