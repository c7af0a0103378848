// A restore sets up machines with new names from the files of the backup's nodes.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect } from "chai";
import { unpack } from "../../../src/backup/restore/node-archives";
import { keyIdsIn } from "../../../src/certificates/key-material";
import { fileLines } from "../../../src/cli/restore/file-text";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { planCertificates } from "../../../src/control-plane/plan/certificates";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { seen } from "../../../src/nodes/observation";
import { compareFiles } from "../../../src/runs/restore/files";
import { writeArchive } from "../../backup/repository/archives";
import { useDirectory } from "../../backup/repository/stored-backups";
import { observed } from "../../builders";
import { keySpaceOf } from "../../etcd-data/key-spaces";
import { Authority } from "../../real/lab/certificates";
import { expectWording } from "../../wording";

const [pki, audit] = ["/etc/kubernetes/pki", "/etc/kubernetes/audit.yaml"];
const flags = "/var/lib/kubelet/kubeadm-flags.env";
const addressOf = (node: string) => `10.0.${node.startsWith("old") ? 0 : 1}.${Number(node.slice(-1)) + 1}`;
const apiServer = (node: string, all: readonly string[]) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "kube-apiserver" },
  spec: {
    containers: [
      {
        name: "kube-apiserver",
        image: "kube-apiserver",
        command: [
          "kube-apiserver",
          `--advertise-address=${addressOf(node)}`,
          `--audit-policy-file=${audit}`,
          `--etcd-servers=${all.map((other) => `https://${addressOf(other)}:2379`)}`,
        ],
        volumeMounts: [{ name: "etc", mountPath: "/etc" }],
      },
    ],
    volumes: [{ name: "etc", hostPath: { path: "/etc" } }],
  },
});

