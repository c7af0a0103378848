// Builds etcdctl commands that an operator can paste on a node.

import { quoteWord } from "../../core/quote";
import { isEtcdPod } from "../../nodes/etcd-pod";
import { valueIn } from "../../nodes/observation";
import type { NodeFacts } from "../node-facts";
import { etcdServerOf, isBoshJob, memberOf } from "./member";

/** The BOSH job's wrapper sets the certificates itself. */
const boshEtcdctl = "LOCAL=true ETCDCTL_API=3 /var/vcap/jobs/etcd/bin/etcdctl";

/** Returns one shell line that defines the function `e` as etcdctl for this node's member, and calls it once for each request. */
export function etcdctlLine(node: NodeFacts, requests: readonly string[], enterPod = execInContainer): string {
  return [`e() { ${etcdctlOn(node, enterPod(node))} "$@"; }`, ...requests.map((request) => `e ${request}`)].join("; ");
}

/** Like `etcdctlLine`, as etcd's root user with the password in $PASSWORD. The password is in no program's arguments. */
export function etcdctlLineAsRoot(node: NodeFacts, requests: readonly string[]): string {
  return `(export ETCDCTL_USER=root:"$PASSWORD"; ${etcdctlLine(node, requests, enterMounts)})`;
}

function etcdctlOn(node: NodeFacts, podPrefix: string): string {
  const server = etcdServerOf(node);
  if (isBoshJob(node)) return boshEtcdctl;
  const isPod = node.pods.some(({ pod }) => isEtcdPod(pod));
  const client = memberOf(node)?.certificates.find(({ role, state }) => role === "client" && state === "readable");
  // A pod's flags name the files inside its container. kubespray stores NAME.pem next to NAME-key.pem.
  const ownClient = !isPod && client?.path.endsWith(".pem") === true ? client.path : undefined;
  const values = {
    endpoints: server?.flag("advertise-client-urls")?.split(",")[0],
    cacert: server?.flag("trusted-ca-file"),
    cert: ownClient ?? server?.flag("cert-file"),
    key: ownClient?.replace(/\.pem$/, "-key.pem") ?? server?.flag("key-file"),
  };
  const flags = Object.entries(values).flatMap(([name, value]) => (value ? [`--${name}=${quoteWord(value)}`] : []));
  return [isPod ? `${podPrefix} etcdctl` : "ETCDCTL_API=3 etcdctl", ...flags].join(" ");
}

/** kubeadm installs no etcdctl on the node, and kubectl needs a working API server. etcd's image includes etcdctl. */
function execInContainer(node: NodeFacts): string {
  if (valueIn(node.seen.containers)?.source === "crictl" || !node.usesContainerd)
    return `crictl exec "$(crictl ps -q --name '^etcd$' --label io.kubernetes.pod.namespace=kube-system)"`;
  return `ctr -n k8s.io tasks exec --exec-id etcdctl-$$ "$(grep -m1 -oE '[0-9a-f]{64}' /proc/$(pidof -s etcd)/cgroup)"`;
}

/** Unlike a runtime's `exec`, nsenter keeps the environment. Any pod can run a process called etcd, so find the one with the database open. */
function enterMounts(node: NodeFacts): string {
  const server = etcdServerOf(node);
  const directory = server?.flag("data-dir") ?? "DATA_DIRECTORY";
  const database = `${server?.onHost(directory) ?? directory}/member/snap/db`;
  const descriptor = `find -L $(printf '/proc/%s/fd ' $(pidof etcd)) -maxdepth 1 -samefile ${quoteWord(database)} -print -quit`;
  return `ETCDCTL_API=3 PATH="$PATH:/usr/local/bin" nsenter -m -r -t "$(${descriptor} | cut -d/ -f3)"`;
}
