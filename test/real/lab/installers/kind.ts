// A node of kind, started with a proxy in its environment. Its pods stay in the lab's own cgroup root.

import {
  containerdConfig,
  containerdFromArchive,
  containerdUnit,
  extraArgs,
  type Installer,
  kubeadmDropIn,
  lines,
  proxyVariables,
  unit,
} from "./shape";

const units = "/etc/systemd/system";
const endpoint = "kind-control-plane";
const baseSpec = "/etc/containerd/cri-base.json";
const hook = "/kind/bin/mount-product-files.sh";

export const kind: Installer = {
  name: "kind",
  shape(place) {
    const proxies = proxyVariables(place, endpoint);
    const quoted = Object.entries(proxies).map(([name, value]) => `"${name}=${value}"`);
    return {
      files: {
        [`${units}/kubelet.service`]: unit(
          "kubelet",
          ["ExecStart=/usr/bin/kubelet", "RestartSec=1s", "Slice=kubelet.slice", "KillMode=process"],
          ["ConditionPathExists=/var/lib/kubelet/config.yaml"],
        ),
        [`${units}/kubelet.slice`]: lines("[Unit]", "Before=slices.target", "[Slice]", "MemoryAccounting=true"),
        [`${units}/kubelet.service.d/10-kubeadm.conf`]: kubeadmDropIn(
          "/usr/bin/kubelet",
          "EnvironmentFile=-/etc/default/kubelet",
        ),
        [`${units}/kubelet.service.d/11-kind.conf`]: lines(
          "[Service]",
          'ExecStartPre=/bin/sh -euc "if test -f /sys/fs/cgroup/cgroup.controllers; then /kind/bin/create-kubelet-cgroup-v2.sh; fi"',
          'ExecStartPre=/bin/sh -euc "if test -d /sys/fs/cgroup/systemd; then mkdir -p /sys/fs/cgroup/systemd/kubelet; fi"',
        ),
        "/kind/bin/create-kubelet-cgroup-v2.sh": lines("#!/bin/bash", "mkdir -p /sys/fs/cgroup/kubelet"),
        [hook]: lines("#!/bin/bash", "cat >/dev/null"),
        "/etc/default/kubelet": "KUBELET_EXTRA_ARGS=--runtime-cgroups=/system.slice/containerd.service",
        [`${units}/containerd.service`]: containerdUnit("/usr/local/bin"),
        "/etc/systemd/system.conf.d/proxy-default-environment.conf": lines(
          "[Manager]",
          `DefaultEnvironment=${quoted.join(" ")}`,
        ),
        "/etc/containerd/config.toml": containerdConfig({
          top: lines(
            '[proxy_plugins."fuse-overlayfs"]',
            '  type = "snapshot"',
            '  address = "/run/containerd-fuse-overlayfs.sock"',
          ),
          plugin: "  tolerate_missing_hugepages_controller = true",
          runc: `  base_runtime_spec = "${baseSpec}"`,
        }),
        "/etc/crictl.yaml": lines("runtime-endpoint: unix:///run/containerd/containerd.sock"),
      },
      prepare: [
        `ctr oci spec | jq '.hooks.createContainer = [{path: "${hook}"}] | del(.process.rlimits)' >${baseSpec}`,
        ...containerdFromArchive,
        "mv /usr/bin/crictl /usr/local/bin",
        // Docker mounts its own file there.
        `{ cat /etc/hosts; echo ${place.address} ${endpoint}; } >/run/docker-hosts`,
        "mount --bind /run/docker-hosts /etc/hosts",
      ],
      environment: proxies,
      kubeadmConfig: "/kind/kubeadm.conf",
      kubeletFlags: { "node-ip": place.address, "node-labels": "", "provider-id": `kind://docker/kind/${place.name}` },
      cluster: {
        clusterName: "kind",
        controlPlaneEndpoint: `${endpoint}:6443`,
        apiServer: { certSANs: ["localhost", "127.0.0.1"], extraArgs: extraArgs({ "runtime-config": "" }) },
        controllerManager: { extraArgs: extraArgs({ "enable-hostpath-provisioner": "true" }) },
      },
    };
  },
};
