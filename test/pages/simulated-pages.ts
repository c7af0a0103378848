// The commands of each page that run on simulated nodes, with their setup and expected results.

import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { pksDeploymentName } from "../../src/bosh/simulated/scenarios";
import type { Fault } from "../../src/simulator";
import { misspeltScheduler } from "../simulator/worlds";
import type { SimulatedSite } from "./simulated-site";
import type { Answer } from "./terminal";
import type { TypedRow } from "./typed-row";
import { upgradePage } from "./upgrade-page";

const inject =
  (...faults: readonly Fault[]) =>
  (site: SimulatedSite) =>
    site.inject(...faults);

type MemberFault = "disk-full" | "disk-freed" | "etcd-full" | "etcd-killed" | "etcd-data-damaged";
const onMember = (node: string, kind: MemberFault): Fault => ({ kind: "member-fault", node, fault: { kind, node } });
const wiped = (node: string): readonly Fault[] => [
  { kind: "etcd-data-lost", node, state: "empty" },
  onMember(node, "etcd-killed"),
];
/** An operator has opened the metrics port of one scheduler. */
const openedPort: Fault = {
  kind: "manifest-set",
  node: "cp-0",
  fileName: "kube-scheduler.yaml",
  path: ["spec", "containers", 0, "command", 3],
  value: "--bind-address=0.0.0.0",
};
const kubesprayHosts =
  "[kube_control_plane]\nm1 ip=10.0.0.10\nm2 ip=10.0.0.11\nm3 ip=10.0.0.12\n\n[etcd]\nm1\nm2\nm3\n\n[kube_node]\nw1 ip=10.0.0.20\n";
const interruptOnceServed: Answer = { to: /serving; press \^C to stop/, press: "\x03" };
const rehearsalPassed = /^Checked in every scenario:$[\s\S]*^Rehearsal passed\.$/m;
const noPower = "ssh: connect to host 10.0.0.11 port 22: No route to host";

/** Adds the page's `restore` block under `quorate:etcd`. */
function declareRestore(site: SimulatedSite): void {
  const file = join(site.folder, "stacks/Pulumi.prod.yaml");
  const stack = parse(readFileSync(file, "utf8"));
  stack.config["quorate:etcd"].restore = { name: "outage-of-december-23", source: { kind: "survivor", node: "cp-0" } };
  writeFileSync(file, stringify(stack));
}

/** Pages that take minutes, because they wait in real time or simulate many cases. They run only with QUORATE_TEST_ALL=1. */
export const longPages: readonly string[] = [
  "docs/how-to/bosh-job.md",
  "docs/how-to/cloud-foundry-zone.md",
  "docs/how-to/rehearse-and-drill.md",
];

