// Sample deployments for practice: the PKS clusters from two recovery exercises, and the three-zone Cloud Foundry from a zone outage test.
import { cfManifestOf, manifestOf } from "./manifests";
import { newVm, type SimulatedDeployment, type SimulatedInstance } from "./world";

export interface GroupLayout {
  readonly group: string;
  /** One entry for each instance. */
  readonly instances: readonly {
    readonly id: string;
    readonly zone: string;
    readonly address: string;
    /** Undefined: no VM. */
    readonly vm?: { readonly cid: string; readonly agentId: string; readonly createdAtMs: number };
    /** Undefined: no persistent disk. */
    readonly diskCid?: string;
  }[];
  readonly vmType: string;
  readonly lifecycle?: "service" | "errand";
  readonly jobs: readonly string[];
}

export function buildDeployment(
  head: Pick<SimulatedDeployment, "name" | "releases" | "stemcells" | "manifest">,
  groups: readonly GroupLayout[],
): SimulatedDeployment {
  return { ...head, instances: groups.flatMap(layOutGroup) };
}

function layOutGroup(layout: GroupLayout): readonly SimulatedInstance[] {
  return layout.instances.map(({ id, zone, address, vm, diskCid }, index) => ({
    group: layout.group,
    id,
    index,
    zone,
    address,
    vmType: layout.vmType,
    lifecycle: layout.lifecycle ?? "service",
    jobs: layout.jobs,
    state: "started",
    isIgnored: false,
    vm: vm && newVm(vm, layout.jobs, "running"),
    disks:
      diskCid === undefined
        ? []
        : [{ cid: diskCid, sizeMb: 51_200, existsInIaas: true, isActive: true, isMounted: vm !== undefined }],
  }));
}

export const pksDeploymentName = "service-instance_56c19cfc-d5d7-4e11-aee2-78c81f4e7ad4";

/** The master that loses its fluentd job directory in the pks-lost-job-directory drill. */
export const pksBrokenMaster = { group: "master", id: "774bfafe-67a2-406b-9ee5-a8db68f2e694" } as const;

/** One VM of a PKS cluster, as a listing shows it. */
type PksRow = readonly [id: string, zone: number, address: string, vmCid: string, agentId: string, disk: string];

/** Builds a PKS cluster with an errand, masters and workers. */
function layOutPks(
  head: { readonly name: string; readonly stemcell: string; readonly errandId: string; readonly workerType: string },
  jobs: { readonly master: readonly string[]; readonly worker: readonly string[] },
  rows: { readonly master: readonly PksRow[]; readonly worker: readonly PksRow[] },
  createdAtMs: number,
): SimulatedDeployment {
  const manifest = manifestOf(head.name, [
    ["master", rows.master.length],
    ["worker", rows.worker.length],
  ]);
  const layOut = (group: "master" | "worker", vmType: string): GroupLayout => ({
    group,
    vmType,
    jobs: jobs[group],
    instances: rows[group].map(([id, zone, address, cid, agentId, diskCid]) => ({
      id,
      zone: `pks-az${zone}`,
      address,
      vm: { cid, agentId, createdAtMs },
      diskCid,
    })),
  });
  const errand = { id: head.errandId, zone: "pks-az1", address: "172.28.3.6" };
  return buildDeployment(
    {
      name: head.name,
      releases: [
        { name: "kubo", version: "0.31.4" },
        { name: "bosh-dns", version: "1.10.0" },
      ],
      stemcells: [{ name: "bosh-vsphere-esxi-ubuntu-xenial-go_agent", version: head.stemcell }],
      manifest,
    },
    [
      { group: "apply-addons", vmType: "medium.disk", lifecycle: "errand", jobs: [], instances: [errand] },
      layOut("master", "medium.disk"),
      layOut("worker", head.workerType),
    ],
  );
}

