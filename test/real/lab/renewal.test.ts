// Certificates of real nodes that have ended, or that an authority signed which no other node has: put right by one up, with the API down and
// kubelets that cannot log in.

import { randomBytes, randomUUID } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { nodeSteps } from "../../../src/nodes/steps";
import { chooseCases, wholeOnly } from "../../matrix";
import { Authority, type Certificate } from "./certificates";
import { declare, systemdProject } from "./etcd-project";
import { kubesprayClient, QuorumWatch } from "./etcd-sampler";
import { repairThrough } from "./killed-ups";
import { makeOwnAuthorities, memberIds, projectWithCertificates, signCertificates } from "./kubeadm-etcd";
import {
  type KubeadmLab,
  type LabHost,
  labOrSkip,
  openKubeadmLab,
  openSystemdEtcdLab,
  openTimeoutMs,
  type SystemdEtcdLab,
  waitUntil,
} from "./lab";
import { expectExit, type Project } from "./project";

interface Night {
  readonly name: string;
  /** What the site has done to its cluster before it declared it. */
  prepare?(lab: KubeadmLab): Promise<unknown>;
  make(lab: KubeadmLab, project: Project): Promise<unknown>;
  /** What the preview has to name. */
  readonly says: RegExp;
  /** Its member of etcd comes back as another. */
  readonly hasNewMember?: true;
  /** Its repair is killed before each effect, among which these have to be. */
  readonly killedBefore?: readonly string[];
}

const hostOf = ({ hosts }: KubeadmLab | SystemdEtcdLab, index: number) =>
  hosts[index] ?? expect.fail(`the lab has no host ${index}`);

/** Leaves an operating system, containerd with its images, and the kubelet. */
async function setUpAnew(host: LabHost): Promise<void> {
  await host.powerOff();
  await host.erase(
    "/etc/kubernetes",
    "/var/log/pods",
    ...["etcd", "kubelet", "quorate", "containerd"].map((name) => `/var/lib/${name}`),
  );
  await host.powerOn();
  await host.run("test ! -e /var/lib/kubelet/config.yaml -a ! -e /var/lib/kubelet/pki -a ! -e /etc/kubernetes/pki");
}

/** An API server that lacks this file does not start. */
async function encryptSecrets(lab: KubeadmLab): Promise<void> {
  const file = "/etc/kubernetes/pki/secrets.yaml";
  const providers = [
    { aescbc: { keys: [{ name: "cp-1", secret: randomBytes(32).toString("base64") }] } },
    { identity: {} },
  ];
  const resources = [{ resources: ["secrets"], providers }];
  const input = JSON.stringify({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources,
  });
  const edit = `s#^    - kube-apiserver$#&\\n    - --encryption-provider-config=${file}#`;
  for (const host of lab.hosts)
    await host.run(
      `cat > ${file}; cd /etc/kubernetes; sed '${edit}' manifests/kube-apiserver.yaml > new; mv new manifests/kube-apiserver.yaml`,
      { input },
    );
  for (const host of lab.hosts)
    await waitUntil("the new API server", () => host.run("pgrep -f '[e]ncryption-provider'"), { deadlineMs: 120_000 });
  await lab.waitHealthy();
}

const allEnded: Night = {
  name: "that all have ended, after a power cut of the whole site",
  make: async ({ hosts }) => {
    for (const host of hosts) await signCertificates(host, "expired");
    await Promise.all(hosts.map((host) => host.powerOff()));
    await Promise.all(hosts.map((host) => host.powerOn()));
  },
  says: /cp-0, cp-1, cp-2: \/etc\/kubernetes\/pki\/apiserver\.crt expired on 2025-12-31/,
};

const ownAuthorities: Night = {
  name: "that a node set up anew signed itself, which keeps its member",
  make: (lab) => makeOwnAuthorities(hostOf(lab, 1)),
  says: /cp-1: \/etc\/kubernetes\/pki\/etcd\/ca\.crt is another authority than that of cp-0 and cp-2/,
};

const newMachine: Night = {
  name: "that a new machine lacks, which has an operating system, containerd and the kubelet",
  make: (lab) => setUpAnew(hostOf(lab, 1)),
  says: /cp-1: \/etc\/kubernetes\/pki\/ca\.crt is missing, and cp-0 and cp-2 have it/,
  hasNewMember: true,
};

const nights = [allEnded, ownAuthorities, newMachine];

