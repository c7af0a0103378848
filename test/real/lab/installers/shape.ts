// How an installer leaves a control-plane node, and the parts that several installers share. The shapes are written from the installers'
// public sources. No installer runs: the lab's own programs are moved into place, and the real kubeadm gets the installer's settings.

import { stringify } from "yaml";
import { isCgroupV2 } from "../cgroups";

/** Every credential of a shape contains this word. */
export const canary = "canary";

export interface Place {
  readonly name: string;
  readonly address: string;
  /** A free address in the lab's subnet. The node has it too, in place of a load balancer or of kube-vip's work. */
  readonly virtualAddress: string;
  readonly subnet: string;
}

type Flags = Readonly<Record<string, string>>;

export interface Shape {
  /** Path -> text. A text that starts with `#!` is made executable. */
  readonly files: Readonly<Record<string, string>>;
  /** Shell commands, which run after the files are written and before the services start. */
  readonly prepare?: readonly string[];
  /** Shell commands, which run once containerd is up. */
  readonly beforeInit?: readonly string[];
  readonly afterInit?: readonly string[];
  /** The environment of kubeadm. It copies the proxy variables into the manifests. */
  readonly environment?: Flags;
  readonly kubeadmConfig: string;
  readonly kubeletFlags?: Flags;
  readonly cluster: object;
  readonly kubelet?: object;
}

export interface Installer {
  readonly name: string;
  shape(place: Place): Shape;
}

export function extraArgs(flags: Flags): readonly object[] {
  return Object.entries(flags).map(([name, value]) => ({ name, value }));
}

export function volume(name: string, path: string, pathType: string, readOnly = true): object {
  return { name, hostPath: path, mountPath: path, pathType, readOnly };
}

export function lines(...all: readonly string[]): string {
  return `${all.join("\n")}\n`;
}

/** Nothing listens on the proxy's port, and the lab's own addresses bypass it. */
export function proxyVariables({ name, subnet }: Place, ...hosts: readonly string[]) {
  const url = `http://ops:${canary}-proxy@127.0.0.1:3128`;
  const direct = ["localhost", "127.0.0.1", `${subnet}.0/24`, "10.96.0.0/12", name, ...hosts, ".svc"];
  return { HTTP_PROXY: url, HTTPS_PROXY: url, NO_PROXY: direct.join(",") };
}

export const cri = 'plugins."io.containerd.grpc.v1.cri"';

/** containerd's configuration, with the settings that a lab host needs. Each part is TOML. */
export function containerdConfig({
  top = "",
  pause = "registry.k8s.io/pause:3.10",
  plugin = "",
  runc = "",
  rest = "",
}) {
  const unusable = ["aufs", "btrfs", "devmapper", "zfs"].map((name) => `io.containerd.snapshotter.v1.${name}`);
  return lines(
    "version = 2",
    `disabled_plugins = ${JSON.stringify(["io.containerd.internal.v1.opt", ...unusable])}`,
    top,
    `[${cri}]`,
    `  sandbox_image = "${pause}"`,
    "  disable_apparmor = true",
    "  restrict_oom_score_adj = true",
    plugin,
    `[${cri}.cni]`,
    '  bin_dir = "/usr/lib/cni"',
    `[${cri}.containerd.runtimes.runc]`,
    '  runtime_type = "io.containerd.runc.v2"',
    runc,
    `[${cri}.containerd.runtimes.runc.options]`,
    `  SystemdCgroup = ${isCgroupV2}`,
    rest,
  );
}

export function registryLogin(registry: string): string {
  return lines(
    `[${cri}.registry.configs."${registry}".auth]`,
    '  username = "admin"',
    `  password = "${canary}-registry"`,
  );
}

export function unit(description: string, service: readonly string[], conditions: readonly string[] = []): string {
  const install = ["[Install]", "WantedBy=multi-user.target"];
  return lines(
    "[Unit]",
    `Description=${description}`,
    ...conditions,
    "[Service]",
    ...service,
    "Restart=always",
    ...install,
  );
}

export function containerdUnit(directory: string): string {
  const start = ["ExecStartPre=-/sbin/modprobe overlay", `ExecStart=${directory}/containerd`];
  const limits = ["LimitNPROC=infinity", "LimitCORE=infinity", "TasksMax=infinity"];
  return unit("containerd", [...start, "Type=notify", "Delegate=yes", "KillMode=process", ...limits]);
}

/** Replaces Debian's containerd with the files of a release archive, which no package owns. */
export const containerdFromArchive = [
  "mv /usr/bin/containerd /usr/bin/containerd-shim-runc-v2 /usr/bin/ctr /usr/local/bin",
  'mv "$(command -v runc)" /usr/local/sbin',
  "rm /lib/systemd/system/containerd.service",
];

export function kubeadmDropIn(program: string, ...more: readonly string[]): string {
  return lines(
    "[Service]",
    'Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf"',
    'Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml"',
    "EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env",
    ...more,
    "ExecStart=",
    `ExecStart=${program} $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS`,
  );
}

export const auditPolicy = stringify({
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  omitStages: ["RequestReceived"],
  rules: [
    { level: "None", users: ["system:kube-proxy"], verbs: ["watch"] },
    { level: "Metadata", resources: [{ group: "", resources: ["secrets", "serviceaccounts/token"] }] },
    { level: "None" },
  ],
});

const kubeVipImage = "ghcr.io/kube-vip/kube-vip:v0.8.9";

/** kube-vip is not available. A program that only waits gets its name. */
export const kubeVipStandIn = `ctr -n k8s.io images tag registry.local/app:1 ${kubeVipImage}`;

/** `mounts` maps a file on the host to its path in the container. */
export function kubeVipPod(env: Flags, mounts: Flags, more: object = {}): string {
  const files = Object.entries(mounts).map(([path, mountPath], index) => ({ name: `file-${index}`, path, mountPath }));
  const container = {
    name: "kube-vip",
    image: kubeVipImage,
    imagePullPolicy: "IfNotPresent",
    args: ["manager"],
    env: extraArgs({ cp_enable: "true", port: "6443", vip_interface: "eth0", prometheus_server: ":2112", ...env }),
    resources: {},
    securityContext: { capabilities: { add: ["NET_ADMIN", "NET_RAW"] } },
    volumeMounts: files.map(({ name, mountPath }) => ({ name, mountPath })),
  };
  const volumes = files.map(({ name, path }) => ({ name, hostPath: { path } }));
  const spec = { containers: [container], hostNetwork: true, volumes, ...more };
  const metadata = { name: "kube-vip", namespace: "kube-system" };
  return `---\n${stringify({ apiVersion: "v1", kind: "Pod", metadata, spec, status: {} })}`;
}
