// Shared hooks for kubespray recovery tests: a lab with keys in etcd, and an empty working directory.

import { mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { chooseCases } from "../../../matrix";
import { skip } from "../../../skip";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "../../lab/lab";
import { type AnsibleTools, ansibleTools } from "../ansible";
import { installControlPlane, mirrorEtcd } from "./control-plane";
import { type RecoveryBench, recoveryBench } from "./recovery-bench";

const keysCount = 300;

/** A case takes one to three minutes. The timeout only stops a hang, and allows for a busy machine. */
export const caseTimeoutMs = 1_800_000;

/** One run of Ansible in the lab. */
export interface LabCase {
  readonly name: string;
  readonly run: () => Promise<void>;
}

/** Returns the cases to run. Each takes minutes, so by default a suite runs one. */
export function chooseRecoveries(suite: string, cases: readonly LabCase[]): readonly LabCase[] {
  return chooseCases(suite, cases, () => suite);
}

/** The lab of a suite, available after its `before` hook. */
export interface KubesprayLab {
  readonly lab: SystemdEtcdLab;
  readonly tools: AnsibleTools & { readonly kind: "ready" };
  readonly bench: RecoveryBench;
  /** The working directory, emptied before each test. */
  readonly folder: string;
  /** The digest of the keys that were written before the test. */
  readonly digest: string;
  host(index: number): LabHost;
  /** Asserts that the started members have exactly these names, and that each has the original keys and CAs. */
  expectRecovered(names: readonly string[]): Promise<void>;
}

/** Adds the hooks to the calling suite. The returned fields are available only while its tests run. */
export function useKubesprayLab(hostNames?: readonly string[]): KubesprayLab {
  let opened: Pick<KubesprayLab, "lab" | "tools" | "bench" | "folder"> | undefined;
  let digest = "";
  let cas = "";
  const readCas = (host: LabHost) => host.run("cksum /etc/ssl/etcd/ssl/ca* /etc/kubernetes/pki/*");
  const current = () => opened ?? expect.fail("the lab is not open");
  before(async function () {
    this.timeout(openTimeoutMs);
    const tools = await ansibleTools();
    if (tools.kind === "missing") return skip(this, tools.reason);
    const lab = labOrSkip(this, await openSystemdEtcdLab(hostNames === undefined ? {} : { hostNames }));
    const folder = join(dirname(lab.sshConfig), "kubespray");
    opened = { lab, tools, folder, bench: recoveryBench(lab, tools, folder) };
    await Promise.all(lab.hosts.map(mirrorEtcd));
    await installControlPlane(lab.hosts.slice(0, 3));
    cas = await readCas(opened.bench.host(0));
    await lab.snapshot();
  });
  after(async () => {
    await opened?.lab.close();
  });
  beforeEach(async () => {
    const { lab, folder, bench } = current();
    await lab.reset();
    await lab.writeKeys(keysCount);
    digest = await lab.keysDigest(bench.host(lab.hosts.length - 1));
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder);
  });
  return {
    get lab() {
      return current().lab;
    },
    get tools() {
      return current().tools;
    },
    get bench() {
      return current().bench;
    },
    get folder() {
      return current().folder;
    },
    get digest() {
      return digest;
    },
    host: (index) => current().bench.host(index),
    expectRecovered: async (names) => {
      const { lab, bench } = current();
      await lab.waitHealthy();
      const list = await lab.etcdctl("member list", bench.host(lab.hosts.length - 1));
      const found = [...list.matchAll(/, started, ([^,]+),/g)].map((match) => match[1]).sort();
      expect(found).to.deep.equal([...names].sort());
      for (const each of lab.hosts) expect(await lab.keysDigest(each), each.name).to.equal(digest);
      for (const each of lab.hosts.slice(0, 3)) expect(await readCas(each), each.name).to.equal(cas);
    },
  };
}
