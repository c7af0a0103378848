// The commands that next steps print. They work on a control-plane node as they are.

import { quoteWord } from "../../core/quote";

export const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";

/** kubeadm 1.29 and later write these credentials. They bypass RBAC and request limits. */
export const superAdminKubectl = "kubectl --kubeconfig /etc/kubernetes/super-admin.conf";

/** The kubelet starts a static pod's container again when it stops. */
export function restartCommand(component: string): string {
  if (component === "kubelet") return "systemctl restart kubelet";
  return `crictl ps -q --name ${quoteWord(`^${component}$`)} --label io.kubernetes.pod.namespace=kube-system | xargs crictl stop`;
}
