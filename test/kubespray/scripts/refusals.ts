// The situations in which a script on a host must stop.

import {
  fails,
  leases,
  members,
  noSpaceAlarm,
  prints,
  thirdMemberDown,
  timesOut,
  unstartedMember,
  withoutQuorum,
} from "./answers";
import type { Setup } from "./fake-host";

interface Refusal extends Setup {
  /** The files that may differ afterwards. Default: none. */
  readonly changed?: readonly string[];
  /** The attempted actions. Default: none. */
  readonly actions?: readonly RegExp[];
}

/** The variables that the playbooks pass to single scripts. */
export const taskVariables = {
  WITH_SNAPSHOT: "yes",
  FROM: "member",
  MEMBER_NAME: "etcd1",
  MEMBER_IDS: "579e976e26c5d8dc",
  MEMBER_COUNT: "3",
  NODES: "cp1",
  OTHER_NODES: "",
  NODE_NAME: "cp1",
  PROGRESS: "new",
  KEEPS_KEYS: "no",
  SET: "etcd",
  KEYS: "",
  LOST_ADDRESSES: "10.0.0.3",
  REBUILT: "",
  SAVED: "cp1 taint a=b:NoSchedule\ncp1 label rack=r1",
  ENDPOINT_ADDRESS: "10.0.0.1",
  RESTORES: "no",
};

const on = (call: string, answer = "exit 1"): Refusal => ({ answers: { [call]: answer } });
const listing = (...lines: readonly string[]) => on("* member list", prints(...lines));
const stop = [/^systemctl stop etcd/];
const locking =
  "install-etcd issue-worker-certificates transfer move-certificates place-keys preserve remove-members repoint-endpoint reset-control-plane stage-restore start-restored stop-etcd";

export const refusals: readonly (readonly [guard: string, script: string, condition: string, Refusal])[] = [
  ...locking.split(" ").map((script) => ["host-locked", script, "another step runs", { isLocked: true }] as const),
  ["node-not-tainted", "label-nodes", "the API server is down", { ...on("* taint node *"), actions: [/taint/] }],
  ...[
    ["node-labels-unreadable", "* get node *", []],
    ["node-not-labelled", "* label node *", [/label node/]],
  ].map(([guard, call, actions]) => {
    const setup = { ...on(call), variables: { SAVED: "cp1 label rack=r1" }, actions };
    return [guard, "label-nodes", "the API server is down", setup] as const;
  }),
  ["stop-serving-member", "stop-etcd", "the member serves", {}],
  [
    "unit-not-stopped",
    "stop-etcd",
    "etcd keeps running",
    { answers: { ...withoutQuorum, "systemctl stop *": "exit 1" }, actions: stop },
  ],
  ["unit-not-stopped", "stop-etcd", "systemd is silent", { answers: { ...withoutQuorum, "systemctl *": "exit 124" } }],
  ["snapshot-not-saved", "preserve", "etcd is silent", on("* snapshot save *", timesOut)],
  ["snapshot-not-saved", "stage-restore", "etcd is silent", on("* snapshot save *", timesOut)],
  [
    "snapshot-unreadable",
    "preserve",
    "the snapshot is damaged",
    { ...on("* snapshot status *", fails("Error: invalid database")), changed: ["kept/a1/etcd-snapshot.db.partial"] },
  ],
  ["restore-failed", "stage-restore", "etcdutl fails", { ...on("* --data-dir *"), actions: [/--data-dir \S+partial/] }],
  ["nothing-restored", "start-restored", "only the old data exists", {}],
  ["nothing-restored", "start-restored", "the data is gone", { files: { "kept/a1/restored": "" }, without: ["data"] }],
  [
    "restored-member-down",
    "start-restored",
    "etcd does not start",
    { files: { "kept/a1/restored": "" }, answers: withoutQuorum, actions: [/daemon-reload/, /enable/, /start/] },
  ],
  ["remove-serving-member", "remove-members", "the member serves", {}],
  ["member-not-removed", "remove-members", "this host has no quorum", { answers: withoutQuorum }],
  ["member-not-removed", "remove-members", "the member list is unknown", on("* member list", timesOut)],
  [
    "member-not-removed",
    "remove-members",
    "the removal fails",
    { answers: { ...thirdMemberDown, "* member remove *": timesOut }, actions: [/member remove 579e/] },
  ],
  ["node-not-deleted", "delete-nodes", "etcd is silent", { ...on("* del *", timesOut), actions: [/ del /] }],
  ["keys-not-placed", "place-keys", "the CA's key is missing", { files: { "certs/ca.pem": "certificate" } }],
  ["reset-working-control-plane", "reset-control-plane", "the control plane works", {}],
  [
    "node-unreadable",
    "reset-control-plane",
    "kubectl fails",
    { ...on("* get node *"), variables: { PROGRESS: "prepared" } },
  ],
  [
    "api-server-down",
    "repoint-endpoint",
    "the API server is not ready",
    { ...on("* /readyz"), changed: ["kept/a1/lost"] },
  ],
  [
    "endpoint-not-changed",
    "repoint-endpoint",
    "a ConfigMap is unreadable",
    { ...on("* get configmap *"), changed: ["kept/a1/lost"] },
  ],
  [
    "restart-without-peers",
    "load-etcd-settings",
    "another member is down",
    { ...on("* endpoint health *"), environment: { QUORATE_TEMPORARY: "1" } },
  ],
  ["verify-member", "verify-etcd", "there is no quorum", { answers: withoutQuorum }],
  ["verify-alarm", "verify-etcd", "the database is full", on("* alarm list", noSpaceAlarm)],
  ["verify-voters", "verify-etcd", "a member is missing", listing(...members.split("\n").slice(1))],
  ["verify-voters", "verify-etcd", "a member is a learner", listing(members.replace(/false$/, "true"))],
  ["verify-voters", "verify-etcd", "an extra member never started", listing(members, unstartedMember)],
  // The next guard reports the same fault, but only after it has slept, which counts as an action.
  [
    "verify-installation",
    "verify-control-plane",
    "there are no manifests",
    { without: ["kube/manifests"], variables: { WAIT_SECONDS: "5" } },
  ],
  ["verify-installation", "verify-control-plane", "the kubelet's state is unknown", on("systemctl is-active *")],
  ["verify-components", "verify-control-plane", "the scheduler is down", on("pgrep -x kube-scheduler")],
  ["verify-components", "verify-control-plane", "only other API servers work", on("* --server * /readyz")],
  ["verify-endpoint", "verify-control-plane", "only the local address works", on("*s get --raw /readyz")],
  ["verify-secrets", "verify-control-plane", "the Secrets are unreadable", on("* get secrets *")],
  ["verify-leases-readable", "verify-cluster", "the leases are unreadable", on("* get leases *")],
  ["verify-leases", "verify-cluster", "a Ready Node is silent", on("* get leases *", leases("kube-node-lease/cp1"))],
  ["verify-leases", "verify-cluster", "a Node has no lease", { variables: { NODES: "cp1 cp10" } }],
  ["verify-nodes", "verify-cluster", "a Node is not Ready", on("* get nodes *", prints("cp1 NotReady", "cp10 Ready"))],
  ["verify-nodes", "verify-cluster", "the Nodes are unreadable", on("* get nodes *")],
];