describe("a restore onto machines with new names", function () {
  this.timeout(120_000);
  const directory = useDirectory();
  let ca: Authority;
  beforeEach(async () => {
    ca = await Authority.create(join(directory(), "ca"));
  });

  async function filesOf(node: string, all: readonly string[]): Promise<Record<string, string>> {
    const alternativeNames = [`DNS:${node}`, `IP:${addressOf(node)}`];
    const own = await ca.issue({ commonName: `system:node:${node}`, alternativeNames });
    return {
      [`${pki}/ca.crt`]: ca.own.certificate,
      [`${pki}/ca.key`]: ca.own.key,
      [`${pki}/sa.key`]: "shared",
      [`${pki}/apiserver.crt`]: own.certificate,
      [`${pki}/apiserver.key`]: own.key,
      "/etc/kubernetes/admin.conf": "own",
      [audit]: "kind: Policy",
      [flags]: `--hostname-override=${node} --node-ip=${addressOf(node)}`,
      "/etc/kubernetes/manifests/kube-apiserver.yaml": JSON.stringify(apiServer(node, all)),
    };
  }

  async function restore(
    names: readonly string[],
    { without = [] as string[], renews = true, files = undefined } = {},
  ) {
    const former = names.map((_, index) => `old-${index}`);
    const declare = (node: string) => ({
      access: { kind: "ssh", host: node },
      staticPods: { "kube-apiserver": apiServer(node, names) },
      services: { kubelet: { manager: "systemd" } },
      files,
    });
    const nodes = Object.fromEntries(names.map((node) => [node, declare(node)]));
    const controlPlane = controlPlaneSchema.parse({ nodes, ...(renews && { certificates: {} }) });
    const archives = {};
    for (const node of former) {
      const kept = Object.entries(await filesOf(node, former)).filter(([path]) => !without.includes(path));
      archives[node] = await writeArchive(join(directory(), node), Object.fromEntries(kept));
    }
    const fetchArchive = async (node, file) => writeFileSync(file, gunzipSync(readFileSync(archives[node].file)));
    const observe = (node: string, authorities = []) => {
      const blank = observed(node, [], { certificates: seen({ canSign: true, authorities, certificates: [] }) });
      const lost = Object.keys(files ?? {}).map((path) => ({ path, state: "missing" }));
      return {
        ...blank,
        ...(files && { files: seen({ files: lost, units: [] }) }),
        host: seen({ ...blank.host.value, kubeletNodeName: node, timeSeconds: Date.now() / 1000 }),
      };
    };
    const observations = names.map((node) => observe(node));
    const session = {
      options: { files: "missing" },
      site: { controlPlane, history: () => ({}) },
      etcd: { members: {} },
      directory: directory(),
      nodes: { collect: async (_step, { path }) => ({ kind: "done", ...(await writeArchive(path, {})) }) },
    };
    const source = { backup: { nodes: former, fetchArchive }, keys: keySpaceOf([]) };
    const compared = await compareFiles(session, source, observations, false);
    const history = { lastRevision: 2, backups: [], backupFiles: { nodes: compared.nodes } };
    const plan = planOnce({ controlPlane, observations, history, request: "files" });
    const delivered = compared.nodes.map((own) => observe(own.node, own.certificates?.observation.authorities));
    const issued = (node: string) =>
      planCertificates(controlPlane, node, delivered, history)?.steps.flatMap(({ certificates }) => certificates);
    return { ...compared, plan, issued };
  }

  it("gives one machine the shared files, and no credential of the old node [guard: borrow-own-credentials]", async () => {
    const restored = await restore(["new-0"]);
    const { nodes, plan, issued, formerNodes, settings } = restored;
    expectWording(fileLines(restored).join("\n"));
    const { contents } = await unpack(readFileSync(nodes[0].delivery.localFile), "the delivery");
    expect([...contents.keys()].join()).not.to.match(/apiserver\.(crt|key)|admin/);
    expect(String(contents.get(flags))).to.equal("--hostname-override=new-0 --node-ip=10.0.1.1");
    expect([plan.blockers, plan.steps[0]?.kind, formerNodes, settings]).to.deep.equal([
      [],
      "deliverPki",
      ["old-0"],
      [],
    ]);
    expect(issued("new-0").map(({ subject, names }) => [subject, names])).to.deep.equal([
      ["/CN=system:node:new-0", ["DNS:new-0", "IP:10.0.1.1"]],
    ]);
  });

  for (const [names, lenders] of [
    [
      ["new-0", "new-1", "new-2"],
      ["old-0", "old-1", "old-2"],
    ],
    [
      ["old-0", "new-1", "old-2"],
      [undefined, "old-1", undefined],
    ],
  ])
    it(`pairs ${names.join(", ")} with the backup's nodes, and finds no other settings`, async () => {
      const { nodes, plan, issued, settings } = await restore(names);
      expect([nodes.map(({ lender }) => lender?.node), plan.blockers, settings]).to.deep.equal([lenders, [], []]);
      expect(issued("new-1").map(({ names }) => names)).to.deep.equal([["DNS:new-1", "IP:10.0.1.2"]]);
    });

  it("signs with the declared CA, although the machine lacks it so far", async () => {
    const fingerprint = keyIdsIn("certificate", ca.own.certificate).join();
    const files = {
      [`${pki}/ca.crt`]: { kind: "key", contains: "certificate", fingerprint },
      [`${pki}/ca.key`]: { kind: "key", contains: "private-key", fingerprint },
      [`${pki}/apiserver.crt`]: {
        kind: "issued",
        subject: "/CN=api",
        names: ["DNS:new-0"],
        authority: `${pki}/ca.crt`,
      },
    };
    for (const renews of [true, false]) {
      const { plan } = await restore(["new-0"], { files, renews });
      expect([plan.blockers, plan.steps[0]?.kind]).to.deep.equal([[], "deliverPki"]);
    }
  });

  it("is refused if the certificates cannot be issued [guard: restore-to-machine-without-certificates]", async () => {
    const plans = [
      await restore(["new-0"], { renews: false }),
      await restore(["new-0"], { without: [`${pki}/ca.key`] }),
    ];
    for (const { plan } of plans)
      expect([plan.steps, plan.blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["restore-new-machine"]]);
    expectWording(plans.map(({ plan }) => `${plan.blockers[0]?.message}\n${plan.blockers[0]?.nextStep}`).join("\n"));
  });

  it("takes nothing from a node with another role", async () => {
    const { nodes, warnings } = await restore(["new-0"], {
      without: ["/etc/kubernetes/manifests/kube-apiserver.yaml"],
    });
    expect([nodes, warnings]).to.deep.equal([
      [],
      ["No node gets the files of old-0, so its pods and settings are left out.", "The backup has no files of new-0."],
    ]);
  });
});
