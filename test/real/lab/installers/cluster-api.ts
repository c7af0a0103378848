// A machine from image-builder's Cluster API image with automatic resource sizing, set up by cloud-init as the vSphere provider does.

import {
  canary,
  containerdConfig,
  containerdFromArchive,
  containerdUnit,
  cri,
  extraArgs,
  type Installer,
  kubeadmDropIn,
  kubeVipPod,
  kubeVipStandIn,
  lines,
  proxyVariables,
  unit,
} from "./shape";

const units = "/usr/lib/systemd/system";
const sizing = "/usr/libexec/kubernetes/kubelet-resource-sizing.sh";
const dropIns = "/var/lib/kubelet/kubelet.conf.d";
const external = { "cloud-provider": "external" };

export const clusterApi: Installer = {
  name: "Cluster API",
  shape: (place) => ({
    files: {
      [`${units}/kubelet.service`]: unit("kubelet", ["ExecStart=/usr/bin/kubelet", "RestartSec=10"]),
      [`${units}/kubelet.service.d/10-kubeadm.conf`]: kubeadmDropIn(
        "/usr/bin/kubelet",
        `Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml --config-dir ${dropIns}"`,
        "EnvironmentFile=-/etc/sysconfig/kubelet",
        "EnvironmentFile=-/etc/default/kubelet",
      ),
      [`${units}/kubelet.service.d/11-resource-sizing.conf`]: lines(
        "[Service]",
        "EnvironmentFile=-/run/kubelet/extra-args.env",
        `ExecStartPre=${sizing}`,
      ),
      // Replaces a drop-in at every start of the kubelet.
      [sizing]: lines(
        "#!/bin/bash",
        `target="${dropIns}/kubelet-resource-sizing.conf"`,
        `mkdir -p ${dropIns}`,
        "draft=$(mktemp)",
        `jq -n --arg cpu "$(($(nproc) * 10))m" '{apiVersion: "kubelet.config.k8s.io/v1beta1", kind: "KubeletConfiguration", systemReserved: {cpu: $cpu}}' >"$draft"`,
        'mv "$draft" "$target"',
      ),
      "/etc/default/kubelet": lines("KUBELET_EXTRA_ARGS=--pod-infra-container-image=registry.k8s.io/pause:3.10"),
      "/etc/systemd/system/containerd.service": containerdUnit("/usr/local/bin"),
      "/etc/systemd/system/containerd.service.d/max-tasks.conf": lines("[Service]", "TasksMax=infinity"),
      "/etc/systemd/system/containerd.service.d/memory-pressure.conf": lines("[Service]", "OOMScoreAdjust=-999"),
      "/etc/systemd/system/containerd.service.d/http-proxy.conf": lines(
        "[Service]",
        ...Object.entries(proxyVariables(place)).map(([name, value]) => `Environment="${name}=${value}"`),
      ),
      "/etc/containerd/config.toml": containerdConfig({
        top: 'imports = ["/etc/containerd/conf.d/*.toml"]',
        rest: lines(`[${cri}.registry]`, '  config_path = "/etc/containerd/certs.d"'),
      }),
      "/etc/containerd/certs.d/docker.io/hosts.toml": lines(
        '[host."https://127.0.0.1:5000"]',
        '  capabilities = ["pull", "resolve"]',
        '  [host."https://127.0.0.1:5000".header]',
        `    authorization = "Basic ${canary}bWlycm9y"`,
      ),
      "/etc/crictl.yaml": lines("runtime-endpoint: unix:///var/run/containerd/containerd.sock"),
      "/etc/cloud/cloud.cfg": lines("preserve_hostname: false", "cloud_init_modules: [write-files, update_etc_hosts]"),
      "/var/lib/cloud/instance/user-data.txt": lines(
        "#cloud-config",
        "runcmd:",
        "- kubeadm init --config /run/kubeadm/kubeadm.yaml",
      ),
      "/etc/kube-vip.hosts": lines("127.0.0.1 localhost kubernetes"),
      "/etc/kubernetes/manifests/kube-vip.yaml": kubeVipPod(
        { address: place.virtualAddress, vip_arp: "true", vip_leaderelection: "true", vip_leasename: "plndr-cp-lock" },
        { "/etc/kubernetes/admin.conf": "/etc/kubernetes/admin.conf", "/etc/kube-vip.hosts": "/etc/hosts" },
      ),
    },
    prepare: [
      ...containerdFromArchive,
      // The provider's template writes the whole file, with the node's name on the loopback address.
      `printf '%s\\n' '::1 ipv6-localhost localhost6' '127.0.0.1 ${place.name} localhost localhost.localdomain' >/etc/hosts`,
    ],
    beforeInit: [kubeVipStandIn],
    kubeadmConfig: "/run/kubeadm/kubeadm.yaml",
    // The node's address would otherwise come from the cloud's controller.
    kubeletFlags: { ...external, "node-ip": place.address },
    cluster: {
      clusterName: "workload",
      controlPlaneEndpoint: `${place.virtualAddress}:6443`,
      controllerManager: { extraArgs: extraArgs(external) },
    },
  }),
};