export const simulatedPages: Readonly<Record<string, readonly TypedRow<SimulatedSite>[]>> = {
  "README.md": [
    {
      types: "quorate inventory -i hosts.ini",
      before: ({ folder }) =>
        copyFileSync(join(__dirname, "../../stacks/demo/kubespray/hosts.ini"), join(folder, "hosts.ini")),
    },
    { types: "cat recovery/hosts.ini" },
  ],
  "docs/README.md": [{ types: "quorate preview -s prod", shows: /All 3 nodes are in sync/ }],
  "docs/safety.md": [
    { types: "quorate runbook -s prod", before: inject(misspeltScheduler("cp-0")), shows: /kube-scheduler.yaml/ },
    { types: "quorate rehearse --stack prod", shows: rehearsalPassed },
    { types: "quorate up -s prod --preview-only", shows: /^Plan, \d steps:/m },
  ],
  "docs/troubleshooting.md": [{ types: "quorate explain etcd-disk-full", shows: /free up space/i }],
  "docs/how-to/air-gapped.md": [
    { types: "mkdir -p ~/quorate-state" },
    { types: "export PULUMI_BACKEND_URL=" },
    { types: "export PULUMI_CONFIG_PASSPHRASE=" },
  ],
  "docs/how-to/all-masters-lost.md": [{ types: "quorate drill lost-all-masters" }],
  "docs/how-to/backup-stores.md": [
    {
      types: "quorate config set -s prod --secret",
      before: ({ folder }) => writeFileSync(join(folder, "secret.txt"), "not-a-real-key"),
    },
  ],
  "docs/how-to/fleet.md": [
    { types: "quorate fleet init", before: (site) => site.addStaging() },
    { types: "quorate fleet up", shows: /^No problems found in 2 clusters\.$/m },
    { types: "quorate fleet preview", before: inject(misspeltScheduler("cp-0")) },
    { types: "quorate fleet doctor", exitCode: 2 },
    { types: "quorate fleet preview --expect-no-changes --json", exitCode: 7 },
    { types: "quorate fleet up prod", shows: /repaired cp-0/ },
  ],
  "docs/how-to/bosh-job.md": [
    {
      types: "quorate stack init prod",
      before: async (site) => {
        await site.serveDirector("pks-lost-job-directory");
        site.declare("prod", { topology: "pks", deployment: pksDeploymentName, resurrection: false });
        await site.terminal.type("quorate stack rm prod --yes");
      },
    },
    { types: "quorate preview -s prod" },
    // The VMs of a simulated director do not accept ssh.
    { types: "quorate up -s prod", exitCode: 3, shows: /\(not-carried-out\)/ },
    { types: "quorate drill pks-lost-job-directory" },
    { types: "quorate drill pks-lost-job-directory --serve-director 25555", answers: [interruptOnceServed] },
  ],
  "docs/how-to/broken-manifest.md": [
    { types: "quorate preview -s prod", before: inject(misspeltScheduler("cp-0")) },
    { types: "quorate up -s prod", shows: /repaired cp-0/ },
  ],
  "docs/how-to/certificates.md": [
    { types: "quorate config set -s prod" },
    {
      types: "quorate preview -s prod",
      before: inject(...["cp-0", "cp-1", "cp-2"].map((node) => ({ kind: "certificates-expired", node }) as const)),
      shows: /cp-0, cp-1, cp-2: \/etc\/kubernetes\/pki\/apiserver\.crt expired on/,
    },
    { types: "quorate up -s prod", shows: /All 3 nodes are in sync/ },
    { types: "quorate preview -s prod --expect-no-changes" },
  ],
  "docs/how-to/change-members.md": [
    { types: "quorate retire -s prod cp-2", before: inject({ kind: "power-lost", node: "cp-2" }) },
    { types: "quorate add-node -s prod cp-3=10.0.0.13", before: (site) => site.addMachine("cp-3", "10.0.0.13") },
    { types: "quorate preview -s prod", before: inject(), shows: /remove member \w+ \(cp-2\)/ },
    { types: "quorate up -s prod", shows: /All 3 nodes are in sync/ },
  ],
  "docs/how-to/changed-address.md": [
    { types: "quorate readdress -s prod cp-1=10.0.0.21", hasOtherDetails: true, shows: /members\.cp-1\.formerPeerUrl/ },
    { types: "quorate config set -s prod" },
    {
      types: "quorate preview -s prod",
      before: inject({ kind: "address-changed", node: "cp-1", address: "10.0.0.21" }),
      shows: /apiserver\.crt is not valid for 10\.0\.0\.21/,
    },
    { types: "quorate up -s prod", shows: /All 3 nodes are in sync/ },
  ],
  "docs/how-to/cloud-foundry-zone.md": [
    {
      types: "quorate init foundation -s cf --deployment",
      before: (site) => site.serveDirector("zone-outage-without-singletons"),
      answers: [
        { to: /in front of the routers\? .*skip\): /, press: "no\n" },
        { to: /restore plan .*skip\): /, press: "\n" },
        { to: /release is this.*skip\): /, press: "2.4\n" },
      ],
      shows: /resurrection: on for the whole director; declared with this value/,
    },
    { types: "cd foundation" },
    { types: "quorate stack init cf" },
    // The zone's VMs are still down.
    { types: "quorate doctor -s cf", exitCode: 2, shows: /zone az2: .*\(zone-down\)/ },
    { types: "quorate doctor --deployment", exitCode: 2, shows: /external-load-balancer: no external/ },
    { types: "quorate config set -s cf quorate:massRecovery" },
    { types: "quorate preview -s cf" },
    { types: "quorate up -s cf", shows: /All 43 instances are in sync; repaired 16 instances; BOSH does not report/ },
    { types: "quorate drill zone-outage-without-singletons --report drill.html", shows: /drill.html/ },
    { types: "quorate drill zone-outage-without-singletons --serve-director 25555", answers: [interruptOnceServed] },
  ],
  "docs/how-to/find-the-cause.md": [
    {
      types: "quorate doctor --stack prod",
      before: async (site) => {
        await site.terminal.type("quorate up -s prod --yes");
        await site.terminal.type("quorate stack select prod");
        await site.inject(misspeltScheduler("cp-0"));
      },
      exitCode: 2,
    },
    { types: "quorate doctor --report night.html", exitCode: 2 },
    { types: "quorate doctor --bundle night.tar.gz", exitCode: 2, shows: /^wrote \S*night\.tar\.gz/m },
  ],
  "docs/how-to/full-disk.md": [
    { types: "quorate preview -s prod", before: inject(onMember("cp-1", "disk-full")), exitCode: 3 },
    {
      types: "quorate up -s prod",
      before: inject(onMember("cp-1", "disk-freed")),
      shows: /All 3 nodes are in sync/,
    },
    { types: "quorate preview -s prod", before: inject(onMember("cp-0", "etcd-full")) },
    { types: "quorate up -s prod", shows: /All 3 nodes are in sync/ },
  ],
  "docs/how-to/kubespray-recovery.md": [
    {
      types: "quorate inventory -i inventory/prod/hosts.ini --broken-etcd m1 ",
      before: ({ folder }) => {
        mkdirSync(join(folder, "inventory/prod"), { recursive: true });
        writeFileSync(join(folder, "inventory/prod/hosts.ini"), kubesprayHosts);
      },
      shows: /^Plan: etcd has quorum[\s\S]*^To run both: .*recovery\/recover\.sh$/m,
    },
    { types: "quorate inventory -i inventory/prod/hosts.ini --replace m1=m1:" },
    { types: "quorate inventory -i inventory/prod/hosts.ini --broken-etcd m1,m2 " },
    { types: "quorate inventory -i inventory/prod/hosts.ini --broken-etcd m1,m2 " },
  ],
  "docs/how-to/lost-quorum.md": [
    {
      types: "quorate preview -s prod",
      before: inject(onMember("cp-1", "etcd-data-damaged"), onMember("cp-2", "etcd-data-damaged")),
      exitCode: 3,
    },
    { types: "quorate restore -s prod --survivor cp-0", shows: /etcd was restored/ },
  ],
  "docs/how-to/restore.md": [
    {
      types: "quorate preview -s prod",
      before: async (site) => {
        await site.inject(onMember("cp-1", "etcd-data-damaged"), onMember("cp-2", "etcd-data-damaged"));
        declareRestore(site);
      },
      shows: /^Plan, \d+ steps:/m,
    },
    { types: "quorate up -s prod", shows: /etcd regained quorum/ },
  ],
  "docs/how-to/monitor-drift.md": [
    {
      types: "quorate watch -s prod --every 15m",
      before: ({ terminal }) => terminal.type("quorate up -s prod --yes"),
      answers: [{ to: /in sync/, press: "\x03" }],
    },
    { types: "quorate watch -s prod --once", before: inject(misspeltScheduler("cp-0")), exitCode: 7 },
    { types: "quorate watch -s prod --every 5m --hash-every 6h", answers: [{ to: /has drifted/, press: "\x03" }] },
  ],
  "docs/how-to/preflight.md": [
    {
      types: "quorate doctor --stack prod --preflight",
      before: async (site) => {
        await site.terminal.type("quorate up -s prod --yes");
        await site.inject({ kind: "service-disabled", node: "cp-1", service: "kubelet" });
      },
      exitCode: 2,
      shows: /systemctl enable kubelet/,
    },
  ],
  "docs/how-to/one-broken-master.md": [
    {
      types: "quorate preview -s prod",
      before: inject({ kind: "unreachable", node: "cp-1", level: "connect", message: noPower }),
      exitCode: 4,
    },
  ],
  "docs/how-to/rehearse-and-drill.md": [
    { types: "quorate rehearse --stack prod --report proof.html", shows: rehearsalPassed },
    { types: "quorate rehearse pks-lost-job-directory", shows: rehearsalPassed },
    {
      types: "quorate rehearse lost-member.yaml",
      before: ({ folder }) => copyFileSync("scenarios/lost-one-master.yaml", join(folder, "lost-member.yaml")),
      shows: rehearsalPassed,
    },
    { types: "quorate rehearse --runs 500", shows: /no safety rule was violated/ },
    { types: "quorate rehearse --episodes 100", shows: /^episodes: 100 played, .*, 0 failed$/m },
    {
      types: "quorate rehearse two-masters-gone.yaml",
      before: ({ folder }) =>
        copyFileSync("test/scenarios/episodes/two-masters-gone.yaml", join(folder, "two-masters-gone.yaml")),
      shows: /^Following the next steps led to a healthy cluster/m,
    },
    { types: "quorate drill zone-outage-without-singletons --report drill.html" },
  ],
  "docs/how-to/second-operator.md": [
    { types: "quorate history -s prod", before: ({ terminal }) => terminal.type("quorate up -s prod --yes") },
    { types: "quorate show", shows: /nothing was changed/ },
    { types: "quorate preview -s prod" },
  ],
  "docs/how-to/upgrade-a-cluster.md": upgradePage,
  "docs/how-to/undo.md": [
    {
      types: "quorate history -s prod",
      before: async (site) => {
        await site.inject(openedPort);
        await site.terminal.type("quorate up -s prod --yes");
      },
    },
    { types: "quorate show" },
    { types: "quorate undo" },
    { types: "quorate undo", shows: /restored 1 manifest/ },
  ],
  "docs/how-to/wiped-member.md": [
    { types: "quorate preview -s prod", before: inject(...wiped("cp-1")) },
    { types: "quorate up -s prod" },
  ],
};
