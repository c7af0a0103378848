// One or three control-plane nodes made by the real kubeadm: containerd, kubelet, stacked etcd, API server.

import { statSync } from "node:fs";
import { join } from "node:path";
import { missingControllers } from "./cgroups";
import type { LabHost } from "./host";
import { formCluster } from "./kubeadm-cluster";
import { buildRelease, chosenRelease, type KubernetesRelease, releases } from "./kubeadm-releases";
import { buildLifelikeImages } from "./lifelike/images";
import { type Lifelike, lifelikePods } from "./lifelike/setup";
import { type LabSkipped, prepareMachine, skipped } from "./requirements";
import { outputOf } from "./run-process";
import { loadDisks, saveDisks } from "./saved-disks";
import { openSite, type Site } from "./site";
import { waitUntil } from "./wait-until";

/** A healthy kubeadm control plane. */
export interface KubeadmLab extends Site {
  readonly kind: "kubeadm";
  readonly release: KubernetesRelease;
  /** The exact Kubernetes version, such as "v1.37.2". */
  readonly version: string;
  /** Machines with containerd, its images and the kubelet, on which kubeadm never ran. They are not in `hosts`, and are off. */
  readonly spares: readonly LabHost[];
  /** The host of an external etcd. It is not in `hosts`. */
  readonly etcdHost: LabHost | undefined;
  /** Runs kubectl on a host (the first by default) with admin.conf; throws when it fails. */
  kubectl(command: string, host?: LabHost): Promise<string>;
  /** Runs etcdctl on a host against that host's own member; throws when it fails. */
  etcdctl(command: string, host: LabHost, input?: string): Promise<string>;
  /** Waits until every running host reports all running nodes and their control-plane pods as Ready. Default: `hosts`. */
  waitHealthy(hosts?: readonly LabHost[]): Promise<void>;
  /** Restores the lab's initial state. This takes about as long as starting the control plane. */
  reset(afterBoot?: SavedCluster["afterBoot"]): Promise<void>;
}

/** A control plane as in production: behind a virtual address, and with a worker that runs a workload. */
export interface LifelikeLab extends KubeadmLab, Lifelike {}

interface KubeadmOptions {
  readonly nodes: 1 | 3;
  readonly spares?: number;
  /** Runs etcd on one more host, `etcd-0`. Default: etcd is stacked. */
  readonly externalEtcd?: true;
  /** Default: QUORATE_TEST_KUBERNETES, or else "1.37". */
  readonly release?: KubernetesRelease;
  /** Boots these saved disks instead of setting up a cluster. */
  readonly from?: SavedCluster;
}

export interface SavedCluster {
  readonly directory: string;
  /** The subnet that the disks' addresses are in. Default: the lab's usual one. */
  readonly subnet?: string;
  /** Runs for each control-plane node while its pods start. */
  afterBoot?(host: LabHost): Promise<void> | undefined;
}

/** The directory of the etcd tools, for tests only. The kubeadm packages have none, so Quorate must work without them. */
export const labTools = "/opt/lab-tools";
const etcdPki = "/etc/kubernetes/pki/etcd";
const etcdClient =
  `ETCDCTL_API=3 ${labTools}/etcdctl --endpoints=https://127.0.0.1:2379 --cacert=${etcdPki}/ca.crt` +
  ` --cert=${etcdPki}/healthcheck-client.crt --key=${etcdPki}/healthcheck-client.key`;
/** Away from the other labs, so that the addresses of a saved cluster are usually free. */
const kubeadmSlot = 30;
/** kubeadm deletes the certificates that it uploads for joining nodes after two hours. */
const savedClusterLifetimeMs = 60 * 60_000;
const staticPods = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"] as const;

/**
 * The first host's name is `cp-0`. Image `registry.local/app:1` is there for deployments. Three nodes of the current release also have
 * haproxy behind the endpoint `api.lab:8443`, encryption at rest and ECDSA keys. The README lists what `lifelike` adds.
 */
