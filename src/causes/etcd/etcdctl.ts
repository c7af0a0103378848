// Builds etcdctl commands that an operator can paste on a node.

import { quoteWord } from "../../core/quote";
import { isEtcdPod } from "../../nodes/etcd/pod";
import { valueIn } from "../../nodes/observation";
import type { NodeFacts } from "../node-facts";
import { etcdServerOf, isBoshJob } from "./member";

/** The BOSH job's wrapper sets the certificates itself. */
const boshEtcdctl = "LOCAL=true ETCDCTL_API=3 /var/vcap/jobs/etcd/bin/etcdctl";

/** Returns one shell line that defines the function `e` as etcdctl for this node's member, and calls it once for each request. */
export function etcdctlLine(node: NodeFacts, requests: readonly string[]): string {
  const user = node.etcdClient?.user;
  // Without a password after the name, etcdctl asks for it. A runtime's `exec` has no terminal for that.
  return user === undefined
    ? callsOf(etcdctlOn(node, execInContainer(node)), requests)
    : callsOf(`${etcdctlOn(node, enterMounts(node))} --user=${quoteWord(user)}`, requests);
}

function callsOf(etcdctl: string, requests: readonly string[]): string {
  return [`e() { ${etcdctl} "$@"; }`, ...requests.map((request) => `e ${request}`)].join("; ");
}

/** Like `etcdctlLine`, as etcd's root user with the password in $PASSWORD. The password is in no program's arguments. */
export function etcdctlLineAsRoot(node: NodeFacts, requests: readonly string[]): string {
  return `(export ETCDCTL_USER=root:"$PASSWORD"; ${callsOf(etcdctlOn(node, enterMounts(node)), requests)})`;
}

function etcdctlOn(node: NodeFacts, podPrefix: string): string {
  const server = etcdServerOf(node);
  if (isBoshJob(node)) return boshEtcdctl;
  const isPod = node.pods.some(({ pod }) => isEtcdPod(pod));
  // A pod's flags name the files inside its container.
  const client = isPod ? undefined : node.etcdClient;
  const values =
    client === undefined
      ? {
          endpoints: server?.flag("advertise-client-urls")?.split(",")[0],
          cacert: server?.flag("trusted-ca-file"),
          cert: server?.flag("cert-file"),
          key: server?.flag("key-file"),
        }
      : { endpoints: client.endpoint, cacert: client.ca, cert: client.certificate, key: client.key };
  const flags = Object.entries(values).flatMap(([name, value]) => (value ? [`--${name}=${quoteWord(value)}`] : []));
  return [isPod ? podPrefix : "ETCDCTL_API=3", ...(client?.command ?? ["etcdctl"]).map(quoteWord), ...flags].join(" ");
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
