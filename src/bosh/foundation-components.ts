// The components of a Cloud Foundry, and the job, process and instance group names that identify each.
// Source: cloudfoundry/cf-deployment cf-deployment.yml and operations/; the metadata of the PAS and Small Footprint PAS tiles.

interface ComponentNames {
  /** Jobs in a manifest. */
  readonly jobs: readonly string[];
  /** Processes that an agent reports. Default: the names of the jobs. */
  readonly processes?: readonly string[];
  /** Its usual instance groups. They count only if a group's jobs and processes are unknown. */
  readonly groups: readonly string[];
}

const table = {
  "Diego Cell": { jobs: ["rep"], groups: ["diego_cell", "diego-cell", "compute"] },
  "Diego Brain": { jobs: ["auctioneer"], groups: ["diego_brain", "diego-brain", "scheduler", "control"] },
  "Diego BBS": { jobs: ["bbs"], groups: ["diego_database", "diego-api", "control"] },
  "MySQL Server": {
    jobs: ["pxc-mysql", "mysql"],
    processes: ["galera-init", "mariadb_ctrl"],
    groups: ["mysql", "database"],
  },
  "MySQL Proxy": { jobs: ["proxy"], processes: ["proxy", "switchboard"], groups: ["mysql_proxy"] },
  PostgreSQL: { jobs: ["postgres"], groups: ["postgres"] },
  "NATS Server": {
    jobs: ["nats", "nats-tls"],
    processes: ["nats", "nats-tls", "nats-wrapper", "nats-tls-wrapper"],
    groups: ["nats"],
  },
  "Cloud Controller": { jobs: ["cloud_controller_ng"], groups: ["cloud_controller", "api", "control"] },
  "Cloud Controller Worker": {
    jobs: ["cloud_controller_worker"],
    processes: ["cloud_controller_worker_1"],
    groups: ["cloud_controller_worker", "cc-worker", "control"],
  },
  "Clock Global": { jobs: ["cloud_controller_clock"], groups: ["clock_global", "scheduler", "control"] },
  UAA: { jobs: ["uaa"], groups: ["uaa", "control"] },
  CredHub: { jobs: ["credhub"], groups: ["credhub"] },
  Router: { jobs: ["gorouter"], groups: ["router"] },
  "TCP Router": { jobs: ["tcp_router"], groups: ["tcp_router", "tcp-router"] },
  HAProxy: { jobs: ["haproxy"], groups: ["ha_proxy", "haproxy"] },
  "File Storage": {
    jobs: ["blobstore", "debian_nfs_server"],
    processes: ["blobstore_nginx"],
    groups: ["nfs_server", "singleton-blobstore", "blobstore"],
  },
  "Doppler Server": { jobs: ["doppler"], groups: ["doppler", "control"] },
  "Loggregator Traffic Controller": {
    jobs: ["loggregator_trafficcontroller"],
    groups: ["loggregator_trafficcontroller", "log-api", "control"],
  },
  "Syslog Adapter": { jobs: ["adapter"], groups: ["syslog_adapter"] },
  "Syslog Scheduler": { jobs: ["scheduler"], groups: ["syslog_scheduler"] },
  // Clients run the same job and process as servers. Only a property tells them apart.
  Consul: { jobs: ["consul_agent"], processes: [], groups: ["consul_server", "consul"] },
  etcd: { jobs: ["etcd"], groups: ["etcd", "etcd_server", "etcd_tls_server"] },
  // These run in service deployments.
  RabbitMQ: { jobs: ["rabbitmq-server"], groups: ["rabbitmq-server"] },
  ZooKeeper: { jobs: ["zookeeper"], groups: ["zookeeper"] },
} satisfies Record<string, ComponentNames>;

/** The vendor's name for a component. */
export type Component = keyof typeof table;

/** Components that need a majority of their instances. */
export const quorumComponents: readonly Component[] = ["MySQL Server", "Consul", "etcd", "RabbitMQ", "ZooKeeper"];

const databaseClients: readonly Component[] = [
  "Diego Brain",
  "Diego BBS",
  "MySQL Proxy",
  "Cloud Controller",
  "Cloud Controller Worker",
  "Clock Global",
  "UAA",
  "CredHub",
];

/** Checks whether a process is known to fail without the foundation's database. */
export function needsDatabase(process: string): boolean {
  return componentsNamed("processes", [process]).some((own) => databaseClients.includes(own));
}

/** Returns the components that have one of these job, process or instance group names. */
export function componentsNamed(kind: keyof ComponentNames, names: readonly string[]): readonly Component[] {
  return (Object.keys(table) as Component[]).filter((component) => {
    const known: ComponentNames = table[component];
    return (known[kind] ?? known.jobs).some((name) => names.includes(name));
  });
}

/** Returns the jobs that an instance group with this name usually has. */
export function usualJobsOf(group: string): readonly string[] {
  return componentsNamed("groups", [group]).flatMap((component) => table[component].jobs.slice(0, 1));
}