export function openKubeadmLab(
  options: KubeadmOptions & { readonly lifelike: true },
): Promise<LifelikeLab | LabSkipped>;
export function openKubeadmLab(options: KubeadmOptions): Promise<KubeadmLab | LabSkipped>;
export async function openKubeadmLab(
  options: KubeadmOptions & { readonly lifelike?: true },
): Promise<KubeadmLab | LabSkipped> {
  const unfit = await prepareMachine();
  if (unfit !== undefined) return unfit;
  const release = options.release ?? chosenRelease();
  const built = await buildRelease(release);
  if (built.kind === "skipped") return built;
  const images = options.lifelike ? await buildLifelikeImages(release, built) : built.images;
  if (images.kind === "skipped") return images;
  // The kubeadm packages install crictl. The old three-node lab covers sites without it.
  const hasCrictl = options.nodes === 1 || release !== "1.33";
  const names = Array.from({ length: options.nodes + (options.spares ?? 0) }, (_, index) => `cp-${index}`);
  const site = await openSite({
    hostNames: [...names, ...(options.externalEtcd ? ["etcd-0"] : []), ...(options.lifelike ? ["worker-0"] : [])],
    trees: ["kubeadm", releases[release].containerdTree],
    programs: [
      ...["kubeadm", "kubelet", "kubectl"].map((name) => ({
        from: join(built.kubernetes.directory, name),
        to: `usr/bin/${name}`,
      })),
      ...["etcdctl", "etcdutl"].map((name) => ({ from: join(built.etcd.directory, name), to: join(labTools, name) })),
      ...(built.containerd === undefined ? [] : [{ from: built.containerd.directory, to: "usr/bin" }]),
      ...(hasCrictl ? [{ from: join(built.crictl.directory, "crictl"), to: "usr/bin/crictl" }] : []),
    ],
    furnish: async ({ disk }) => {
      // Hide this machine's etcd from the node. In overlayfs, a 0:0 character device is a whiteout.
      await outputOf("bash", [
        "-c",
        'mkdir -p "$0" && for name in etcd etcdctl; do mknod "$0/$name" c 0 0; done',
        join(disk, "usr/bin"),
      ]);
    },
    images: images.directory,
    slot: Number(options.from?.subnet?.split(".")[2] ?? kubeadmSlot),
  });
  try {
    const hosts = site.hosts.slice(0, options.nodes);
    const spares = site.hosts.slice(options.nodes, names.length);
    const missing = missingControllers(hosts[0]?.liveDirectory ?? "");
    if (missing.length > 0) {
      await site.close();
      return skipped(`the kubelet needs cgroup controllers that this machine cannot delegate: ${missing.join(", ")}`);
    }
    const [etcdHost, worker] = ["etcd-0", "worker-0"].map((name) => site.hosts.find((host) => host.name === name));
    const lifelike = worker && { worker, virtualAddress: `${site.subnet}.200` };
    const lab = kubeadmLab({ ...site, hosts }, spares, release, etcdHost, lifelike);
    await (options.from ? bootSaved(lab, site.hosts, options.from) : startCluster(lab, site.hosts, lifelike));
    await Promise.all(lab.spares.map((host) => host.powerOff()));
    return lab;
  } catch (error) {
    await site.close();
    throw error;
  }
}

/** The first lab of a run sets up its cluster, and saves it in QUORATE_TEST_LABS. Labs of the same shape then boot that cluster. */
async function startCluster(
  lab: KubeadmLab,
  machines: readonly LabHost[],
  lifelike: Lifelike | undefined,
): Promise<void> {
  const { release, hosts, spares, etcdHost } = lab;
  const labs = process.env.QUORATE_TEST_LABS;
  const shape = [release, hosts.length, spares.length, machines.length, lab.subnet, ...(lifelike ? ["lifelike"] : [])];
  const saved = labs && join(labs, shape.join("-"));
  if (saved && Date.now() - (statSync(saved, { throwIfNoEntry: false })?.mtimeMs ?? 0) < savedClusterLifetimeMs)
    return bootSaved(lab, machines, { directory: saved });
  const isProductionLike = lifelike !== undefined || (hosts.length === 3 && release !== "1.33");
  await formCluster({ release, hosts, spares, etcdHost, isProductionLike, lifelike });
  await lab.waitHealthy();
  await lab.snapshot();
  if (saved) await saveDisks(machines, "snapshot", saved);
}

async function bootSaved(lab: KubeadmLab, machines: readonly LabHost[], saved: SavedCluster): Promise<void> {
  if ((saved.subnet ?? lab.subnet) !== lab.subnet) throw new Error(`another lab uses the subnet ${saved.subnet}`);
  await Promise.all(machines.map((host) => host.powerOff()));
  await loadDisks(machines, saved.directory);
  await lab.snapshot();
  await lab.reset(saved.afterBoot);
}

