// Removes the cluster from the node of a kubeadm lab, and sets it up again in an installer's shape.

import { dirname } from "node:path";
import { stringify } from "yaml";
import { quoteWord } from "../../../../src/core/quote";
import { isCgroupV2 } from "../cgroups";
import type { LabHost } from "../host";
import { labTools } from "../kubeadm-lab";
import { type KubeadmLab, waitUntil } from "../lab";
import { extraArgs, type Installer, type Shape } from "./shape";

const apiVersion = "kubeadm.k8s.io/v1beta4";

function kubeadmDocuments({ version }: KubeadmLab, { name, address }: LabHost, shape: Shape): readonly object[] {
  const nodeRegistration = {
    name,
    imagePullPolicy: "IfNotPresent",
    kubeletExtraArgs: extraArgs(shape.kubeletFlags ?? {}),
  };
  const kubelet = {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    cgroupDriver: isCgroupV2 ? "systemd" : "cgroupfs",
    failSwapOn: false,
    enforceNodeAllocatable: [],
    imageGCHighThresholdPercent: 100,
    evictionHard: { "nodefs.available": "0%" },
  };
  return [
    { apiVersion, kind: "InitConfiguration", localAPIEndpoint: { advertiseAddress: address }, nodeRegistration },
    {
      apiVersion,
      kind: "ClusterConfiguration",
      kubernetesVersion: version,
      networking: { podSubnet: "10.244.0.0/16" },
      ...shape.cluster,
    },
    { ...kubelet, ...shape.kubelet },
  ];
}

export async function reshape(lab: KubeadmLab, host: LabHost, installer: Installer): Promise<void> {
  const virtualAddress = `${lab.subnet}.200`;
  const shape = installer.shape({ name: host.name, address: host.address, virtualAddress, subnet: lab.subnet });
  const documents = kubeadmDocuments(lab, host, shape).map((document) => stringify(document));
  const files = Object.entries({ ...shape.files, [shape.kubeadmConfig]: documents.join("---\n") });
  const variables = Object.entries(shape.environment ?? {}).map(([name, value]) => quoteWord(`${name}=${value}`));
  const script = [
    "set -e",
    "until pgrep -x etcd; do sleep 1; done",
    `cp "/proc/$(pgrep -x etcd)/exe" ${labTools}/etcd`,
    "systemctl stop kubelet",
    "until crictl --timeout 60s rmp --all --force; do sleep 1; done",
    "systemctl disable --now kubelet containerd",
    "rm -rf /etc/kubernetes /etc/kubernetes-kubeadm.yaml /var/lib/etcd/* /var/lib/kubelet/* /etc/systemd/system/kubelet.service*",
    `ip address add ${virtualAddress}/32 dev eth0`,
    ...files.flatMap(([path, text]) => [
      `mkdir -p ${dirname(path)}`,
      `printf %s ${quoteWord(text)} >${path}`,
      ...(text.startsWith("#!") ? [`chmod 755 ${path}`] : []),
    ]),
    ...(shape.prepare ?? []),
    "hash -r",
    "systemctl daemon-reload",
    "systemctl enable kubelet containerd",
    "systemctl start containerd",
    ...(shape.beforeInit ?? []),
    `env ${variables.join(" ")} kubeadm init --config ${shape.kubeadmConfig} --skip-phases=addon,preflight,show-join-command`,
    "export KUBECONFIG=/etc/kubernetes/admin.conf",
    ...(shape.afterInit ?? []),
  ];
  await host.run("cat >/tmp/reshape.sh && bash /tmp/reshape.sh", { input: script.join("\n"), timeoutMs: 200_000 });
  await waitForPods(lab, host);
}

/** Waits until the node and the pod of every manifest are ready. */
async function waitForPods(lab: KubeadmLab, host: LabHost): Promise<void> {
  const manifests = (await host.run("ls /etc/kubernetes/manifests")).split("\n");
  const objects = [`node/${host.name}`, ...manifests.map((file) => `pod/${file.replace(".yaml", "")}-${host.name}`)];
  const areReady = () => lab.kubectl(`wait -n kube-system --for condition=Ready --timeout 5s ${objects.join(" ")}`);
  await waitUntil("the pods are ready", areReady, { deadlineMs: 120_000, everyMs: 2000 });
}
