// Live states that the preflight must refuse, and the plans that they are compared with.

import { freeSpace } from "./answers";
import type { Setup, Texts } from "./fake-host";
import { blank, type Facts, keys, leaderless, memberList, serving, stopped, unreachable } from "./host-facts";

/** A plan, and hosts that fit it. */
interface Outage {
  readonly plan: Texts;
  readonly hosts: Readonly<Record<string, Facts>>;
}

/** The differences from an outage, which is `oneLost` by default. */
export interface Assessment extends Setup {
  readonly when: string;
  readonly outage?: Outage;
  readonly hosts?: Outage["hosts"];
}

export const oneLost: Outage = {
  plan: {
    ETCD_HOSTS: "cp1 cp2 cp3",
    CONTROL_PLANE_HOSTS: "cp1 cp2 cp3",
    WORKERS: "",
    BROKEN_ETCD: "cp3",
    BROKEN_CONTROL_PLANE: "cp3",
    REPLACED_HOSTS: "",
    REPLACED_ETCD: "",
    REPLACED_CONTROL_PLANE: "",
    MEMBER_NAMES: "cp1=etcd1 cp2=etcd2 cp3=etcd3",
    RESTORES: "no",
    RESTORE_FIRST: "no",
    SNAPSHOT: "",
    FOLLOW_UP: "no",
    EVENTS_ADVICE: "turn it off",
  },
  hosts: { cp1: serving(1), cp2: serving(2), cp3: blank(3) },
};
export const twoLost: Outage = {
  plan: { ...oneLost.plan, BROKEN_ETCD: "cp2 cp3", BROKEN_CONTROL_PLANE: "cp2 cp3", RESTORES: "yes" },
  hosts: { cp1: leaderless(1), cp2: blank(2), cp3: blank(3) },
};
export const allLost: Outage = {
  plan: { ...twoLost.plan, BROKEN_ETCD: "cp1 cp2 cp3", BROKEN_CONTROL_PLANE: "cp1 cp2 cp3", SNAPSHOT: "~/etcd.db" },
  hosts: { ...twoLost.hosts, cp1: blank(1, { "can-install-etcd": "yes" }), "(backup)": keys },
};

export const started = { started: "" };
export const prepared = { ...started, prepared: "" };
export const restored = { restored: "yes", "cluster-id": "c2" };
export const snapshotWith = (line: string) => ({
  "etcd.db": `\0Contains a CA bundle that can be used to verify\0\n${line}\n`,
});

