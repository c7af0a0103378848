// Tests each check of `doctor --preflight` on a simulated, healthy cluster whose observation has one change.

import { execFileSync } from "node:child_process";
import { expect } from "chai";
import { findRisks } from "../../../src/causes/preflight";
import { preflightExplanations } from "../../../src/causes/preflight/explanations";
import { manifestPod } from "../../../src/control-plane/plan/changes/live-pod";
import type { Finding } from "../../../src/core/finding";
import { objectAt, objectsAt } from "../../../src/core/json";
import { answered } from "../../../src/etcd/observation";
import { type ObservedNode, type Section, valueIn } from "../../../src/nodes/observation";
import { containersIn } from "../../../src/nodes/pod";
import { observeNode } from "../../../src/simulator";
import { withDiagnostics } from "../../../src/simulator/diagnostics";
import { withPreflight } from "../../../src/simulator/diagnostics/preflight";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { directory } from "../builders";

type Edit = (node: ObservedNode, peers: readonly ObservedNode[]) => unknown;

const world = kubeadmWorld(3);
const declaration = etcdDeclaration({}, 3);
const read = <T>(section: Section<T> | undefined): T => valueIn(section) ?? expect.fail("the section is unknown");
const preflightOf = (node: ObservedNode) => read(node.clues?.preflight);
const kubeletOf = (node: ObservedNode) => preflightOf(node).kubelet ?? expect.fail("no kubelet");
const etcdOf = (node: ObservedNode) => read(node.etcd);
const statusOf = (node: ObservedNode) => answered(etcdOf(node).status) ?? expect.fail("no status");
const podOf = (node: ObservedNode, name: string) => manifestPod(node, name) ?? expect.fail(`no pod ${name}`);
const specOf = (node: ObservedNode, name: string) => objectAt(podOf(node, name), "spec");
const containerOf = (node: ObservedNode, name: string) => containersIn(podOf(node, name))[0] ?? {};
const addFlag = (node: ObservedNode, name: string, flag: string) => set(containerOf(node, name), { args: [flag] });

/** Returns the risks after an edit of the first node. */
function risksAfter(edit: Edit): readonly Finding[] {
  const nodes = Object.keys(declaration.nodes)
    .map((name) => structuredClone(withPreflight(world, withDiagnostics(world, observeNode(world, name, declaration)))))
    .filter((node) => node.kind === "observed");
  for (const node of nodes) {
    set(statusOf(node), { version: "3.5.32" });
    set(etcdOf(node).definition, { initialClusterState: "existing" });
  }
  edit(nodes[0] ?? expect.fail("no node"), nodes.slice(1));
  return findRisks(nodes, directory);
}

const set = Object.assign;
const swap = [{ source: "fstab", device: "/swap.img" }];
const key = (name: string, digest: string, isUsedForWrites = false) => ({
  provider: "aescbc",
  name,
  digest,
  isUsedForWrites,
});
const keys =
  (own: readonly object[] | undefined, others: readonly object[]): Edit =>
  (node, peers) => {
    if (own !== undefined) preflightOf(node).encryption = { keys: own };
    for (const peer of peers) preflightOf(peer).encryption = { keys: others };
  };
const webhook =
  (rule: object, fields: object = {}): Edit =>
  (node) => {
    const names = ["kube-system", "kube-node-lease"];
    preflightOf(node).admission = {
      namespaceLabels: Object.fromEntries(names.map((name) => [name, { name }])),
      webhooks: [
        {
          kind: "validatingwebhookconfiguration",
          configuration: "policy",
          name: "a.policy.test",
          service: "policy/server",
          rules: [{ operations: ["*"], apiGroups: ["*"], resources: ["*"], scope: "*", ...rule }],
          namespaceSelector: [],
          objectSelector: [],
          hasConditions: false,
          ...fields,
        },
      ],
    };
  };
const outsideSystem = {
  namespaceSelector: [{ key: "name", operator: "NotIn", values: ["kube-system", "kube-node-lease"] }],
};
const database = (node: ObservedNode, size: number, inUse: number) =>
  set(statusOf(node), {
    dbSizeBytes: size * 2 ** 20,
    dbSizeInUseBytes: inUse * 2 ** 20,
    dbQuotaBytes: 100 * 2 ** 20,
  });

