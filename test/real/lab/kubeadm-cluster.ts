// Forms the cluster of a kubeadm lab: prepares each machine, then runs `kubeadm init` and `kubeadm join`.

import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { stringify } from "yaml";
import { isCgroupV2 } from "./cgroups";
import type { LabHost } from "./host";
import { type KubernetesRelease, releases } from "./kubeadm-releases";
import {
  denyingWebhook,
  deployWorkload,
  kubeProxyConfiguration,
  type Lifelike,
  lifelikeApiServer,
  prepareLifelikeMachine,
  prepareLifelikeNode,
} from "./lifelike/setup";

/** The machines of a cluster, and how it is set up. */
export interface ClusterPlan {
  readonly release: KubernetesRelease;
  readonly hosts: readonly LabHost[];
  /** Machines that are prepared like the others, but do not join. */
  readonly spares: readonly LabHost[];
  /** Whether the cluster has a load balancer, encryption at rest and ECDSA keys. */
  readonly isProductionLike: boolean;
  /** The host of an external etcd. Default: etcd is stacked. */
  readonly etcdHost?: LabHost | undefined;
  /** Requires `isProductionLike`. The load balancer then runs in static pods, behind the virtual address. */
  readonly lifelike?: Lifelike | undefined;
}

const kubeadmConfig = "/etc/kubernetes-kubeadm.yaml";
const encryptionConfig = "/etc/kubernetes/enc/enc.yaml";
const haproxyConfig = "/etc/haproxy/haproxy.cfg";
const loadBalancerPort = 8443;
const apiVersion = "kubeadm.k8s.io/v1beta4";
const token = "abcdef.0123456789abcdef";
const certificateKey = "0f".repeat(32);
const initCommand = "init --upload-certs --skip-phases=addon/coredns,addon/kube-proxy,show-join-command";

/** Runs `kubeadm init` on the first host and `kubeadm join` on the others. */
export async function formCluster(plan: ClusterPlan): Promise<void> {
  const [first, ...others] = plan.hosts;
  if (first === undefined) throw new Error("a lab has at least one host");
  await prepareMachines(plan, first);
  if (plan.etcdHost !== undefined) await startExternalEtcd(plan, plan.etcdHost, first);
  await kubeadm(first, initCommand, initConfiguration(plan, first));
  for (const host of others) await kubeadm(host, "join", [joinConfiguration(plan, host)]);
  if (plan.lifelike !== undefined) {
    const { worker } = plan.lifelike;
    await kubeadm(worker, "join", [{ ...joinConfiguration(plan, worker), controlPlane: undefined }]);
    await deployWorkload(first, worker, kubeadmConfig);
  }
  if (plan.isProductionLike || others.length === 0) return;
  // Without a load balancer, each node's clients use its own API server, so that any node may be lost.
  for (const host of plan.hosts) {
    await host.run(`sed -i 's/.* api.lab$/${host.address} api.lab/' /etc/hosts && systemctl restart kubelet`);
  }
}

/** Repeats `kubeadm init` on the first host, after it was wiped. */
export function initAgain(host: LabHost): Promise<void> {
  return runKubeadm(host, initCommand);
}