const longNights: readonly Night[] = [
  {
    name: "that the first node lacks, made anew at another address, whose Node was deleted and whose secrets are encrypted",
    prepare: encryptSecrets,
    make: async (lab, project) => {
      const host = hostOf(lab, 0);
      await setUpAnew(host);
      await waitUntil("its Node is deleted", () => lab.kubectl("delete node cp-0 --ignore-not-found", hostOf(lab, 1)));
      await lab.readdress(host, `${lab.subnet}.102`);
      await project.succeed("readdress", "-s", "lab", `cp-0=${host.address}`);
      await host.run("hostname fresh");
      expect(expectExit(await project.up(), 3)).to.match(/calls itself "fresh" \(machine-not-prepared\)/);
      await host.run("test ! -e /etc/kubernetes/pki && hostname cp-0");
    },
    says: /cp-0: wait until the kubelet has reported to the API server/,
    hasNewMember: true,
  },
  killed(allEnded, nodeSteps.renewCertificates.effects),
  killed(ownAuthorities, nodeSteps.copyAuthorities.effects),
  killed(newMachine, [...nodeSteps.copyAuthorities.effects, ...nodeSteps.writeManifest.effects]),
];

/** Where etcd is a unit, its certificates lie elsewhere, and there is no API server beside it. */
interface NightOfUnits extends Pick<Night, "name" | "says" | "killedBefore"> {
  make(lab: SystemdEtcdLab): Promise<unknown>;
}

/** Gives a host an authority, and certificates of it. */
async function issueTo(host: LabHost, authority: Authority, dates: { readonly validUntil?: Date } = {}): Promise<void> {
  const write = (name: string, { certificate, key }: Certificate) => {
    const file = join(host.diskDirectory, "etc/ssl/etcd/ssl", name);
    writeFileSync(`${file}.pem`, certificate);
    writeFileSync(`${file}-key.pem`, key);
  };
  write("ca", authority.own);
  const alternativeNames = [`DNS:${host.name}`, "DNS:localhost", `IP:${host.address}`, "IP:127.0.0.1"];
  for (const name of [`member-${host.name}`, `admin-${host.name}`])
    write(name, await authority.issue({ commonName: `etcd-${name}`, alternativeNames, ...dates }));
}

const unitsEnded: NightOfUnits = {
  name: "of an etcd that is a unit, which have all ended",
  make: async ({ hosts, authority }) => {
    for (const host of hosts) await issueTo(host, authority, { validUntil: new Date(Date.now() - 60_000) });
    for (const host of hosts) await host.run("systemctl stop etcd");
    for (const host of hosts) await host.run("systemctl start --no-block etcd");
  },
  says: /node1: \/etc\/ssl\/etcd\/ssl\/member-node1\.pem expired on/,
};

const unitOfAnother: NightOfUnits = {
  name: "of an etcd that is a unit, which another authority signed on one node",
  make: async (lab) => {
    await issueTo(hostOf(lab, 1), await Authority.create(join(dirname(lab.sshConfig), `ca-${randomUUID()}`)));
    await hostOf(lab, 1).run("systemctl stop etcd && systemctl start --no-block etcd");
  },
  says: /node2: \/etc\/ssl\/etcd\/ssl\/ca\.pem is another authority than that of node1 and node3/,
};

const chosen = chooseCases("certificates of real nodes", [...nights, unitsEnded, unitOfAnother], () => "one");

const ofUnits = [
  ...[unitsEnded, unitOfAnother].filter((night) => chosen.includes(night)),
  ...wholeOnly("killed renewals of units", [
    killed(unitsEnded, nodeSteps.renewCertificates.effects),
    killed(unitOfAnother, nodeSteps.copyAuthorities.effects),
  ]),
];
if (ofUnits.length > 0)
  describe("certificates of three real hosts with etcd as a unit", function () {
    this.timeout(15 * 60_000);
    let lab: SystemdEtcdLab;
    let project: Project;
    let quorum: QuorumWatch | undefined;

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await openSystemdEtcdLab());
    });
    after(() => lab?.close());
    afterEach(async () => {
      await quorum?.stop();
      project?.remove();
      await lab.reset();
    });

    for (const { name, make, says, killedBefore } of ofUnits)
      it(`are put right by up: those ${name}`, async () => {
        project = await systemdProject(lab);
        declare(project, { "quorate:certificates": {} });
        expectExit(await project.up(), 0);
        const members = await lab.etcdctl("member list", hostOf(lab, 0));
        await lab.etcdctl("put kept whole", hostOf(lab, 0));
        quorum = new QuorumWatch(lab.hosts, kubesprayClient);

        await make(lab);
        const preview = await project.preview();
        expect(preview.output).to.match(says);
        quorum.start();
        const repair = await repairThrough(lab, project, killedBefore);
        expectExit(repair, 0);
        expectQuorumKept(await quorum.stop());
        expectExit(await project.preview("--expect-no-changes"), 0);
        for (const host of lab.hosts) {
          expect(await lab.etcdctl("member list", host)).to.equal(members);
          expect(await lab.etcdctl("get kept", host)).to.contain("whole");
          expectUntold(await host.run("cat /etc/ssl/etcd/ssl/*-key.pem"), project, preview.output + repair.output);
        }
      });
  });