const controlPlaneJobs = ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd", "blackbox", "ncp"];
const dnsJobs = ["bosh-dns", "bosh-dns-resolvconf", "bosh-dns-healthcheck", "system-metrics-agent"];
const pksJobs = {
  master: [...controlPlaneJobs, "fluentd", "telegraf", ...dnsJobs],
  worker: ["docker", "kubelet", "kube-proxy", "fluentd", "telegraf", "bosh-dns"],
};
const pksRows: { readonly master: readonly PksRow[]; readonly worker: readonly PksRow[] } = {
  master: [
    pksRow("master_8a7e6242d1e2", 1, "9b8ad6e0-a438-4033-9767-46c586fb4771", 2, "401cc98f-591a-4051-8f2f-cb86aab860f3"),
    pksRow("master_b15c5f379684", 2, "8cdf6298-e50a-4dc3-997b-b7e14502cc57", 3, "6f235c84-ee67-485d-8227-6a850ad03a4f"),
    pksRow("master_934905729598", 3, pksBrokenMaster.id, 4, "5e1e5ae9-1ae4-42e8-b970-11c8dcb59680"),
  ],
  worker: [
    pksRow("worker_86a1f0acfa45", 1, "3b2ae3af-a4ff-4850-8d36-a120525bab4b", 5, "62ccc3d4-7e0c-42f1-a408-86d962cb9966"),
  ],
};

/** Builds a row of the pks-lost-job-directory cluster. Disks are named in address order. */
function pksRow(vm: string, zone: number, id: string, address: number, agentId: string): PksRow {
  const disk = `disk-${"abcd".charAt(address - 2).repeat(3)}`;
  return [id, zone, `172.28.3.${address}`, pksVmCid(vm), agentId, disk];
}

function pksVmCid(vm: string): string {
  const [group, suffix] = vm.split("_");
  return `${group}_${pksDeploymentName.replaceAll("_", "-")}_${suffix}`;
}

/** Builds the healthy cluster for pks-lost-job-directory: by default, three masters in three zones, one worker and one errand. */
export function pksDeployment(
  createdAtMs: number,
  size: { readonly masters: number; readonly workers: number } = { masters: 3, workers: 1 },
): SimulatedDeployment {
  // Instances beyond the original cluster's size are generated and spread over the zones round-robin.
  const rowsOf = (group: "master" | "worker", count: number): readonly PksRow[] =>
    Array.from({ length: count }, (_, index) => {
      const kind = group === "master" ? 1 : 2;
      const suffix = `${kind}${String(index).padStart(11, "0")}`;
      const uuid = (part: string) => `0000000${kind}-0000-4000-${part}000-${suffix}`;
      const address = `172.28.3.${10 * kind + index}`;
      const vmCid = pksVmCid(`${group}_${suffix}`);
      return pksRows[group][index] ?? [uuid("a"), (index % 3) + 1, address, vmCid, uuid("b"), `disk-${group}-${index}`];
    });
  const errandId = "b7464878-e9c2-4c18-9f3b-89aae38f8d32";
  return layOutPks(
    { name: pksDeploymentName, stemcell: "621.71", errandId, workerType: "xlarge" },
    pksJobs,
    { master: rowsOf("master", size.masters), worker: rowsOf("worker", size.workers) },
    createdAtMs,
  );
}

export const emptiedEtcdDeploymentName = "service-instance_ad44b0a0-3b8b-4fb6-9baf-7df22d65f2df";

/** The master that loses its etcd data in the pks-lost-etcd-data drill. */
export const emptiedEtcdMaster = { group: "master", id: "5f5eb080-c238-4e81-8073-ecc63ce98cee" } as const;

// The master's processes are copied from monit's output in the pks-lost-etcd-data exercise. No such output exists for a worker, so
// the worker's list contains typical PKS processes.
const emptiedEtcdJobs = {
  master: [
    ...["kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd", "blackbox", "ncp", "telegraf"],
    ...["node_exporter", "bosh-dns", "bosh-dns-resolvconf", "bosh-dns-healthcheck", "system-metrics-agent"],
  ],
  worker: ["docker", "kubelet", "kube-proxy", "telegraf", "bosh-dns"],
};

function emptiedEtcdRow(id: string, zone: number, address: number, agentId: string, disk: string): PksRow {
  return [id, zone, `172.28.3.${address}`, `vm-${agentId}`, agentId, `disk-${disk}`];
}

/** Builds the healthy cluster for pks-lost-etcd-data. */
export function emptiedEtcdDeployment(createdAtMs: number): SimulatedDeployment {
  const errandId = "98a4a173-a89b-43f9-8f4d-fce5184b1dc1";
  return layOutPks(
    { name: emptiedEtcdDeploymentName, stemcell: "621.76", errandId, workerType: "medium.disk" },
    emptiedEtcdJobs,
    {
      master: [
        emptiedEtcdRow("59e3f363-85b7-4f5b-b824-643f025eccd5", 1, 2, "2089c14b-629f-4b3e-9f9e-9d8cc2ffd93b", "aaa"),
        emptiedEtcdRow("377482a0-4687-4b97-82d5-670dac2ed94e", 2, 3, "ff6d9ed5-5dea-4e39-ba8c-9b27b4577762", "bbb"),
        emptiedEtcdRow(emptiedEtcdMaster.id, 3, 4, "a9a39796-f2d1-4326-8247-e3468eef43ad", "ccc"),
      ],
      worker: [
        emptiedEtcdRow("2ffa96c5-dc5c-4498-a13f-98ccdaf4f690", 1, 5, "5e5960cb-2181-42c4-94db-fe7869844d0d", "ddd"),
      ],
    },
    createdAtMs,
  );
}

