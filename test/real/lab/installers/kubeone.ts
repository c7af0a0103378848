// KubeOne on Flatcar, behind a proxy, with a registry login, an audit log, an admission configuration and encryption at rest.

import { stringify } from "yaml";
import {
  auditPolicy,
  canary,
  containerdConfig,
  cri,
  extraArgs,
  type Installer,
  kubeadmDropIn,
  lines,
  proxyVariables,
  registryLogin,
  unit,
  volume,
} from "./shape";

const units = "/etc/systemd/system";
const encryption = "/etc/kubernetes/encryption-providers";
const proxyDropIn = lines("[Service]", "EnvironmentFile=/etc/environment");
const ciphers = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";

const key = { name: "kubeone-k7x2q9", secret: `${canary}${"A".repeat(37)}=` };

export const kubeOne: Installer = {
  name: "KubeOne",
  shape(place) {
    const proxies = Object.entries(proxyVariables(place)).flatMap(([name, value]) => [
      [name, value],
      [name.toLowerCase(), value],
    ]);
    const assignments = proxies.map(([name, value]) => `${name}="${value}"`);
    return {
      files: {
        [`${units}/kubelet.service`]: unit("kubelet", ["ExecStart=/opt/bin/kubelet", "RestartSec=10"]),
        [`${units}/kubelet.service.d/10-kubeadm.conf`]: kubeadmDropIn(
          "/opt/bin/kubelet",
          "EnvironmentFile=-/etc/default/kubelet",
        ),
        [`${units}/kubelet.service.d/http-proxy.conf`]: proxyDropIn,
        [`${units}/containerd.service.d/http-proxy.conf`]: proxyDropIn,
        [`${units}/containerd.service.d/10-kubeone.conf`]: lines(
          "[Service]",
          "Environment=CONTAINERD_CONFIG=/etc/containerd/config.toml",
          "ExecStart=",
          `ExecStart=/usr/bin/env PATH=\${TORCX_BINDIR}:\${PATH} containerd --config \${CONTAINERD_CONFIG}`,
        ),
        "/etc/kubeone/proxy-env": lines(...assignments),
        "/etc/environment": lines(...assignments.map((line) => `${line}#kubeone`)),
        "/etc/containerd/config.toml": containerdConfig({
          top: lines("[metrics]", '  address = "127.0.0.1:1338"'),
          rest: lines(
            `[${cri}.registry]`,
            '  config_path = "/etc/containerd/certs.d"',
            registryLogin("127.0.0.1:5000"),
          ),
        }),
        "/etc/containerd/certs.d/docker.io/hosts.toml": lines(
          '[host."https://127.0.0.1:5000"]',
          'capabilities = ["pull"]',
        ),
        "/etc/crictl.yaml": lines("runtime-endpoint: unix:///run/containerd/containerd.sock"),
        "/etc/kubernetes/audit/policy.yaml": auditPolicy,
        "/etc/kubernetes/admission/admission-config.yaml": stringify({
          apiVersion: "apiserver.config.k8s.io/v1",
          kind: "AdmissionConfiguration",
          plugins: [{ name: "PodNodeSelector", path: "podnodeselector.yaml" }],
        }),
        "/etc/kubernetes/admission/podnodeselector.yaml": stringify({
          podNodeSelectorPluginConfig: { clusterDefaultNodeSelector: "" },
        }),
        [`${encryption}/encryption-providers.yaml`]: stringify({
          apiVersion: "apiserver.config.k8s.io/v1",
          kind: "EncryptionConfiguration",
          resources: [{ resources: ["secrets"], providers: [{ aescbc: { keys: [key] } }, { identity: {} }] }],
        }),
      },
      prepare: [
        "mkdir -p /opt/bin",
        "mv /usr/bin/kubelet /usr/bin/kubeadm /opt/bin",
        `chmod 600 /etc/containerd/config.toml /etc/containerd/certs.d/*/hosts.toml ${encryption}/*`,
      ],
      // The kubelet's serving certificate is signed by the cluster.
      afterInit: [
        // kubeadm restarts the kubelet at its end, so there may be several requests.
        `until kubectl get --raw /api/v1/nodes/${place.name}/proxy/healthz; do`,
        "  kubectl get csr -o name | xargs -r kubectl certificate approve",
        "  sleep 1",
        "done",
      ],
      environment: { ...Object.fromEntries(proxies), PATH: "/opt/bin:/usr/sbin:/usr/bin" },
      kubeadmConfig: "/root/kubeone/cfg/control_plane_0.yaml",
      kubeletFlags: { "node-ip": place.address, "volume-plugin-dir": "/var/lib/kubelet/volumeplugins" },
      kubelet: { serverTLSBootstrap: true, rotateCertificates: true, readOnlyPort: 0, containerLogMaxSize: "100Mi" },
      cluster: {
        controlPlaneEndpoint: `${place.virtualAddress}:6443`,
        apiServer: {
          extraArgs: extraArgs({
            "endpoint-reconciler-type": "lease",
            "kubelet-certificate-authority": "/etc/kubernetes/pki/ca.crt",
            profiling: "false",
            "request-timeout": "1m",
            "tls-cipher-suites": ciphers,
            "enable-admission-plugins": "NodeRestriction,PodNodeSelector",
            "admission-control-config-file": "/etc/kubernetes/admission/admission-config.yaml",
            "audit-policy-file": "/etc/kubernetes/audit/policy.yaml",
            "audit-log-path": "/var/log/kubernetes/audit.log",
            "encryption-provider-config": `${encryption}/encryption-providers.yaml`,
          }),
          extraVolumes: [
            volume("audit-conf", "/etc/kubernetes/audit", "DirectoryOrCreate"),
            volume("log", "/var/log/kubernetes", "DirectoryOrCreate", false),
            volume("admission-conf", "/etc/kubernetes/admission", "DirectoryOrCreate"),
            volume("encryption-providers-conf", encryption, "DirectoryOrCreate"),
          ],
        },
        controllerManager: {
          extraArgs: extraArgs({ "flex-volume-plugin-dir": "/var/lib/kubelet/volumeplugins", profiling: "false" }),
        },
        etcd: {
          local: {
            extraArgs: extraArgs({
              "experimental-compact-hash-check-enabled": "true",
              "experimental-corrupt-check-time": "240m",
              "cipher-suites": ciphers,
            }),
          },
        },
      },
    };
  },
};
