// sealos with its own registry and image shim. Its lvscare pod runs only on workers, so the endpoint's name leads to the node itself.

import {
  auditPolicy,
  canary,
  containerdConfig,
  containerdUnit,
  cri,
  extraArgs,
  type Installer,
  kubeadmDropIn,
  lines,
  registryLogin,
  unit,
  volume,
} from "./shape";

const units = "/etc/systemd/system";
const registry = "sealos.hub:5000";
const endpoint = "apiserver.cluster.local";
const runtimeSocket = "/run/containerd/containerd.sock";
const shimSocket = "/var/run/image-cri-shim.sock";
const localTime = volume("localtime", "/etc/localtime", "File");
const common = { "bind-address": "0.0.0.0", "feature-gates": "" };

export const sealos: Installer = {
  name: "sealos",
  shape: ({ address }) => ({
    files: {
      [`${units}/kubelet.service`]: unit("kubelet", [
        "ExecStart=/usr/bin/kubelet",
        "ExecStartPre=-/usr/bin/kubelet-pre-start.sh",
        "ExecStopPost=-/usr/bin/kubelet-post-stop.sh",
        "RestartSec=10",
      ]),
      [`${units}/kubelet.service.d/10-kubeadm.conf`]: kubeadmDropIn(
        "/usr/bin/kubelet",
        'Environment="KUBELET_EXTRA_ARGS= \\',
        "     \\",
        `    --runtime-request-timeout=15m --container-runtime-endpoint=unix://${runtimeSocket} --image-service-endpoint=unix://${shimSocket}"`,
      ),
      // The original also turns swap off and loads kernel settings, which a lab host shares with this machine.
      "/usr/bin/kubelet-pre-start.sh": lines(
        "#!/bin/bash",
        "for module in ip_vs br_netfilter nf_conntrack; do modprobe -- $module; done",
        "if grep -qs SELINUX=enforcing /etc/selinux/config; then sed -i s/=enforcing/=disabled/ /etc/selinux/config; fi",
      ),
      "/usr/bin/kubelet-post-stop.sh": lines("#!/bin/bash", "date"),
      [`${units}/containerd.service`]: containerdUnit("/usr/bin"),
      [`${units}/image-cri-shim.service`]: unit("image-cri-shim", [
        "ExecStart=/usr/bin/image-cri-shim -f /etc/image-cri-shim.yaml",
      ]),
      // A stand-in, which passes every request on unchanged.
      "/usr/bin/image-cri-shim": lines(
        "#!/bin/sh",
        `exec socat UNIX-LISTEN:${shimSocket},fork,unlink-early UNIX-CONNECT:${runtimeSocket}`,
      ),
      "/etc/image-cri-shim.yaml": lines(
        `shim: ${shimSocket}`,
        `cri: ${runtimeSocket}`,
        `address: http://${registry}`,
        `auth: admin:${canary}-shim`,
      ),
      "/etc/containerd/config.toml": containerdConfig({
        top: lines(
          'root = "/var/lib/containerd"',
          "[grpc]",
          `  address = "${runtimeSocket}"`,
          "[debug]",
          '  address = "/run/containerd/containerd-debug.sock"',
          '  level = "warn"',
        ),
        pause: `${registry}/pause:3.10`,
        rest: lines(
          `[${cri}.containerd.runtimes.crun]`,
          '  runtime_type = "io.containerd.runc.v2"',
          `[${cri}.containerd.runtimes.crun.options]`,
          '  BinaryName = "/usr/bin/crun"',
          `[${cri}.registry]`,
          '  config_path = "/etc/containerd/certs.d"',
          registryLogin(registry),
        ),
      }),
      [`/etc/containerd/certs.d/${registry}/hosts.toml`]: lines(
        `server = "http://${registry}"`,
        `[host."http://${registry}"]`,
        "  skip_verify = true",
      ),
      "/etc/crictl.yaml": lines(`image-endpoint: unix://${shimSocket}`, `runtime-endpoint: unix://${runtimeSocket}`),
      "/etc/kubernetes/audit-policy.yml": auditPolicy,
    },
    prepare: [
      "rm /lib/systemd/system/containerd.service",
      `printf '%s\\n' '${address} sealos.hub' '${address} ${endpoint}' >>/etc/hosts`,
    ],
    beforeInit: [
      `ctr -n k8s.io images tag registry.k8s.io/pause:3.10 ${registry}/pause:3.10`,
      "systemctl enable --now image-cri-shim",
    ],
    kubeadmConfig: "/root/.sealos/default/etc/kubeadm-init.yaml",
    kubeletFlags: { "node-ip": address },
    cluster: {
      controlPlaneEndpoint: `${endpoint}:6443`,
      certificateValidityPeriod: "876000h",
      caCertificateValidityPeriod: "876000h",
      apiServer: {
        certSANs: ["127.0.0.1", "10.103.97.2", "localhost"],
        extraArgs: extraArgs({
          "audit-log-format": "json",
          "audit-log-path": "/var/log/kubernetes/audit.log",
          "audit-policy-file": "/etc/kubernetes/audit-policy.yml",
          "enable-aggregator-routing": "true",
          "feature-gates": "",
        }),
        extraVolumes: [
          volume("audit", "/etc/kubernetes", "DirectoryOrCreate", false),
          volume("audit-log", "/var/log/kubernetes", "DirectoryOrCreate", false),
          localTime,
        ],
      },
      controllerManager: {
        extraArgs: extraArgs({ ...common, "cluster-signing-duration": "876000h" }),
        extraVolumes: [localTime],
      },
      scheduler: { extraArgs: extraArgs(common), extraVolumes: [localTime] },
      etcd: { local: { extraArgs: extraArgs({ "listen-metrics-urls": "http://0.0.0.0:2381" }) } },
    },
  }),
};
