// Reads what a kubespray recovery would change first, so that a test can show that a refusal changed nothing.

import type { LabHost } from "../lab/lab";

export function readHostStates(hosts: readonly LabHost[]) {
  const state = "pgrep -x etcd; ls -d /var/lib/etcd*/* /var/lib/quorate; cksum /etc/etcd.env /etc/ssl/etcd/ssl/*";
  return Promise.all(hosts.filter(({ isOn }) => isOn).map((host) => host.ssh(state)));
}
