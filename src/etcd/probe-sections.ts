// Lists the etcd sections of the probe (the script that inspects a node). Each section is a part of the script with its own timeout
// and output. The code that renders the sections and the code that parses them share this list.

/** The timeout for hashing a member's store. A large one gets more time: see `secondsToRead`. */
export const hashSeconds = 18;

/** The timeout for any other query to etcd. */
export const callSeconds = 4;

/**
 * The timeout in seconds for each etcd section, templates/etcd/probe/<name>.hbs. One etcdctl call times out after 6 s. The hash
 * section makes two calls in addition to hashing the store. On a node without a declared member, only the data section runs.
 */
export const etcdSectionTimeouts = {
  // If the member is not running and the node has no etcd tools, this section must create a container in which to run the tools.
  tool: 20,
  status: 10,
  // If the endpoint does not respond, the WAL is read: 2 s for each file, and etcd keeps five files.
  members: 25,
  alarms: 10,
  read: 10,
  keys: 10,
  hash: hashSeconds + 10,
  data: 25,
  service: 10,
  definition: 10,
  certificates: 15,
  snapshots: 10,
  log: 10,
} as const;

export type EtcdProbeSection = keyof typeof etcdSectionTimeouts;

export const etcdProbeSections = Object.keys(etcdSectionTimeouts) as [EtcdProbeSection, ...EtcdProbeSection[]];

/** Searches a member's files for the member list. It stands in for the members section if etcd's API returns no list. */
export const loggedMembersSection = "etcd-logged-members";

/** Returns the name of an etcd section in the probe's output. */
export function etcdSectionName(section: EtcdProbeSection): string {
  return `etcd-${section}`;
}