export const cfDeploymentName = "cf-54c9c2f906b6aba996cd";

/** The size of a Cloud Foundry deployment: the number of instances per group and zone. */
export interface CfSize {
  /** The deployment's name. Default: `cfDeploymentName`. */
  readonly deployment?: string;
  readonly zones: readonly string[];
  readonly groups: Readonly<Record<string, readonly number[]>>;
  /** Groups with a persistent disk for each instance. */
  readonly persistent: readonly string[];
}

/** The size in the zone outage test: sixteen instances each in az1 and az2. Singleton jobs are in az1, where Ops Manager puts them. */
export const cfSize: CfSize = {
  zones: ["az1", "az2", "az3"],
  groups: {
    nats: [1, 1, 0],
    nfs_server: [1, 0, 0],
    mysql_proxy: [1, 1, 0],
    mysql: [1, 1, 1],
    diego_database: [1, 1, 1],
    uaa: [1, 1, 0],
    cloud_controller: [1, 1, 0],
    ha_proxy: [1, 0, 0],
    router: [1, 1, 1],
    clock_global: [1, 1, 0],
    cloud_controller_worker: [0, 1, 1],
    diego_brain: [1, 1, 1],
    diego_cell: [3, 3, 3],
    loggregator_trafficcontroller: [1, 1, 1],
    doppler: [1, 1, 1],
    credhub: [0, 1, 1],
  },
  persistent: ["nfs_server", "mysql"],
};

/** Process names by group. Any other group runs one process that is named after the group. */
const cfJobs: Readonly<Record<string, readonly string[]>> = {
  nfs_server: ["blobstore_nginx"],
  mysql_proxy: ["proxy"],
  mysql: ["galera-init", "galera-agent"],
  diego_database: ["bbs", "locket"],
  cloud_controller: ["cloud_controller_ng", "nginx_cc"],
  ha_proxy: ["haproxy"],
  router: ["gorouter"],
  clock_global: ["cloud_controller_clock"],
  cloud_controller_worker: ["cloud_controller_worker_1"],
  diego_brain: ["auctioneer", "ssh_proxy"],
  diego_cell: ["rep", "garden"],
};

/** Builds a healthy Cloud Foundry deployment, by default the one from the zone outage test. */
export function cfDeployment(
  createdAtMs: number,
  { deployment = cfDeploymentName, zones, groups, persistent }: CfSize = cfSize,
): SimulatedDeployment {
  let serial = 0;
  const next = (kind: number): string => {
    serial += 1;
    return `${kind.toString(16).padStart(8, "0")}-0000-4000-a000-${serial.toString(16).padStart(12, "0")}`;
  };
  const layouts = Object.entries(groups).map(([group, perZone]): GroupLayout => {
    const placed = perZone.flatMap((count, zone) => Array.from({ length: count }, () => zone));
    const instances = placed.map((zone, index) => {
      const id = next(1);
      const vm = { cid: `vm-${next(2)}`, agentId: next(3), createdAtMs };
      const disk = persistent.includes(group) ? { diskCid: `disk-${group}-${index}` } : {};
      const host = 9 + serial / 3;
      const address = `10.${Math.floor(host / 254)}.${zone + 1}.${1 + (host % 254)}`;
      return { id, zone: zones[zone] ?? "zone", address, vm, ...disk };
    });
    return { group, vmType: "medium", jobs: cfJobs[group] ?? [group], instances };
  });
  return buildDeployment(
    {
      name: deployment,
      releases: [{ name: "capi", version: "1.71.4" }],
      stemcells: [{ name: "bosh-vsphere-esxi-ubuntu-xenial-go_agent", version: "170.14" }],
      manifest: cfManifestOf(
        deployment,
        layouts.map(({ group, instances }) => [group, instances.length]),
      ),
    },
    layouts,
  );
}