/** Title, edit, the findings as "severity code", and a pattern for the first finding's text. */
const cases: readonly (readonly [string, Edit, readonly string[], RegExp?])[] = [
  ["a healthy cluster", () => undefined, []],
  [
    "a disabled unit",
    (node) => preflightOf(node).units.push({ name: "haproxy", atBoot: "disabled" }),
    ["fault service-not-enabled"],
    /`systemctl enable haproxy`/,
  ],
  [
    "a masked unit",
    (node) => set(preflightOf(node).units[0], { atBoot: "masked" }),
    ["fault service-not-enabled"],
    /systemctl unmask/,
  ],
  ["swap in fstab", (node) => set(kubeletOf(node), { swap }), ["fault swap-at-boot"], /swap\.img/],
  ["swap that the kubelet accepts", (node) => set(kubeletOf(node), { swap, settings: { failSwapOn: false } }), []],
  [
    "cgroup v1 on 1.34",
    (node) => set(kubeletOf(node), { cgroupVersion: 1, version: "v1.34.1" }),
    ["fault cgroup-v1-unsupported"],
  ],
  [
    "cgroup v1 on 1.31",
    (node) => set(kubeletOf(node), { cgroupVersion: 1, version: "v1.31.1" }),
    ["note cgroup-v1-unsupported"],
  ],
  [
    "cgroup v1 that is allowed",
    (node) => set(kubeletOf(node), { cgroupVersion: 1, settings: { failCgroupV1: false } }),
    [],
  ],
  [
    "a missing sandbox image",
    (node) => set(kubeletOf(node), { sandboxImage: "registry.k8s.io/pause:3.6" }),
    ["fault image-gone"],
    /pause:3\.6/,
  ],
  ["a missing pod image", (node) => set(containerOf(node, "etcd"), { image: "etcd:3" }), ["fault image-gone"]],
  ...Object.entries({
    "etcd:3": "docker.io/library/etcd:3",
    "a/b:3": "docker.io/a/b:3",
    "r:5000/b:3@sha256:1": "r:5000/b@sha256:1",
  }).map(
    ([image, stored]) =>
      [
        `the image ${image}, which is stored as ${stored}`,
        (node: ObservedNode) => [set(containerOf(node, "etcd"), { image }), kubeletOf(node).images.push(stored)],
        [],
      ] as const,
  ),
  [
    "an image that is always pulled",
    (node) => set(containerOf(node, "etcd"), { imagePullPolicy: "Always" }),
    ["note image-always-pulled"],
  ],
  [
    "a deleted key",
    (node) => read(node.clues?.files).push({ path: "/etc/kubernetes/pki/sa.pub", kind: "missing" }),
    ["fault file-gone"],
    /sa\.pub/,
  ],
  [
    "a missing resolvConf",
    (node) => set(kubeletOf(node).settings, { missingResolvConf: "/run/r.conf" }),
    ["fault file-gone"],
  ],
  [
    "an input file in /run",
    (node) =>
      set(objectAt(objectsAt(specOf(node, "kube-scheduler"), "volumes")[0], "hostPath"), {
        path: "/run/scheduler.conf",
      }),
    ["fault file-not-persistent"],
  ],
  [
    "a static pod with a service account",
    (node) => set(specOf(node, "etcd"), { serviceAccountName: "x" }),
    ["fault static-pod-needs-api"],
  ],
  ["a webhook for everything", webhook({}), ["fault webhook-blocks-cold-start"], /leases, nodes, pods in kube-system/],
  [
    "a webhook that skips the system namespaces but not nodes",
    webhook({}, outsideSystem),
    ["fault webhook-blocks-cold-start"],
    /writes to nodes are/,
  ],
  ["a webhook for other namespaces", webhook({ scope: "Namespaced" }, outsideSystem), []],
  [
    "a webhook for labelled objects",
    webhook({}, { objectSelector: [{ key: "inject", operator: "Exists", values: [] }] }),
    [],
  ],
  ["a webhook for other resources", webhook({ resources: ["deployments", "pods/exec"] }), []],
  ["a webhook for deletions", webhook({ operations: ["DELETE"] }), []],
  ["a webhook with match conditions", webhook({}, { hasConditions: true }), ["note webhook-blocks-cold-start"]],
  ["equal keys", keys([key("a", "1", true)], [key("a", "1", true)]), []],
  [
    "a rotation that all nodes can read",
    keys([key("b", "2", true), key("a", "1")], [key("a", "1", true), key("b", "2")]),
    [],
  ],
  [
    "a key that one node lacks",
    keys([key("a", "1", true)], [key("a", "1", true), key("b", "2")]),
    ["note encryption-keys-differ"],
  ],
  [
    "one name for two keys",
    keys([key("a", "2", true)], [key("a", "1", true)]),
    Array(3).fill("fault encryption-keys-differ"),
    /key a of cp-1 has a different value/,
  ],
  [
    "a node without encryption",
    keys(undefined, [key("a", "1", true), { ...key("", ""), provider: "identity" }]),
    ["fault encryption-keys-differ"],
  ],
  [
    "keys that changed after the start",
    (node, peers) => [
      keys([], [])(node, peers),
      set(preflightOf(node).encryption, { modifiedAtSeconds: read(node.host).timeSeconds + 1 }),
    ],
    ["note encryption-config-not-loaded"],
  ],
  [
    "kubeadm's first member",
    (node) =>
      set(etcdOf(node).definition, { initialCluster: [{ name: "cp-0", peerUrl: "" }], initialClusterState: undefined }),
    ["note etcd-would-found-cluster"],
  ],
  [
    "--force-new-cluster",
    (node) => set(etcdOf(node).definition, { isForcingNewCluster: true }),
    ["fault etcd-forces-new-cluster"],
  ],
  ["etcd 3.5.25", (node) => set(statusOf(node), { version: "3.5.25" }), ["fault etcd-patch-too-old"], /3\.5\.32/],
  [
    "the v2 API on 3.5",
    (node) => addFlag(node, "etcd", "--enable-v2=true"),
    ["fault etcd-flag-removed"],
    /--enable-v2/,
  ],
  ["v2 data on 3.5", (node) => set(preflightOf(node).v2Stores[0], { hasCustomData: true }), ["fault etcd-v2-data"]],
  [
    "an experimental flag on 3.6.10",
    (node) => [
      set(kubeletOf(node), { version: "v1.36.0" }),
      set(statusOf(node), { version: "3.6.10" }),
      addFlag(node, "etcd", "--experimental-memory-mlock"),
    ],
    ["fault etcd-patch-too-old", "fault etcd-flag-removed"],
  ],
  [
    "an old etcd 3.5 that the next Kubernetes upgrade keeps",
    (node) => [set(kubeletOf(node), { version: "v1.30.4" }), set(statusOf(node), { version: "3.5.12" })],
    ["note etcd-patch-too-old"],
  ],
  ["a database at 79%", (node) => database(node, 79, 79), []],
  ["a fragmented database", (node) => database(node, 85, 10), ["fault etcd-near-quota"], /\ndefragment/],
  [
    "a full database",
    (node, [peer]) => [
      database(node, 90, 88),
      preflightOf(peer).resources.push({ name: "secrets", objects: 70, bytes: 2 ** 26 }),
    ],
    ["fault etcd-near-quota"],
    /90%.*70 secrets \(64 MiB\).*delete objects/s,
  ],
  ...Object.entries<Edit>({
    "the section": (node) => set(node.clues, { preflight: { kind: "unknown", reason: "timed out" } }),
    "the units": (node) => set(preflightOf(node), { units: undefined }),
    "the images": (node) => set(kubeletOf(node), { images: undefined }),
    "the kubelet's settings": (node) => set(kubeletOf(node), { settings: undefined }),
    "the images of another runtime": (node) =>
      set(read(node.clues?.kubelet), { flags: "--container-runtime-endpoint=unix:///run/cri-dockerd.sock" }),
    "the keys": (node) => set(preflightOf(node), { encryption: {} }),
    "the v2 store": (node) => set(preflightOf(node), { v2Stores: [] }),
    "the webhooks": (node, peers) => [node, ...peers].map((each) => set(preflightOf(each), { admission: undefined })),
  }).map(([what, edit]) => [`a failure to read ${what}`, edit, ["note preflight-not-checked"]] as const),
];

