// What an outage has changed in a node's files and services. This proves an outage that another one hides from doctor.

import type { LabHost } from "../host";

const listState = `
for path in /etc/kubernetes /etc/containerd /etc/systemd/system/kubelet.service.d /var/lib/kubelet/config.yaml \\
  /var/lib/kubelet/kubeadm-flags.env /var/lib/kubelet/pki; do grep -rIH '' $path; done
stat -c '%n %A' /usr/bin/kubelet /var/lib/kubelet/device-plugins
for unit in kubelet containerd haproxy; do
  echo "$unit $(systemctl is-enabled $unit)"
  case $(systemctl is-active $unit) in inactive | failed) echo "$unit stopped" ;; esac
done`;

/** Returns each line of the node's settings and certificates, some modes, and the states of its units. */
export async function stateOf(host: LabHost): Promise<ReadonlySet<string>> {
  return new Set((await host.run(listState)).split("\n"));
}

/** Makes a change. Returns a check that it had an effect, and that a later state still has all of it. */
export async function trace(host: LabHost, change: () => Promise<unknown>) {
  const before = await stateOf(host);
  await change();
  const after = await stateOf(host);
  const changed = [...before, ...after].filter((line) => before.has(line) !== after.has(line));
  return (state: ReadonlySet<string>) =>
    changed.length > 0 && changed.every((line) => state.has(line) === after.has(line));
}
