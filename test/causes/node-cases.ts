// The minimal evidence for the causes in the host, the runtime and the kubelet, and in the files that a manifest names.

import { container, nowSeconds, pod, seen, service } from "../builders";
import {
  type CauseCases,
  down,
  exitedContainer,
  healthy,
  kubeletLogs,
  mountedPod,
  type NodeEvidence,
  sandboxError,
  servers,
  steady,
  unit,
} from "./builders";

const kubeletExits = (error: string): NodeEvidence => ({
  change: down("kubelet"),
  clues: unit("kubelet", `E1227 10:00:00.000000 7 run.go:72] "command failed" err=${JSON.stringify(error)}`),
});
const apiServerWith = (...args: readonly string[]) => [mountedPod("kube-apiserver", args), ...servers.slice(1)];
const cgroupV1 =
  "failed to validate kubelet configuration, error: kubelet is configured to not run on a host using cgroup v1. cgroup v1 support is unsupported and will be removed in a future release, path: &TypeMeta{Kind:,APIVersion:,}";

export const nodeCases: CauseCases = {
  "api-disabled": {
    pods: apiServerWith("--runtime-config=batch/v1alpha1=false,scheduling.k8s.io/v1=false"),
    containers: [
      exitedContainer(
        "kube-apiserver",
        "failed to list *v1.PriorityClass: the server could not find the requested resource (get priorityclasses.scheduling.k8s.io)",
      ),
    ],
    mentions: /priorityclasses/,
  },
  "controllers-disabled": {
    pods: [
      servers[0],
      mountedPod("kube-controller-manager", ["--controllers=*,-replicaset-controller,tokencleaner"]),
      servers[2],
    ],
    mentions: /turns off replicaset, so/,
  },
  "loopback-down": { clues: { network: { ...healthy.network, isLoopbackDown: true } } },
  "unit-setup-fails": {
    change: down("kubelet"),
    clues: unit("kubelet", "kubelet.service: Failed to load environment files: No such file or directory"),
    mentions: /EnvironmentFile/,
  },
  "path-unusable": {
    ...kubeletExits("failed to run Kubelet: mkdir /var/lib/kubelet/pods: not a directory"),
    mentions: /\/var\/lib\/kubelet\/pods has the wrong type/,
  },
  "setting-rejected": {
    ...kubeletExits("failed to run Kubelet: unsupported eviction signal disk.free"),
    mentions: /evictionHard/,
  },
  "etcd-client-settings": {
    pods: [...apiServerWith("--etcd-servers=https://127.0.0.1:2379"), pod("etcd")],
    containers: [exitedContainer("kube-apiserver", "error creating storage factory: context deadline exceeded")],
    mentions: /without --etcd-cafile/,
  },
  "cgroup-v1": { ...kubeletExits(cgroupV1), mentions: /cgroup v1/ },
  "kubelet-drop-in-missing": {
    change: down("kubelet"),
    clues: {
      ...kubeletExits(cgroupV1).clues,
      kubelet: { ...healthy.kubelet, unitFlags: [] },
      files: [{ path: "/etc/kubernetes/kubelet.conf", kind: "file" }],
    },
    mentions: /--config and --kubeconfig/,
  },
  "kernel-limit": {
    change: down("kubelet"),
    clues: unit("kubelet", '"Failed to start cAdvisor" err="inotify_init: too many open files"'),
    mentions: /max_user_instances/,
  },
  "kernel-setting": {
    change: down("kubelet"),
    clues: unit(
      "kubelet",
      '"Failed to start ContainerManager" err="[invalid kernel flag: kernel/panic, expected value: 10, actual value: 0, invalid kernel flag: vm/overcommit_memory, expected value: 1, actual value: 0]"',
    ),
    mentions: /kernel\.panic=10, vm\.overcommit_memory=1/,
  },
  "unit-program-missing": {
    change: down("kubelet"),
    clues: {
      units: unit(
        "kubelet",
        "kubelet.service: Failed at step EXEC spawning /usr/bin/kubelet: Permission denied",
      ).units.map((one) => (one.name === "kubelet" ? { ...one, program: "/usr/bin/kubelet", exitStatus: 203 } : one)),
    },
    mentions: /\/usr\/bin\/kubelet.*Permission denied/,
  },
  "unit-disabled": {
    change: { services: seen([service("containerd"), service("kubelet", { state: "stopped" })]) },
    clues: {
      units: ["docker", "kubelet"].map((name) => ({ ...steady, name, state: "inactive (dead)", isDisabled: true })),
    },
    mentions: /^kubelet is stopped and not enabled/,
  },
  "runtime-data-damaged": {
    change: down("containerd"),
    clues: unit("containerd", "panic: invalid freelist page: 0, page type is unknown<00>"),
    mentions: /database is damaged: panic: invalid freelist page/,
  },
  "runtime-program-missing": {
    ...sandboxError(
      'failed to create shim task: OCI runtime create failed: exec: "runc": executable file not found in $PATH',
    ),
    mentions: /cannot execute runc/,
  },
  "sandbox-image-missing": {
    ...sandboxError(
      'failed to get sandbox image "registry.k8s.io/pause:3.10": failed to pull image "registry.k8s.io/pause:3.10": dial tcp: i/o timeout',
    ),
    mentions: /registry\.k8s\.io\/pause:3\.10 /,
  },
  "resolv-conf-missing": {
    ...sandboxError("open /run/systemd/resolve/resolv.conf: no such file or directory"),
    mentions: /\/run\/systemd\/resolve\/resolv\.conf/,
  },
  "sandbox-fails": {
    ...sandboxError("something unexpected"),
    mentions: /unrecognised error of containerd: something unexpected/,
  },
  "hostname-changed": {
    change: { host: seen({ hostName: "New", kubeletNodeName: "cp-0", timeSeconds: nowSeconds }) },
    clues: kubeletLogs(
      String.raw`"Failed to ensure lease exists, will retry" err="leases.coordination.k8s.io \"new\" is forbidden: User \"system:node:cp-0\" cannot get resource \"leases\""`,
    ),
    mentions: /node new.*cp-0/,
  },
  "kubelet-version-skew": {
    pods: [
      {
        ...pod("kube-apiserver"),
        spec: { containers: [{ name: "kube-apiserver", image: "registry.k8s.io/kube-apiserver:v1.30.4" }] },
      },
      ...servers.slice(1),
    ],
    clues: {
      ...kubeletLogs(
        '"Error syncing pod" err="services have not yet been read at least once, cannot construct envvars"',
      ),
      kubelet: { ...healthy.kubelet, version: "v1.31.0" },
    },
    mentions: /v1\.31\.0 is too new.*v1\.30/,
  },
  "certificate-damaged": {
    ...kubeletExits("failed to construct kubelet dependencies: tls: failed to find any PEM data in certificate input"),
    mentions: /kubelet\.crt/,
  },
  "configuration-file-invalid": {
    pods: apiServerWith("--audit-policy-file=/etc/kubernetes/audit.yaml"),
    containers: [
      exitedContainer(
        "kube-apiserver",
        String.raw`"command failed" err="loading audit policy file: rules[0].level: Invalid value: \"All\": bad: from file /etc/kubernetes/audit.yaml"`,
      ),
    ],
    mentions: /audit\.yaml \(--audit-policy-file\).*rules\[0\]\.level/,
  },
  "pod-cidr-mismatch": {
    containers: [
      exitedContainer(
        "kube-controller-manager",
        '"Error starting controller" err="failed to mark cidr[10.244.0.0/24] at idx [0] as occupied for node: cp-0: cidr 10.244.0.0/24 is out the range of cluster cidr 10.10.0.0/16"',
      ),
    ],
    mentions: /10\.10\.0\.0\/16 does not contain 10\.244\.0\.0\/24/,
  },
  "probe-unauthorized": {
    pods: [
      mountedPod("kube-apiserver", ["--anonymous-auth=false"], {
        livenessProbe: { httpGet: { port: 6443, path: "/livez", scheme: "HTTPS" } },
      }),
      ...servers.slice(1),
    ],
    containers: [container("cp-0", "kube-apiserver", { ready: false })],
    mentions: /401/,
  },
  "pod-fails": {
    containers: [exitedContainer("kube-scheduler", "E1227 10:00:00.000000 1 run.go:72] something unexpected")],
    mentions: /unrecognised error: something unexpected/,
  },
};
