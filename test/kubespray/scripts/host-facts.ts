// The facts of typical hosts, as the preflight collects them. inspect.test.ts compares their names with the output of inspect.sh.

/** An empty value means that the host lacks the fact. A value with several lines repeats the fact. */
export type Facts = Readonly<Record<string, string>>;

export const keys: Facts = {
  "etcd-ca": "e1",
  "etcd-keys": "yes",
  "kubernetes-ca": "k1",
  "kubernetes-keys": "yes",
  "ca-line": "OUR+CA",
};

export const unreachable = (n: number): Facts => ({ address: `10.0.0.${n}`, error: "No route to host" });

/** A reinstalled host. */
export const blank = (n: number, more: Facts = {}): Facts => ({
  inspected: "yes",
  address: `10.0.0.${n}`,
  "own-address": `10.0.0.${n}`,
  "kept-directory": "/var/lib/quorate",
  "kept-free-kb": "9000000",
  "kept-writable": "yes",
  "data-directory": "/var/lib/etcd",
  "data-free-kb": "9000000",
  "data-writable": "yes",
  "etcd-unit": "inactive",
  "installation-fault": "admin.conf is missing",
  "control-plane-fault": "admin.conf is missing",
  ...more,
});

/** An intact host whose etcd is stopped. */
export const stopped = (n: number, more: Facts = {}): Facts =>
  blank(n, {
    ...keys,
    "has-data": "yes",
    "etcd-tools": "yes",
    endpoint: "https://10.0.0.1:6443",
    "installation-fault": "",
    "control-plane-fault": "the API server is not ready",
    ...more,
  });

/** An intact host whose etcd runs without quorum. */
export const leaderless = (n: number, more: Facts = {}): Facts =>
  stopped(n, {
    "etcd-unit": "active",
    "member-id": `a${n}`,
    "cluster-id": "c1",
    "raft-index": "900",
    "database-kb": "20480",
    ...more,
  });

/** Returns the `member` fact, from the health of each member. */
export const memberList = (...healths: readonly ("serves" | "down")[]): string =>
  healths
    .map((health, index) => `a${index + 1} ${health} etcd${index + 1} https://10.0.0.${index + 1}:2380`)
    .join("\n");

/** A healthy host in a cluster whose third member is down. */
export const serving = (n: number, more: Facts = {}): Facts =>
  leaderless(n, {
    "has-leader": "yes",
    serves: "yes",
    "serving-address": `10.0.0.${n}`,
    member: memberList("serves", "serves", "down"),
    "control-plane-fault": "",
    "endpoint-works": "yes",
    ...more,
  });