async function prepareMachines(plan: ClusterPlan, first: LabHost): Promise<void> {
  const { hosts, spares, etcdHost, lifelike } = plan;
  // In the order of joining, so that each node's pods get the range that the controller manager assigns to it.
  const machines = [...hosts, lifelike?.worker, ...spares, etcdHost].filter((host) => host !== undefined);
  // The spares are backends too, for the day they join.
  const haproxy = haproxyConfiguration([...hosts, ...spares].map(({ name }) => name));
  const network = readFileSync(join(__dirname, "files/pod-network.json"), "utf8");
  const encryption = stringify(encryptionConfiguration());
  for (const [index, host] of machines.entries()) {
    const isSpare = plan.spares.includes(host);
    await host.writeFile("/etc/cni/net.d/10-lab.conflist", network.replace("NODE_INDEX", String(index)));
    if (isCgroupV2)
      await host.run(
        "sed -i '/SystemdCgroup/s/false/true/' /etc/containerd/config.toml && systemctl restart containerd",
      );
    const endpointHost = plan.isProductionLike || isSpare ? host : first;
    await host.run(`echo ${endpointHost.address} api.lab >> /etc/hosts`);
    if (!plan.isProductionLike) continue;
    if (hosts.includes(host)) await host.writeFile(encryptionConfig, encryption, "600");
    if (lifelike === undefined) {
      // Every machine runs its own haproxy, so that any node may be lost.
      await host.writeFile(haproxyConfig, haproxy);
      await host.run("systemctl enable --now haproxy");
      continue;
    }
    await prepareLifelikeMachine(host, machines);
    if (!hosts.includes(host)) continue;
    await host.writeFile(haproxyConfig, haproxy + denyingWebhook);
    await prepareLifelikeNode(host, host === first, lifelike.virtualAddress);
  }
}

async function kubeadm(host: LabHost, command: string, documents: readonly object[]): Promise<void> {
  await host.writeFile(kubeadmConfig, documents.map((document) => stringify(document)).join("---\n"));
  await runKubeadm(host, command);
}

async function runKubeadm(host: LabHost, command: string): Promise<void> {
  await host.run(`kubeadm ${command} --config ${kubeadmConfig} --ignore-preflight-errors=all`, { timeoutMs: 300_000 });
}

function endpointOf(plan: ClusterPlan, host: LabHost): string {
  if (plan.isProductionLike) return `${plan.lifelike?.virtualAddress ?? "api.lab"}:${loadBalancerPort}`;
  return plan.hosts.length === 1 ? `${host.address}:6443` : "api.lab:6443";
}

function nodeRegistration(plan: ClusterPlan, host: LabHost): object {
  return {
    name: host.name,
    criSocket: "unix:///run/containerd/containerd.sock",
    imagePullPolicy: "IfNotPresent",
    // With a worker, the control-plane nodes keep kubeadm's taint.
    ...(plan.lifelike === undefined && { taints: [] }),
  };
}

const productionSettings = {
  encryptionAlgorithm: "ECDSA-P256",
  apiServer: {
    extraArgs: [{ name: "encryption-provider-config", value: encryptionConfig }],
    extraVolumes: [
      {
        name: "enc",
        hostPath: dirname(encryptionConfig),
        mountPath: dirname(encryptionConfig),
        readOnly: true,
        pathType: "DirectoryOrCreate",
      },
    ],
  },
};

const kubeletConfiguration = {
  apiVersion: "kubelet.config.k8s.io/v1beta1",
  kind: "KubeletConfiguration",
  cgroupDriver: isCgroupV2 ? "systemd" : "cgroupfs",
  // The kubelet refuses cgroup v1 by default since 1.35.
  failCgroupV1: false,
  failSwapOn: false,
  enforceNodeAllocatable: [],
  // The disk that the kubelet sees is memory; it must not clean up because of other hosts.
  imageGCHighThresholdPercent: 100,
  evictionHard: {},
};

const etcdClientFiles = {
  caFile: "/etc/kubernetes/pki/etcd/ca.crt",
  certFile: "/etc/kubernetes/pki/apiserver-etcd-client.crt",
  keyFile: "/etc/kubernetes/pki/apiserver-etcd-client.key",
};