export const refusedAssessments: readonly (Assessment & { readonly problems: readonly string[] })[] = [
  {
    when: "the wrong host is listed as broken",
    hosts: { cp1: serving(1, { member: memberList("serves", "down", "serves") }), cp2: stopped(2), cp3: serving(3) },
    problems: ["survivor-down", "etcd-not-broken", "control-plane-not-broken", "control-plane-down"],
  },
  {
    when: "a new host has the address of the survivor",
    outage: twoLost,
    hosts: { cp3: blank(1) },
    problems: ["address-shared"],
  },
  {
    when: "a second member has lost its data, so that the last one has no quorum",
    hosts: { cp1: leaderless(1), cp2: stopped(2, { "has-data": "" }) },
    problems: ["survivor-down", "survivor-down"],
  },
  {
    when: "only its peers see that the broken member serves",
    hosts: { cp1: serving(1, { member: memberList("serves", "serves", "serves") }) },
    problems: ["etcd-not-broken"],
  },
  {
    when: "the first survivor is down",
    hosts: { cp1: stopped(1), cp2: leaderless(2) },
    problems: ["survivor-down", "survivor-down"],
  },
  {
    when: "hosts are unreachable",
    variables: { WORKERS: "w1", FOLLOW_UP: "yes" },
    hosts: { cp3: unreachable(3), w1: unreachable(9) },
    problems: ["host-unreachable", "worker-unreachable"],
  },
  {
    when: "the machines lack tools, addresses and space",
    answers: { "df *": freeSpace(20479) },
    hosts: {
      cp1: serving(1, { "missing-tool": "flock\ntar", "kept-free-kb": "172031" }),
      cp3: blank(3, { "foreign-address": "10.0.0.3", "data-free-kb": "" }),
    },
    problems: ["tool-missing", "address-differs", "disk-space", "disk-space", "controller-space"],
  },
  {
    when: "sudo records Ansible's input or output",
    hosts: {
      cp1: serving(1, { "sudo-log": "ops" }),
      cp2: serving(2, { "sudo-log": "ops", "accepts-sudo-log": "yes" }),
    },
    problems: ["sudo-log"],
  },
  {
    when: "the data directories are not as expected",
    hosts: {
      cp2: serving(2, { "other-data-directory": "/data" }),
      cp3: blank(3, { "data-writable": "", "not-mounted": "/var/lib/etcd", "wal-directory": "/wal" }),
    },
    problems: ["data-directory-differs", "read-only", "not-mounted", "wal-directory"],
  },
  {
    when: "etcd listens on other ports",
    hosts: { cp2: serving(2, { "other-listeners": "https://10.0.0.2:12379" }) },
    problems: ["listeners-differ"],
  },
  {
    when: "the surviving cluster has several faults",
    hosts: {
      cp1: serving(1, { alarm: "NOSPACE", "events-unit": "yes", "has-balancer": "yes" }),
      cp2: serving(2, { "cluster-id": "c2", "endpoint-works": "", endpoint: "https://10.0.0.33:6443" }),
    },
    problems: ["etcd-events", "etcd-alarm", "etcd-forked", "endpoint-down"],
  },
  {
    when: "a member's address only starts like the broken host's",
    hosts: { cp1: serving(1, { member: `${memberList("serves", "serves")}\nb1 down etcd33 https://10.0.0.33:2380` }) },
    problems: ["unknown-member"],
  },
  {
    when: "kubeadm runs etcd, and the inventory does not say so",
    hosts: { cp1: serving(1, { "etcd-pod": "yes" }) },
    problems: ["etcd-is-stacked"],
  },
  {
    when: "kubeadm's etcd has not been restored yet",
    outage: twoLost,
    variables: { STACKED: "yes", RESTORE_FIRST: "yes", RESTORES: "no" },
    problems: ["restore-first"],
  },
  { when: "the recovery has finished", files: { ...prepared, finished: "" }, problems: ["already-finished"] },
  {
    when: "a restore is planned, but etcd has a leader",
    outage: twoLost,
    hosts: { cp1: serving(1) },
    problems: ["quorum-not-lost"],
  },
  {
    when: "a surviving API server has lost its etcd certificate, and the restore would restart it",
    outage: twoLost,
    hosts: { cp1: leaderless(1, { "missing-api-file": "/etc/ssl/etcd/ssl/node-cp1.pem" }) },
    problems: ["api-file-missing"],
  },
  {
    when: "a resumed restore finds a serving peer",
    outage: twoLost,
    files: started,
    hosts: { cp1: leaderless(1, { staged: "yes", "serving-address": "10.0.0.2" }) },
    problems: ["quorum-not-lost"],
  },
  {
    when: "a running member does not answer",
    outage: twoLost,
    hosts: { cp2: blank(2, { "has-data": "yes", "etcd-unit": "active" }) },
    problems: ["etcd-state-unknown"],
  },
  {
    when: "starting a member would restore quorum",
    outage: twoLost,
    hosts: { cp2: blank(2, { "has-data": "yes" }) },
    problems: ["quorum-can-return"],
  },
  {
    when: "the survivor waits for quorum, and another member is only stopped",
    outage: twoLost,
    hosts: { cp1: stopped(1, { "etcd-unit": "activating" }), cp2: blank(2, { "has-data": "yes" }) },
    problems: ["quorum-can-return", "source-down"],
  },
  { when: "a host has no address", hosts: { cp3: blank(3, { "no-address": "yes" }) }, problems: ["address-unknown"] },
  {
    when: "kubespray would pick another address",
    hosts: { cp3: blank(3, { "routed-address": "192.0.2.3" }) },
    problems: ["address-not-routed"],
  },
  { when: "the source is down", outage: twoLost, hosts: { cp1: stopped(1) }, problems: ["source-down"] },
  {
    when: "another member has newer data",
    outage: twoLost,
    files: started,
    hosts: { cp2: leaderless(2, { "raft-index": "1000" }) },
    problems: ["quorum-can-return", "source-behind"],
  },
  {
    when: "the restored cluster has lost quorum",
    outage: twoLost,
    files: prepared,
    hosts: { cp1: leaderless(1, restored), cp2: stopped(2) },
    problems: ["new-outage"],
  },
  { when: "the restored hosts are blank again", outage: allLost, files: prepared, problems: ["new-outage"] },
  {
    when: "the old cluster serves next to the restored one",
    outage: twoLost,
    files: prepared,
    hosts: { cp1: serving(1, { ...restored, member: memberList("serves") }), cp2: serving(2) },
    problems: ["etcd-not-broken"],
  },
  {
    when: "blank hosts have no source of etcd or keys",
    outage: allLost,
    hosts: { cp1: blank(1), "(backup)": { ...keys, "kubernetes-keys": "" } },
    problems: ["etcd-tools-missing", "ca-missing"],
  },
  {
    when: "the backup has another CA than a worker",
    outage: allLost,
    variables: { WORKERS: "w1" },
    hosts: { w1: { inspected: "yes", "kubernetes-ca": "k2" } },
    problems: ["ca-missing"],
  },
  {
    when: "the snapshot has another CA",
    outage: allLost,
    files: snapshotWith("OTHER"),
    problems: ["snapshot-foreign"],
  },
  {
    when: "the keys have several faults",
    hosts: { cp1: serving(1, { "etcd-ca": "e2", "kubernetes-ca-expired": "yes", encrypts: "yes" }) },
    problems: ["ca-differs", "ca-expired", "encryption-disabled"],
  },
  {
    when: "the encryption key is lost",
    hosts: { cp1: serving(1, { "encryption-enabled": "yes" }) },
    problems: ["encryption-key-missing"],
  },
  {
    when: "the encryption key was rotated",
    hosts: { cp1: serving(1, { "encryption-enabled": "yes", "encryption-key-names": "key2 key" }) },
    problems: ["encryption-keys-rotated"],
  },
];