function kubeadmLab(
  site: Site,
  spares: readonly LabHost[],
  release: KubernetesRelease,
  etcdHost: LabHost | undefined,
  lifelike: Lifelike | undefined,
): KubeadmLab {
  const pods = [
    ...staticPods.filter((pod) => pod !== "etcd" || etcdHost === undefined),
    ...(lifelike ? lifelikePods : []),
  ];
  const workers = lifelike === undefined ? [] : [lifelike.worker];
  const [first] = site.hosts;
  if (first === undefined) throw new Error("a lab has at least one host");
  const kubectl = (command: string, host: LabHost = first): Promise<string> =>
    host.run(`KUBECONFIG=/etc/kubernetes/admin.conf kubectl --request-timeout=10s ${command}`);
  const etcdctl = (command: string, host: LabHost, input = ""): Promise<string> =>
    host.run(`${etcdClient} ${command}`, { input });
  const waitHealthy = async (hosts = site.hosts): Promise<void> => {
    const running = hosts.filter((host) => host.isOn);
    for (const host of running) {
      await waitUntil(`${host.name}: the control plane is healthy`, () => isHealthy(running, host, kubectl, pods), {
        deadlineMs: 180_000,
      });
    }
    for (const worker of workers.filter((host) => host.isOn))
      await waitUntil(`${worker.name}: the workload runs`, () => isServing(worker, running[0], kubectl), {
        deadlineMs: 180_000,
        everyMs: 1000,
      });
  };
  const reset: KubeadmLab["reset"] = async (afterBoot) => {
    const sinceMs = Date.now();
    await site.restore();
    for (const host of site.hosts) await afterBoot?.(host);
    await Promise.all(spares.map((host) => host.powerOff()));
    // The restored data still says that everything is Ready, although the new processes must first take over the old leases.
    const leases = ["kube-system kube-controller-manager", "kube-system kube-scheduler"];
    for (const lease of [...leases, ...[...site.hosts, ...workers].map(({ name }) => `kube-node-lease ${name}`)]) {
      const isRenewed = async () =>
        Date.parse(await kubectl(`get lease -n ${lease} -o jsonpath={.spec.renewTime}`)) > sinceMs;
      await waitUntil(`the lease ${lease} is renewed`, isRenewed, { deadlineMs: 180_000 });
    }
    for (const { name } of workers) {
      const starts = "{range .items[*]}{.status.containerStatuses[0].state.running.startedAt},{end}";
      const areRestarted = async () => {
        const times = await kubectl(`get pods -A --field-selector spec.nodeName=${name} -o jsonpath='${starts}'`);
        return times
          .split(",")
          .slice(0, -1)
          .every((time) => Date.parse(time) > sinceMs);
      };
      await waitUntil(`${name} reports its new containers`, areRestarted, { deadlineMs: 180_000, everyMs: 1000 });
    }
    await waitHealthy();
  };
  const version = `v${releases[release].version}`;
  return {
    ...site,
    ...lifelike,
    kind: "kubeadm",
    release,
    version,
    spares,
    etcdHost,
    kubectl,
    etcdctl,
    waitHealthy,
    reset,
  };
}

async function isServing(worker: LabHost, host: LabHost | undefined, kubectl: KubeadmLab["kubectl"]): Promise<string> {
  await kubectl(`wait pods -A --field-selector spec.nodeName=${worker.name} --for condition=Ready --timeout 5s`, host);
  await kubectl("rollout status -n shop deployment/web --timeout 5s", host);
  return worker.run(`curl -sS --fail-with-body --max-time 5 http://${worker.address}:30080/visit/shop/web`);
}

async function isHealthy(
  hosts: readonly LabHost[],
  host: LabHost,
  kubectl: KubeadmLab["kubectl"],
  podNames: readonly string[],
): Promise<boolean> {
  // The endpoint may be a load balancer, so also ask this host's own API server.
  await kubectl("get --raw /readyz --server https://127.0.0.1:6443 --tls-server-name kubernetes", host);
  const ready = `-o jsonpath='{range .items[*]}{.metadata.name}={.status.conditions[?(@.type=="Ready")].status} {end}'`;
  const nodes = await kubectl(`get nodes ${ready}`, host);
  const pods = await kubectl(`get pods -n kube-system ${ready}`, host);
  const wanted = hosts.map((each) => `${each.name}=True`);
  const wantedPods = hosts.flatMap((each) => podNames.map((pod) => `${pod}-${each.name}=True`));
  const missing = [
    ...wanted.filter((word) => !nodes.split(" ").includes(word)),
    ...wantedPods.filter((word) => !pods.split(" ").includes(word)),
  ];
  if (missing.length > 0) throw new Error(`not yet: ${missing.join(", ")}`);
  return true;
}