/** Runs etcd as a static pod under a standalone kubelet, as kubeadm's guide for an external etcd does. `client` gets no CA key. */
async function startExternalEtcd(plan: ClusterPlan, host: LabHost, client: LabHost): Promise<void> {
  const dropIns = "/etc/systemd/system/kubelet.service.d";
  const standalone = {
    ...kubeletConfiguration,
    authentication: { anonymous: { enabled: false }, webhook: { enabled: false } },
    authorization: { mode: "AlwaysAllow" },
    address: "127.0.0.1",
    containerRuntimeEndpoint: "unix:///var/run/containerd/containerd.sock",
    staticPodPath: "/etc/kubernetes/manifests",
  };
  await host.writeFile(`${dropIns}/kubelet.conf`, stringify(standalone));
  const unit = `[Service]\nExecStart=\nExecStart=/usr/bin/kubelet --config=${dropIns}/kubelet.conf\n`;
  await host.writeFile(`${dropIns}/20-etcd-service-manager.conf`, unit);
  const documents = initConfiguration({ ...plan, etcdHost: undefined }, host);
  await host.writeFile(kubeadmConfig, documents.map((document) => stringify(document)).join("---\n"));
  const certificates = ["etcd-ca", "etcd-server", "etcd-peer", "etcd-healthcheck-client", "apiserver-etcd-client"];
  for (const phase of [...certificates.map((name) => `certs ${name}`), "etcd local"])
    await host.run(`kubeadm init phase ${phase} --config ${kubeadmConfig}`);
  await host.run("systemctl daemon-reload && systemctl restart kubelet");
  for (const path of Object.values(etcdClientFiles)) await client.writeFile(path, await host.run(`cat ${path}`), "600");
}

function initConfiguration(plan: ClusterPlan, host: LabHost): readonly object[] {
  return [
    {
      apiVersion,
      kind: "InitConfiguration",
      bootstrapTokens: [{ token }],
      certificateKey,
      localAPIEndpoint: { advertiseAddress: host.address },
      nodeRegistration: nodeRegistration(plan, host),
    },
    {
      apiVersion,
      kind: "ClusterConfiguration",
      kubernetesVersion: `v${releases[plan.release].version}`,
      controlPlaneEndpoint: endpointOf(plan, host),
      networking: { podSubnet: "10.244.0.0/16" },
      ...(plan.isProductionLike ? productionSettings : {}),
      ...(plan.lifelike && {
        apiServer: {
          extraArgs: [...productionSettings.apiServer.extraArgs, ...lifelikeApiServer.extraArgs],
          extraVolumes: [...productionSettings.apiServer.extraVolumes, ...lifelikeApiServer.extraVolumes],
        },
      }),
      ...(plan.etcdHost && {
        etcd: { external: { endpoints: [`https://${plan.etcdHost.address}:2379`], ...etcdClientFiles } },
      }),
    },
    kubeletConfiguration,
    ...(plan.lifelike === undefined ? [] : [kubeProxyConfiguration]),
  ];
}

function joinConfiguration(plan: ClusterPlan, host: LabHost): object {
  return {
    apiVersion,
    kind: "JoinConfiguration",
    discovery: { bootstrapToken: { apiServerEndpoint: endpointOf(plan, host), token, unsafeSkipCAVerification: true } },
    controlPlane: { certificateKey, localAPIEndpoint: { advertiseAddress: host.address } },
    nodeRegistration: nodeRegistration(plan, host),
  };
}

function encryptionConfiguration(): object {
  const key = { name: "key1", secret: randomBytes(32).toString("base64") };
  return {
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources: ["secrets"], providers: [{ aescbc: { keys: [key] } }, { identity: {} }] }],
  };
}

/** Balances port 8443 over the API servers of these hosts. */
export function haproxyConfiguration(hostNames: readonly string[]): string {
  const servers = hostNames.map((name) => `  server ${name} ${name}:6443\n`).join("");
  return `global
  maxconn 1000
  log stdout format raw daemon notice

defaults
  mode tcp
  log global
  retries 3
  option redispatch 1
  timeout connect 1s
  timeout check 5s
  timeout client 1h
  timeout server 1h

frontend kube-apiserver
  bind :${loadBalancerPort}
  default_backend kube-apiserver

backend kube-apiserver
  balance roundrobin
  option httpchk GET /readyz
  http-check expect status 200
  default-server check check-ssl verify none inter 2s fastinter 500ms downinter 1s rise 1 fall 2 on-marked-down shutdown-sessions
${servers}`;
}
