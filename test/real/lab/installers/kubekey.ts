// KubeKey with its default etcd, a unit on the control-plane node; kube-vip in BGP mode, a private registry and an audit webhook.

import { stringify } from "yaml";
import {
  auditPolicy,
  canary,
  containerdConfig,
  containerdFromArchive,
  containerdUnit,
  extraArgs,
  type Installer,
  kubeadmDropIn,
  kubeVipPod,
  kubeVipStandIn,
  lines,
  registryLogin,
  unit,
  volume,
} from "./shape";

const units = "/etc/systemd/system";
const ssl = "/etc/ssl/etcd/ssl";
const pki = "/etc/kubernetes/pki/etcd";
const endpoint = "lb.kubesphere.local";
const everywhere = { "bind-address": "0.0.0.0" };

/** The CA's key stays on the machine that runs the installer. */
function etcdCertificates(name: string, address: string): readonly string[] {
  const issue = (file: string) =>
    `openssl req -newkey rsa:2048 -nodes -keyout ${file}.key -out ${file}.crt -x509 -days 3650 -subj /CN=etcd -CA ${ssl}/ca.crt -CAkey /tmp/ca.key` +
    ` -addext subjectAltName=DNS:localhost,DNS:${name},IP:127.0.0.1,IP:${address} -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth`;
  return [
    `mkdir -p ${ssl} ${pki}`,
    `openssl req -newkey rsa:2048 -nodes -keyout /tmp/ca.key -out ${ssl}/ca.crt -x509 -days 3650 -subj /CN=kubekey`,
    issue(`${ssl}/server`),
    issue(`${pki}/client`),
    `cp ${ssl}/ca.crt ${pki}`,
    "rm /tmp/ca.key",
  ];
}

export const kubeKey: Installer = {
  name: "KubeKey",
  shape: ({ name, address, virtualAddress, subnet }) => ({
    files: {
      [`${units}/kubelet.service`]: unit("kubelet", [
        "CPUAccounting=true",
        "ExecStart=/usr/local/bin/kubelet",
        "RestartSec=10",
      ]),
      [`${units}/kubelet.service.d/10-kubeadm.conf`]: kubeadmDropIn(
        "/usr/local/bin/kubelet",
        "EnvironmentFile=-/etc/default/kubelet",
        `Environment="KUBELET_EXTRA_ARGS=--node-ip=${address} --hostname-override=${name}"`,
      ),
      [`${units}/containerd.service`]: containerdUnit("/usr/local/bin"),
      [`${units}/etcd.service`]: unit("etcd", [
        "User=root",
        "Type=notify",
        "EnvironmentFile=/etc/etcd.env",
        "ExecStart=/usr/local/bin/etcd",
        "NotifyAccess=all",
      ]),
      "/etc/etcd.env": lines(
        "ETCD_DATA_DIR=/var/lib/etcd",
        `ETCD_NAME=${name}`,
        "ETCD_INITIAL_CLUSTER_STATE=new",
        "ETCD_INITIAL_CLUSTER_TOKEN=k8s_etcd",
        `ETCD_INITIAL_CLUSTER=${name}=https://${address}:2380`,
        `ETCD_ADVERTISE_CLIENT_URLS=https://${address}:2379`,
        `ETCD_INITIAL_ADVERTISE_PEER_URLS=https://${address}:2380`,
        `ETCD_LISTEN_CLIENT_URLS=https://localhost:2379,https://${address}:2379`,
        `ETCD_LISTEN_PEER_URLS=https://${address}:2380`,
        "ETCD_PROXY=off",
        "ETCD_ENABLE_V2=true",
        ...["ETCD", "ETCD_PEER"].flatMap((prefix) => [
          `${prefix}_TRUSTED_CA_FILE=${ssl}/ca.crt`,
          `${prefix}_CERT_FILE=${ssl}/server.crt`,
          `${prefix}_KEY_FILE=${ssl}/server.key`,
          `${prefix}_CLIENT_CERT_AUTH=true`,
        ]),
        "ETCDCTL_ENDPOINTS=https://localhost:2379",
        `ETCDCTL_CACERT=${ssl}/ca.crt`,
        `ETCDCTL_CERT=${ssl}/server.crt`,
        `ETCDCTL_KEY=${ssl}/server.key`,
      ),
      "/etc/containerd/config.toml": containerdConfig({ rest: registryLogin("dockerhub.kubekey.local") }),
      "/etc/crictl.yaml": lines("runtime-endpoint: unix:///run/containerd/containerd.sock"),
      "/etc/kubernetes/audit/policy.yaml": auditPolicy,
      "/etc/kubernetes/audit/webhook.yaml": stringify({
        apiVersion: "v1",
        kind: "Config",
        clusters: [
          {
            name: "audit",
            cluster: { server: "https://127.0.0.1:1/audit/webhook/event", "insecure-skip-tls-verify": true },
          },
        ],
        contexts: [{ name: "audit", context: { cluster: "audit", user: "" } }],
        "current-context": "audit",
        users: [],
      }),
      "/etc/kubernetes/manifests/kube-vip.yaml": kubeVipPod(
        {
          address: virtualAddress,
          bgp_enable: "true",
          bgp_routerid: `${address}\n`,
          bgp_as: "65000",
          bgp_peeraddress: "",
          bgp_peerpass: `${canary}-bgp`,
          bgp_peers: `${address}:65000::false,${subnet}.201:65000:${canary}-peer:false\n`,
        },
        { "/etc/kubernetes/admin.conf": "/etc/kubernetes/admin.conf" },
        { hostAliases: [{ hostnames: ["kubernetes"], ip: "127.0.0.1" }] },
      ),
    },
    prepare: [
      ...containerdFromArchive,
      "mv /usr/bin/kubelet /usr/bin/kubeadm /usr/bin/kubectl /opt/lab-tools/etcd /opt/lab-tools/etcdctl /usr/local/bin",
      `printf '%s\\n' '# kubekey hosts BEGIN' '${address} ${name} ${name}.cluster.local' '${virtualAddress} ${endpoint}' '# kubekey hosts END' >>/etc/hosts`,
      ...etcdCertificates(name, address),
    ],
    beforeInit: [kubeVipStandIn, "systemctl enable --now etcd"],
    kubeadmConfig: "/etc/kubernetes/kubeadm-config.yaml",
    kubelet: { maxPods: 110, podPidsLimit: 10_000, rotateCertificates: true },
    cluster: {
      clusterName: "cluster.local",
      controlPlaneEndpoint: `${endpoint}:6443`,
      etcd: {
        external: {
          endpoints: [`https://${address}:2379`],
          caFile: `${pki}/ca.crt`,
          certFile: `${pki}/client.crt`,
          keyFile: `${pki}/client.key`,
        },
      },
      apiServer: {
        certSANs: ["localhost", "127.0.0.1", "::1", `${name}.cluster.local`],
        extraArgs: extraArgs({
          ...everywhere,
          "audit-log-format": "json",
          "audit-policy-file": "/etc/kubernetes/audit/policy.yaml",
          "audit-webhook-config-file": "/etc/kubernetes/audit/webhook.yaml",
        }),
        extraVolumes: [volume("k8s-audit", "/etc/kubernetes/audit", "DirectoryOrCreate", false)],
      },
      controllerManager: {
        extraArgs: extraArgs({ ...everywhere, "node-cidr-mask-size-ipv4": "24" }),
        extraVolumes: [volume("host-time", "/etc/localtime", "")],
      },
      scheduler: { extraArgs: extraArgs(everywhere) },
    },
  }),
};