describe("findRisks", () => {
  for (const [title, edit, wanted, pattern] of cases) {
    it(`reports ${wanted[0] ?? "nothing"} for ${title}`, () => {
      const found = risksAfter(edit);
      expect(
        found.map(({ severity, code }) => `${severity} ${code}`),
        JSON.stringify(found),
      ).to.deep.equal(wanted);
      if (pattern !== undefined)
        expect([found[0]?.cause, found[0]?.evidence, found[0]?.nextStep].join("\n")).to.match(pattern);
    });
  }

  it("reports certificates only in their last 30 days", () => {
    const codesAfter = (days: number) =>
      new Set(
        risksAfter((node) => set(read(node.host), { timeSeconds: read(node.host).timeSeconds + days * 86_400 })).map(
          ({ code }) => code,
        ),
      );
    const firstDay =
      Array.from({ length: 40 }, (_, index) => index * 10).find((days) => codesAfter(days).size > 0) ?? 0;
    expect([...codesAfter(firstDay)]).to.deep.equal(["certificate-expires-soon"]);
    expect(firstDay).to.be.above(100);
    expect(codesAfter(firstDay + 20).size).to.equal(1);
  });

  it("has a case for every code", () => {
    const tested = cases.flatMap(([, , wanted]) => wanted.map((text) => text.split(" ")[1]));
    // The last two come from the planner, and have their cases in real/lab/recoverability.test.ts.
    const others = ["certificate-expires-soon", "recovery-obstacle", "archive-tool-missing"];
    expect([...new Set([...tested, ...others])]).to.have.members(Object.keys(preflightExplanations));
  });

  it("gives a command that comments out only the swap entry", () => {
    const [{ nextStep = "" } = {}] = risksAfter((node) => set(kubeletOf(node), { swap }));
    const command = /`sed -i (.*) \/etc\/fstab`/.exec(nextStep)?.[1] ?? expect.fail(nextStep);
    const others = "/swap.img2 /mnt ext4 defaults\n/swapximg /x ext4 defaults\n";
    const input = `${others}/swap.img\tnone swap sw\n`;
    expect(execFileSync("sh", ["-c", `sed ${command}`], { input, encoding: "utf8" })).to.equal(
      `${others}#/swap.img\tnone swap sw\n`,
    );
  });
});