const ofNodes = [
  ...nights.filter((night) => chosen.includes(night)),
  ...wholeOnly("long nights of certificates", longNights),
];
if (ofNodes.length > 0)
  describe("certificates of three real kubeadm nodes", function () {
    this.timeout(20 * 60_000);
    let lab: KubeadmLab;
    let project: Project;
    let quorum: QuorumWatch | undefined;

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await openKubeadmLab({ nodes: 3 }));
    });
    after(() => lab?.close());
    afterEach(async () => {
      await quorum?.stop();
      project?.remove();
      await lab.reset();
    });

    for (const { name, prepare, make, says, hasNewMember, killedBefore } of ofNodes)
      it(`are put right by up: those ${name}`, async () => {
        await prepare?.(lab);
        project = await projectWithCertificates(lab);
        const members = await memberIds(lab);
        const keys = await hostOf(lab, 0).run("cat /etc/kubernetes/pki/*.key /etc/kubernetes/pki/etcd/*.key");

        await lab.kubectl("create secret generic kept --from-literal=a=b");
        quorum = new QuorumWatch(lab.hosts);

        await make(lab, project);
        const preview = await project.preview();
        expect(preview.output).to.match(says);
        quorum.start();
        const repair = await repairThrough(lab, project, killedBefore);
        expectExit(repair, 0);
        expectQuorumKept(await quorum.stop());
        for (const host of lab.hosts) {
          await lab.kubectl(`get node ${host.name}`, host);
          expect(await lab.kubectl("get secret kept -o jsonpath='{.data.a}'", host)).to.equal(btoa("b"));
        }

        await waitUntil("all pods run and every node is ready", async () => {
          const nodes = await lab.kubectl("get nodes --no-headers");
          const pods = await lab.kubectl("get pods -n kube-system --no-headers");
          return (nodes.match(/ Ready /g) ?? []).length === 3 && (pods.match(/ 1\/1 +Running /g) ?? []).length === 12;
        });
        await lab.kubectl("create deployment app --image=registry.local/app:1");
        await waitUntil("controllers and scheduler to start a pod", async () =>
          / Running /.test(await lab.kubectl("get pods")),
        );
        // Through the API server to the kubelet, with a certificate of each.
        expect(await lab.kubectl("logs -n kube-system kube-scheduler-cp-1 --tail=1")).to.not.equal("");
        const after = await memberIds(lab);
        expect(after.filter((id) => members.includes(id))).to.have.length(hasNewMember === true ? 2 : 3);
        expect(after).to.have.length(3);
        expectExit(await project.preview("--expect-no-changes"), 0);
        expectUntold(keys, project, preview.output + repair.output);
      });
  });

function killed<T extends { readonly name: string }>(night: T, killedBefore: readonly string[]): T {
  return { ...night, name: `${night.name}, though killed before every effect`, killedBefore };
}

function expectQuorumKept(serving: readonly number[]): void {
  expect(serving).not.to.deep.equal([]);
  expect(Math.min(...serving), `members that served: ${serving.join("")}`).to.be.at.least(2);
}

function expectUntold(keys: string, project: Project, output: string): void {
  const kept = filesBelow(project.folder) + output;
  const lines = keys.split("\n").filter((one) => one.length > 40);
  expect(lines).not.to.deep.equal([]);
  for (const line of lines) expect(kept, "a private key is kept or told").to.not.contain(line);
}

/** All that is written in a folder, what it links to left out. */
function filesBelow(folder: string): string {
  return readdirSync(folder, { withFileTypes: true })
    .map((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return filesBelow(path);
      return entry.isFile() ? readFileSync(path, "latin1") : "";
    })
    .join("\n");
}
